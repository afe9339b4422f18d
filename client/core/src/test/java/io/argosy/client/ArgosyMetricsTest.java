package io.argosy.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.EndTransactionResponse;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.wire.protocol.Statuses;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ArgosyMetricsTest extends LoopbackFixture {

    private final MeterRegistry registry = new SimpleMeterRegistry();

    @BeforeEach
    void start() throws Exception {
        startClusterAndClient(1);
        cluster.createTopic("t", 1);
    }

    private Timer sendTimer(String topic, String outcome) {
        return registry.get("argosy.client.sends")
                .tags("topic", topic, "outcome", outcome)
                .timer();
    }

    private double gauge(String name) {
        return registry.get(name).gauge().value();
    }

    @Test
    void everySendMethodIsCountedOnceAndTaggedWithItsOutcome() {
        cluster.serve(
                MessagingServiceGrpc.getEndTransactionMethod(),
                request -> EndTransactionResponse.newBuilder()
                        .setStatus(Statuses.OK)
                        .build());
        cluster.configure(
                group -> group.answerSendsByBody(body -> body.equals("bad") ? Code.ILLEGAL_MESSAGE_TAG : Code.OK));
        Producer producer = client.producer().build();
        ArgosyMetrics metrics = new ArgosyMetrics(client);
        metrics.bindTo(registry);
        metrics.bindTo(registry);

        producer.send(textMessage("t", "a"));
        producer.sendOneWay(textMessage("t", "b"));
        producer.flush();
        producer.sendInTransaction(textMessage("t", "c")).commit();
        assertThatThrownBy(() -> producer.send(textMessage("t", "bad"))).isInstanceOf(ArgosyException.Refused.class);
        assertThatThrownBy(() -> producer.sendOneWay(textMessage("t", ""))).isInstanceOf(ArgosyException.Refused.class);
        producer.close();
        assertThatThrownBy(() -> producer.send(textMessage("t", "late"))).isInstanceOf(ArgosyException.Closed.class);

        assertThat(sendTimer("t", "stored").count()).isEqualTo(3);
        assertThat(sendTimer("t", "stored").totalTime(TimeUnit.NANOSECONDS)).isPositive();
        assertThat(sendTimer("t", "refused").count()).isEqualTo(2);
        assertThat(sendTimer("t", "closed").count()).isOne();
    }

    @Test
    void producerMessagesCountAsBufferedUntilTheyAreStored() {
        new ArgosyMetrics(client).bindTo(registry);
        Producer producer = client.producer().build();
        producer.send(textMessage("t", "first"));
        cluster.pause();

        CompletableFuture<SendReceipt> held = producer.sendAsync(textMessage("t", "x".repeat(1000)));

        assertThat(gauge("argosy.client.buffered")).isGreaterThanOrEqualTo(1000);
        cluster.leader(1);
        held.join();
        await().until(() -> gauge("argosy.client.buffered") == 0);
    }

    @Test
    void listenerCallsAreCountedByGroupTopicAndOutcome() {
        CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();
        client.pushConsumer("g")
                .subscribe("t")
                .listener(message -> switch (new String(message.body(), UTF_8)) {
                    case "throws" -> throw new IllegalStateException("on purpose");
                    case "fails" -> ConsumeResult.FAILURE;
                    default -> mayEnd.get() ? ConsumeResult.SUCCESS : ConsumeResult.FAILURE;
                })
                .build();
        new ArgosyMetrics(client, Tags.of("cluster", "east")).bindTo(registry);

        cluster.publish("t", "slow");
        await().until(() -> gauge("argosy.client.cached") >= 1);
        mayEnd.complete(true);
        cluster.publish("t", "throws");
        cluster.publish("t", "fails");

        await().ignoreExceptions().until(() -> listenerCallCount("success") == 1 && listenerCallCount("failure") >= 2);
    }

    private long listenerCallCount(String outcome) {
        return registry.get("argosy.client.listener")
                .tags("cluster", "east", "group", "g", "topic", "t", "outcome", outcome)
                .timer()
                .count();
    }

    @Test
    void topicsBeyondTheLimitShareOneTimer() {
        new ArgosyMetrics(client).bindTo(registry);
        Producer producer = client.producer().build();

        for (int i = 0; i < ArgosyMetrics.TIMERS_MAX + 5; i++) {
            assertThat(producer.sendAsync(textMessage("t" + i, ""))).isCompletedExceptionally();
        }

        assertThat(registry.find("argosy.client.sends").timers()).hasSize(ArgosyMetrics.TIMERS_MAX + 1);
        assertThat(sendTimer("(other)", "refused").count()).isEqualTo(5);
    }

    @Test
    void closeRemovesAllMetersAndStopsInstrumentingSends() {
        ArgosyMetrics metrics = new ArgosyMetrics(client);
        metrics.bindTo(registry);
        client.producer().build().send(textMessage("t", "a"));

        metrics.close();

        assertThat(registry.getMeters()).isEmpty();
        SendListener listener = new SendFuture();
        assertThat(client.observers().observeSend(textMessage("t", "b"), listener))
                .isSameAs(listener);
    }
}
