package io.argosy.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.GroupOptions;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.client.TopicOptions;
import io.argosy.test.ArgosyCluster;
import io.argosy.test.ArgosyTest;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.context.LifecycleAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import tools.jackson.databind.json.JsonMapper;

/** How listeners are found, called and stopped, each in a small application of its own. */
@ArgosyTest
final class ListenersIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final Shop.Notes notes = new Shop.Notes();
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(ArgosyAutoConfiguration.class))
            .withBean(Shop.Notes.class, () -> notes)
            .withBean(JsonMapper.class, JsonMapper::shared)
            .withPropertyValues("argosy.request-timeout=60s");

    private void awaitReceived(Object... expected) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(notes.received).contains(expected));
    }

    private static void send(ApplicationContext context, String topic, Object payload) {
        context.getBean(ArgosyTemplate.class).send(topic, payload);
    }

    abstract static class Handler<T> {
        private final Shop.Notes notes;

        Handler(Shop.Notes notes) {
            this.notes = notes;
        }

        @ArgosyListener(topic = "generic", group = "generic")
        void on(T value) {
            notes.received.add(value);
        }
    }

    @Test
    void inheritedGenericListenerGetsThePayloadTypeDeclaredByTheSubclass() {
        application
                .withBean(Handler.class, () -> new Handler<List<Shop.Item>>(notes) {})
                .run(context -> {
                    send(context, "generic", List.of(new Shop.Item("lamp", 1)));

                    awaitReceived(List.of(new Shop.Item("lamp", 1)));
                });
    }

    interface Service {
        void on(String body);
    }

    @Scope(value = "prototype", proxyMode = ScopedProxyMode.INTERFACES)
    record Scoped(Shop.Notes notes) implements Service {
        @Override
        @ArgosyListener(topic = "${topic}", group = "${topic}")
        public void on(String body) {
            notes.received.add(body);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"scoped", "advised"})
    void listenerBehindAnInterfaceProxyIsCalled(String topic) {
        ApplicationContextRunner proxied = topic.equals("scoped")
                ? application.withUserConfiguration(Scoped.class)
                : application.withBean(Service.class, () -> (Service) new ProxyFactory(new Scoped(notes)).getProxy());
        proxied.withPropertyValues("topic=" + topic).run(context -> {
            send(context, topic, "lamp");

            awaitReceived("lamp");
        });
    }

    @Retention(RetentionPolicy.RUNTIME)
    @ArgosyListener(topic = "north", group = "regions")
    @interface North {}

    @Retention(RetentionPolicy.RUNTIME)
    @ArgosyListener(topic = "south", group = "regions")
    @interface South {}

    record Regions(Shop.Notes notes) {
        @North
        @South
        void on(ReceivedMessage message) {
            notes.received.add(message.topic());
        }
    }

    @Test
    void methodWithSeveralComposedListenerAnnotationsSubscribesToAllTheirTopics() {
        application.withBean(Regions.class).run(context -> {
            send(context, "north", "lamp");
            send(context, "south", "lamp");

            awaitReceived("north", "south");
        });
    }

    record Tagged(Shop.Notes notes) {
        @ArgosyListener(topic = "tagged", group = "tagged", tags = "a")
        void first(String body) {
            notes.received.add("first " + body);
        }

        @ArgosyListener(topic = "tagged", group = "tagged", tags = "b")
        void second(String body) {
            notes.received.add("second " + body);
        }
    }

    @Test
    void listenersOfOneConsumerGroupEachReceiveTheirTag() {
        application.withBean(Tagged.class).run(context -> {
            ArgosyTemplate template = context.getBean(ArgosyTemplate.class);
            for (String tag : List.of("a", "b")) {
                context.getBean(Producer.class)
                        .send(template.message("tagged", tag).tag(tag).build());
            }

            awaitReceived("first a", "second b");
        });
    }

    @Test
    void restartOfTheContextRespectsAutoStartup() {
        application.withPropertyValues("argosy.listener.auto-startup=false").run(context -> {
            context.restart();

            assertThat(context.getBean(ArgosyListeners.class).isRunning()).isFalse();
        });
    }

    /** Runs until it is interrupted. */
    record Endless(Shop.Notes notes) {
        @ArgosyListener(topic = "${topic}", group = "${topic}")
        void on(String body) {
            notes.received.add(body);
            try {
                // Shorter than the default close timeout, which therefore cannot cause the interrupt.
                notes.received.add(new CountDownLatch(1).await(29, TimeUnit.SECONDS));
            } catch (InterruptedException e) {
                notes.received.add("interrupted");
                throw new IllegalStateException(e);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"NORMAL, false", "FIFO, false", "NORMAL, true"})
    void shutdownInterruptsListenersBeforeBeansCloseWithoutCountingADeliveryFailure(
            TopicOptions.Type type, boolean alreadyStopping, ArgosyClient client) {
        String name = "endless-" + type + "-" + alreadyStopping;
        client.admin().createTopic(name, new TopicOptions().type(type));
        client.admin().createGroup(name, new GroupOptions().attempts(1));

        application
                .withConfiguration(AutoConfigurations.of(LifecycleAutoConfiguration.class))
                .withBean(Endless.class)
                .withPropertyValues("topic=" + name, "spring.lifecycle.timeout-per-shutdown-phase=200ms")
                .run(context -> {
                    Message.Builder job = context.getBean(ArgosyTemplate.class).message(name, "job");
                    context.getBean(Producer.class)
                            .send((type == TopicOptions.Type.FIFO ? job.messageGroup("key") : job).build());
                    awaitReceived("job");
                    if (alreadyStopping) {
                        context.getBean(ArgosyListeners.class).stop(() -> {});
                    }
                    context.stop();
                    assertThat(notes.received).contains("interrupted");
                });

        try (SimpleConsumer next = client.simpleConsumer(name).subscribe(name).build()) {
            ReceivedMessage again = await().atMost(TIMEOUT)
                    .until(() -> next.receive(1, TIMEOUT), got -> !got.isEmpty())
                    .get(0);

            assertThat(client.admin().deadLetters(name, 1)).isEmpty();
            assertThatThrownBy(() -> MessageTypes.rejectMessageAsPayload(again))
                    .hasMessageContaining("is a message type");
        }
    }

    abstract static class Inserter<T> {
        @ArgosyListener(topic = "${topic}", group = "${topic}", batchSize = "4", batchWait = "${wait}")
        void on(List<T> values, List<ReceivedMessage> messages) {
            assertThat(messages).hasSameSizeAs(values);
            insert(values);
        }

        abstract void insert(List<T> values);
    }

    @Test
    void batchListenerGetsOneConvertedElementPerMessage() {
        List<Shop.Item> cart = List.of(new Shop.Item("lamp", 1));
        application
                .withPropertyValues("topic=batched", "wait=10m")
                .withBean(Inserter.class, () -> new Inserter<List<Shop.Item>>() {
                    @Override
                    void insert(List<List<Shop.Item>> carts) {
                        notes.received.add(carts);
                    }
                })
                .run(context -> {
                    List<List<Shop.Item>> carts = List.of(cart, cart, cart, cart);
                    carts.forEach(each -> send(context, "batched", each));

                    awaitReceived(carts);
                });
    }

    @Test
    void poisonOrUnconvertibleMessageDoesNotDeadLetterTheRestOfItsBatch(ArgosyClient client, ArgosyCluster cluster) {
        client.admin().createGroup("inserts", new GroupOptions().attempts(1));
        Shop.Item lamp = new Shop.Item("lamp", 1);
        Shop.Item desk = new Shop.Item("desk", 1);
        Shop.Item poison = new Shop.Item("poison", 1);
        application
                .withPropertyValues("topic=inserts", "wait=500ms", "argosy.listener.auto-startup=false")
                .withBean(Inserter.class, () -> new Inserter<Shop.Item>() {
                    @Override
                    void insert(List<Shop.Item> items) {
                        if (items.contains(poison)) {
                            throw new IllegalStateException("constraint violated");
                        }
                        notes.received.addAll(items);
                    }
                })
                .run(context -> {
                    List.of(lamp, "not JSON", poison, desk).forEach(each -> send(context, "inserts", each));
                    context.getBean(ArgosyListeners.class).start();

                    awaitReceived(lamp, desk);
                    await().atMost(TIMEOUT)
                            .until(() ->
                                    client.admin().deadLetters("inserts", 4).size() >= 2);
                });
        assertThat(cluster.bodies("%DLQ%inserts"))
                .hasSize(2)
                .allMatch(body -> body.equals("not JSON") || body.contains("poison"));
    }

    record Ranked(Shop.Notes notes) {
        @ArgosyListener(topic = "ranked", group = "ranked", sql = "TAGS MATCHES 'orders.#'", concurrency = "1")
        void on(String body) {
            notes.received.add(body);
        }
    }

    @Test
    void listenerGetsUrgentMessagesFirstAndNoExpiredUnmatchedOrDuplicateOnes(ArgosyCluster cluster) {
        cluster.createTopic("ranked", TopicOptions.Type.PRIORITY);
        application
                .withBean(Ranked.class)
                .withPropertyValues("argosy.listener.auto-startup=false", "argosy.producer.name=shop")
                .run(context -> {
                    ArgosyTemplate template = context.getBean(ArgosyTemplate.class);
                    for (Message.Builder message : List.of(
                            template.message("ranked", "routine").tag("orders").priority(0),
                            template.message("ranked", "urgent")
                                    .tag("orders.eu")
                                    .priority(1)
                                    .id("1"),
                            template.message("ranked", "urgent")
                                    .tag("orders")
                                    .priority(1)
                                    .id("2"),
                            template.message("ranked", "duplicate")
                                    .tag("orders")
                                    .priority(1)
                                    .id("1"),
                            template.message("ranked", "unmatched")
                                    .tag("refunds")
                                    .priority(1),
                            template.message("ranked", "expired")
                                    .tag("orders")
                                    .priority(1)
                                    .ttl(Duration.ofMillis(1)))) {
                        context.getBean(Producer.class).send(message.build());
                    }
                    Instant expired = cluster.clock().instant().plusMillis(100);
                    await().atMost(TIMEOUT)
                            .until(() -> cluster.clock().instant().isAfter(expired));

                    context.getBean(ArgosyListeners.class).start();

                    await().atMost(TIMEOUT).until(() -> notes.received.size() >= 3);
                    // The consumer's two concurrent receive requests can complete in either order.
                    assertThat(notes.received)
                            .startsWith("urgent")
                            .containsExactlyInAnyOrder("urgent", "urgent", "routine");
                });
    }
}
