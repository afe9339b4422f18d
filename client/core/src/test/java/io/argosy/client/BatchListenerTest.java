package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.argosy.client.sim.SimulatedExecutor;
import io.argosy.client.sim.SimulatedGroup;
import io.argosy.proto.v2.SystemProperties;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How a push consumer fills batches, in virtual time. */
final class BatchListenerTest extends SimulationFixture {

    private static final Duration WAIT = Duration.ofMinutes(2);

    private final SimulatedGroup group = cluster.createBrokerGroup("g1", 3);
    private final ArgosyClient client = connect("g1-1;g1-2;g1-3", 1);
    private final Producer producer = client.producer().build();
    private final List<Integer> sizes = new ArrayList<>();
    private boolean failing;

    private void publish(int messages) {
        for (int i = 1; i < messages; i++) {
            producer.sendOneWay(Message.of("t", new byte[1000]));
        }
        time.await(producer.sendAsync(Message.of("t", new byte[1000])));
    }

    private PushConsumer.Builder consumer(int batchMax, Duration wait) {
        group.serveLeaseRenewals();
        return client.pushConsumer("g")
                .subscribe("t")
                .concurrency(1)
                .threads(SimulatedExecutor.serial(time, Duration.ofSeconds(3).toNanos()))
                .batchListener(batchMax, wait, batch -> {
                    sizes.add(batch.size());
                    return failing ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS;
                });
    }

    @Test
    void slowListenerGetsFullBatchesWithoutWaitingEvenIfOneFillsTheCache() {
        publish(900);
        consumer(300, WAIT).cache(300, 64 << 20).build();
        time.advance(WAIT.dividedBy(2));
        assertThat(sizes).containsExactly(300, 300, 300);
    }

    @Test
    void waitCountsFromTheFirstMessageOfTheBatchAndMayExceedTheLease() {
        consumer(3, WAIT).build();
        publish(1);
        time.advance(Duration.ofSeconds(60));
        publish(3);
        time.advance(Duration.ofSeconds(100));
        publish(1);
        assertThat(sizes).containsExactly(3);

        time.advance(Duration.ofSeconds(25));
        assertThat(sizes).containsExactly(3, 2);
        time.advance(WAIT.multipliedBy(2));
        assertThat(sizes).containsExactly(3, 2);
    }

    @Test
    void batchDoesNotWaitForMessagesThatTheCacheCannotHold() {
        publish(90);
        consumer(100, WAIT).cache(1000, 20_000).build();
        assertWithin(Duration.ofSeconds(10), () -> !sizes.isEmpty());
    }

    @Test
    void impossibleLimitsAreRejected() {
        assertThatIllegalArgumentException().isThrownBy(() -> consumer(0, WAIT));
        assertThatIllegalArgumentException().isThrownBy(() -> consumer(1, WAIT.negated()));
        assertThatIllegalArgumentException().isThrownBy(() -> consumer(1, Duration.ofHours(2)));
        assertThatIllegalStateException()
                .isThrownBy(consumer(11, WAIT).cache(10, 1)::build)
                .withMessageContaining("enlarge the cache");
    }

    @Test
    void longPollsOnIdleTopicsDoNotKeepABatchFromFilling() {
        cluster.createTopic("idle", 1);
        cluster.createTopic("quiet", 1);
        consumer(300, WAIT)
                .subscribe("idle")
                .subscribe("quiet")
                .cache(300, 64 << 20)
                .build();
        time.advance(Duration.ofSeconds(1));
        publish(900);
        time.advance(Duration.ofSeconds(15));
        assertThat(sizes).containsExactly(300, 300, 300);
    }

    @Test
    void shortOutageCausesFewCallsAndLeavesTheRestOfTheBatchTogether() {
        failBatchOf100For(Duration.ofSeconds(4));
        assertThat(sizes).hasSize(10);

        failing = false;
        sizes.clear();
        time.advance(Duration.ofSeconds(2));
        assertThat(sizes).containsExactly(1, 90);
    }

    @Test
    void everyMessageFailsAloneIfTheOutageLasts() {
        PushConsumer consumer = failBatchOf100For(Duration.ofSeconds(12));
        assertThat(sizes).hasSize(101).containsOnlyOnce(100).containsOnly(100, 1);
        assertThat(consumer.cachedMessages()).isZero();
    }

    @Test
    void retriesAreBatchedPromptlyAndApartFromNewMessages() {
        consumer(100, WAIT).build();
        publish(5);
        time.advance(Duration.ofSeconds(1));
        group.deliveredProperties =
                SystemProperties.newBuilder().setDeliveryAttempt(2).build();
        publish(20);
        time.advance(Duration.ofSeconds(10));
        assertThat(sizes).containsExactly(20);
    }

    private PushConsumer failBatchOf100For(Duration outage) {
        publish(100);
        failing = true;
        PushConsumer consumer = consumer(100, WAIT)
                .threads(SimulatedExecutor.serial(time, 1000))
                .build();
        time.advance(outage);
        return consumer;
    }
}
