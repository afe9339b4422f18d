package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.sim.LoopbackCluster;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.ChangeInvisibleDurationRequest;
import io.argosy.wire.testing.Background;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The listener threads of a push consumer, and their running calls when the consumer or its client closes. */
final class PushConsumerLifecycleTest {

    private static final Duration LONG_TIMEOUT = Duration.ofMinutes(2);

    private final LoopbackCluster cluster = new LoopbackCluster(1);
    private final ArgosyClient client = LoopbackCluster.longTimeoutClient(cluster.allEndpoints());
    private final CountDownLatch listenerLatch = new CountDownLatch(1);

    PushConsumerLifecycleTest() throws IOException {
        cluster.createTopic("t", 1);
        cluster.publish("t", "a");
    }

    @AfterEach
    void stop() {
        listenerLatch.countDown();
        client.close();
        cluster.close();
    }

    /** Returns a consumer whose listener has been called. */
    private PushConsumer runningConsumer(Duration closeTimeout, MessageListener listener) throws InterruptedException {
        CountDownLatch called = new CountDownLatch(1);
        PushConsumer consumer = client.pushConsumer("g")
                .subscribe("t")
                .closeTimeout(closeTimeout)
                .listener(message -> {
                    called.countDown();
                    return listener.consume(message);
                })
                .build();
        called.await();
        return consumer;
    }

    private static Thread startThreadAndAwaitBlocked(Runnable close) {
        Thread thread = new Thread(close);
        thread.start();
        await().until(thread::getState, state -> state == Thread.State.WAITING || state == Thread.State.TIMED_WAITING);
        return thread;
    }

    @ParameterizedTest
    @EnumSource(ConsumeResult.class)
    void interruptedListenerResultIsNotSentToTheBroker(ConsumeResult result) throws InterruptedException {
        PushConsumer consumer = runningConsumer(Duration.ZERO, message -> {
            Background.await(listenerLatch);
            return result;
        });

        consumer.close();

        assertThat(consumer.cachedMessages()).isZero();
        assertThat(cluster.requests(AckMessageRequest.class)).isEmpty();
        assertThat(cluster.requests(ChangeInvisibleDurationRequest.class)).isEmpty();
    }

    @Test
    void listenerFailureWithinTheCloseTimeoutIsNacked() throws InterruptedException {
        PushConsumer consumer = runningConsumer(LONG_TIMEOUT, message -> {
            listenerLatch.await();
            return ConsumeResult.FAILURE;
        });
        Thread closing = startThreadAndAwaitBlocked(consumer::close);

        listenerLatch.countDown();
        closing.join();

        assertThat(cluster.requests(ChangeInvisibleDurationRequest.class)).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void runningListenerCanSendWhileTheClientCloses(boolean consumerIsClosing) throws InterruptedException {
        cluster.createTopic("out", 1);
        List<Producer> producers =
                Stream.generate(client.producer()::build).limit(4).toList();
        PushConsumer consumer = runningConsumer(LONG_TIMEOUT, message -> {
            listenerLatch.await();
            producers.forEach(producer -> producer.send(Message.of("out", message.body())));
            return ConsumeResult.SUCCESS;
        });
        if (consumerIsClosing) {
            startThreadAndAwaitBlocked(consumer::close);
        }
        Thread closing = startThreadAndAwaitBlocked(client::close);

        listenerLatch.countDown();
        closing.join();

        assertThat(cluster.requests(AckMessageRequest.class)).hasSize(1);
    }

    @Test
    void listenerHasTheContextClassLoaderOfTheThreadThatBuiltTheConsumer() throws Exception {
        assertThat(client.queues("t")).hasSize(1);
        CompletableFuture<ClassLoader> seen = new CompletableFuture<>();
        ClassLoader application = new ClassLoader() {};
        Thread building = new Thread(client.pushConsumer("g").subscribe("t").listener(message -> {
            seen.complete(Thread.currentThread().getContextClassLoader());
            return ConsumeResult.SUCCESS;
        })::build);
        building.setContextClassLoader(application);

        building.start();

        assertThat(seen.get()).isSameAs(application);
    }
}
