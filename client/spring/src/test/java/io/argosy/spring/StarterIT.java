package io.argosy.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyAdmin;
import io.argosy.client.ArgosyClient;
import io.argosy.client.GroupOptions;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.TopicDescription;
import io.argosy.test.ArgosyCluster;
import io.argosy.test.ArgosyTest;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.BootstrapUtils;
import org.springframework.test.context.MergedContextConfiguration;

/** All that needs a cluster, on one: {@link Shop}, and small contexts that start or end in a way of their own. */
@ArgosyTest
@SpringBootTest(
        classes = Shop.class,
        properties = {
            "shop.topic=orders",
            "spring.kafka.bootstrap-servers=${argosy.kafka.bootstrap-servers}",
            "argosy.request-timeout=60s",
            "argosy.producer.transaction-topics=payments",
            "spring.main.banner-mode=off"
        })
@DirtiesContext
final class StarterIT {

    private static final ApplicationContextRunner MINIMAL_RUNNER = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(ArgosyAutoConfiguration.class))
            .withPropertyValues("argosy.request-timeout=60s");

    private final ApplicationContext shopContext;
    private final Producer producer;
    private final Shop.Notes notes;

    @Autowired
    StarterIT(ApplicationContext shopContext, Producer producer, Shop.Notes notes) {
        this.shopContext = shopContext;
        this.producer = producer;
        this.notes = notes;
    }

    private static ConditionFactory eventually() {
        return await().atMost(Duration.ofSeconds(90)).pollInterval(Duration.ofMillis(50));
    }

    /** All of a topic go to one queue, so a later one is not handed out before an earlier one. */
    private static Message.Builder textMessage(String topic, String body) {
        return Message.builder(topic, body.getBytes(UTF_8)).queueIndex(0);
    }

    private static void awaitConsumed(ArgosyAdmin admin, String group) {
        eventually()
                .until(() -> admin.describeGroup(group)
                        .filter(known -> !known.queues().isEmpty() && known.lag() == 0)
                        .isPresent());
    }

    @SpringBootTest(classes = Shop.class)
    static final class WithoutACluster {}

    @ArgosyTest
    @SpringBootTest(classes = Shop.class)
    static final class WithACluster {}

    @SpringBootTest(classes = Shop.class)
    @ArgosyTest
    static final class WithTheSameCluster {}

    /** The context of a class without a cluster has the application's own endpoints. */
    @Test
    void springContextIsSharedOnlyByClassesWithTheSameCluster() {
        assertThat(springContextCacheKey(WithACluster.class))
                .isEqualTo(springContextCacheKey(WithTheSameCluster.class))
                .isNotEqualTo(springContextCacheKey(WithoutACluster.class));
    }

    @Test
    void contextResolvesTheKafkaBootstrapServers(ArgosyCluster cluster) {
        assertThat(shopContext.getEnvironment().getProperty("spring.kafka.bootstrap-servers"))
                .isEqualTo(cluster.kafkaBootstrapServers());
    }

    private static MergedContextConfiguration springContextCacheKey(Class<?> testClass) {
        return BootstrapUtils.resolveTestContextBootstrapper(testClass).buildMergedContextConfiguration();
    }

    @Test
    void listenerReceivesOnlySubscribedTagsAndMetricsAreRecorded() {
        producer.send(textMessage("orders", "unwanted").tag("seen").build());
        producer.send(textMessage("orders", "订单").tag("paid").build());

        MeterRegistry meters = shopContext.getBean(MeterRegistry.class);
        eventually().untilAsserted(() -> assertThat(notes.received).contains("订单"));
        assertThat(notes.received).doesNotContain("unwanted");
        assertThat(meters.get("argosy.client.sends")
                        .tag("topic", "orders")
                        .timer()
                        .count())
                .isEqualTo(2);
        eventually()
                .ignoreExceptions()
                .until(() -> meters.get("argosy.client.listener")
                                .tag("group", "billing")
                                .timer()
                                .count()
                        > 0);
    }

    @Test
    void listenerReceivesJsonAsTheApplicationsTypes() {
        String lamps = "[{\"name\": \"lamp\", \"count\": 2}]";
        producer.send(textMessage("carts", lamps)
                .keys("abroad")
                .property("country", "DE")
                .build());
        producer.send(textMessage("carts", lamps)
                .keys("4711")
                .property("country", "CN")
                .build());

        eventually()
                .untilAsserted(() -> assertThat(notes.received).contains(new Shop.Item("lamp", 2), List.of("4711")));
        assertThat(notes.received).doesNotContain(List.of("abroad"));
    }

    @Test
    void templateSendsObjectsAndNonListPayloadFailsAListenerExpectingAList(ArgosyClient client) {
        ArgosyTemplate template = shopContext.getBean(ArgosyTemplate.class);
        client.admin().createGroup("wrapping", new GroupOptions());
        client.admin().alterGroup("wrapping", new GroupOptions().attempts(1));

        template.send("gifts", List.of(new Shop.Item("book", 1)));
        template.send("gifts", new Shop.Item("pen", 1));

        eventually().untilAsserted(() -> assertThat(notes.received).contains(List.of(new Shop.Item("book", 1))));
        eventually()
                .untilAsserted(() -> assertThat(client.admin().deadLetters("wrapping", 10))
                        .singleElement()
                        .satisfies(failed -> assertThat(failed.properties().get("DLQ_FAILURE"))
                                .contains("one message per call")));
    }

    @Test
    void failedMessageIsDeadLetteredWithTheListenersException(ArgosyClient client) {
        ArgosyAdmin admin = client.admin();
        GroupOptions once = new GroupOptions().attempts(1).delays(Duration.ofMillis(1));
        if (!admin.createGroup("shipping", once)) {
            admin.alterGroup("shipping", once);
        }
        // Consumers hear of delays when they connect.
        shopContext.getBean(ArgosyListeners.class).stop();
        shopContext.getBean(ArgosyListeners.class).start();

        List.of("exception", "error", "failure", "fine")
                .forEach(body -> producer.send(textMessage("parcels", body).build()));

        awaitConsumed(admin, "shipping");
        assertThat(admin.deadLetters("shipping", 10))
                .extracting(deadLetter -> new String(deadLetter.body(), UTF_8) + ": "
                        + deadLetter.properties().getOrDefault("DLQ_FAILURE", ""))
                .satisfiesExactlyInAnyOrder(
                        deadLetter -> assertThat(deadLetter)
                                .startsWith("exception: ")
                                .contains("IllegalStateException", "no such street")
                                .doesNotContain("InvocationTarget"),
                        deadLetter -> assertThat(deadLetter).isEqualTo("error: java.lang.NoClassDefFoundError: Label"),
                        deadLetter -> assertThat(deadLetter).isEqualTo("failure: "));
    }

    @Test
    void listenerIsCalledThroughItsProxy() {
        producer.send(textMessage("refunds", "one").build());

        eventually().untilAsserted(() -> assertThat(notes.received).containsSubsequence("advice of refund", "refunds"));
    }

    @Test
    void checkerBeanResolvesAnAbandonedTransaction(ArgosyCluster cluster) {
        shopContext.getBean(Shop.Payments.class).beginAndForget("paid");

        // A question that finds no producer connected yet is repeated later.
        eventually().until(() -> {
            cluster.advanceTime(Duration.ofSeconds(7));
            return cluster.bodies("payments").contains("paid");
        });
    }

    @Test
    void healthIndicatorAndAdminClientFindTheNewLeaderAfterFailover(ArgosyCluster cluster, ArgosyClient client) {
        HealthIndicator health = shopContext.getBean("argosyHealthIndicator", HealthIndicator.class);
        ArgosyAdmin admin = client.admin().withTimeout(Duration.ofSeconds(90));
        admin.createTopic("before");

        int killed = cluster.killLeader();
        admin.createTopic("after");

        assertThat(admin.topics()).extracting(TopicDescription::name).contains("before", "after");
        eventually()
                .untilAsserted(() -> assertThat(health.health()).satisfies(now -> {
                    assertThat(now.getStatus()).isEqualTo(Status.UP);
                    assertThat(now.getDetails().get("leaders"))
                            .asInstanceOf(InstanceOfAssertFactories.MAP)
                            .hasSize(1);
                }));
        cluster.start(killed);
    }

    /** Works on its message until the application shuts down, and then sends one. */
    record Slow(ArgosyListeners listeners, Producer producer, CompletableFuture<Boolean> began) {

        @ArgosyListener(topic = "slow", group = "slow")
        void work(String body) {
            began.complete(true);
            eventually().until(() -> !listeners.isRunning());
            producer.sendOneWay(textMessage("late", body).build());
        }
    }

    @Test
    void listenerFinishesAtShutdownAndItsSendsAreStored(ArgosyCluster cluster, ArgosyClient client) {
        CompletableFuture<Boolean> began = new CompletableFuture<>();
        producer.send(textMessage("slow", "last words").build());

        MINIMAL_RUNNER
                .withBean(CompletableFuture.class, () -> began)
                .withBean(Slow.class)
                .withPropertyValues("argosy.listener.auto-startup=false")
                .run(context -> {
                    ArgosyListeners listeners = context.getBean(ArgosyListeners.class);
                    assertThat(listeners.isRunning()).isFalse();
                    listeners.start();
                    began.join();
                    assertThat(keepAliveThreadCount()).isEqualTo(2);
                });

        assertThat(cluster.bodies("late")).containsExactly("last words");
        assertThat(client.admin().describeGroup("slow").orElseThrow().lag()).isZero();
        eventually().until(() -> keepAliveThreadCount() == 1);
    }

    /** Threads that keep the process alive, one for each application. */
    private static long keepAliveThreadCount() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("argosy-listeners") && !thread.isDaemon())
                .count();
    }

    @Test
    void contextStartsFromAConnectionDetailsBeanWithoutHealthOrMetricsLibraries(ArgosyCluster cluster) {
        MINIMAL_RUNNER
                .withPropertyValues("argosy.endpoints=")
                .withBean(ArgosyConnectionDetails.class, () -> cluster::endpoints)
                .withClassLoader(new FilteredClassLoader("io.micrometer.core", "org.springframework.boot.health"))
                .run(context -> {
                    assertThat(context.getBean(ArgosyClient.class)
                                    .describeCluster()
                                    .groups())
                            .hasSize(1);
                    assertThat(context).doesNotHaveBean("argosyMetrics").doesNotHaveBean("argosyHealthIndicator");
                });
    }

    @Test
    void userAndTlsComeFromTheProperties() {
        MINIMAL_RUNNER
                .withPropertyValues("argosy.user=nobody", "argosy.user-secret=hidden", "argosy.tls.insecure=true")
                .run(context -> {
                    assertThatThrownBy(() ->
                                    context.getBean(ArgosyClient.class).admin().topics())
                            .hasMessageContaining("no user 'nobody'");
                    assertThat(context.getBean(ArgosyProperties.class).toString())
                            .doesNotContain("hidden");
                });
        MINIMAL_RUNNER
                .withPropertyValues("argosy.tls.enabled=true")
                .run(context -> assertThatThrownBy(
                                () -> context.getBean(ArgosyClient.class).describeCluster())
                        .hasMessageContaining("is not trusted"));
    }

    @Test
    void conflictingSettingsFailStartup() {
        MINIMAL_RUNNER
                .withPropertyValues("argosy.user=shop")
                .run(context ->
                        assertThat(context).getFailure().rootCause().hasMessageContaining("argosy.user-secret"));
        MINIMAL_RUNNER
                .withPropertyValues("argosy.producer.transaction-topics=payments")
                .run(context ->
                        assertThat(context).getFailure().rootCause().hasMessageContaining("TransactionChecker"));
    }
}
