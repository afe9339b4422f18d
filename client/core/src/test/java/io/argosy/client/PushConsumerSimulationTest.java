package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.sim.SimulatedExecutor;
import io.argosy.client.sim.SimulatedGroup;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The push consumer's prefetching and lease renewal, in virtual time. */
final class PushConsumerSimulationTest extends SimulationFixture {

    private static final Duration FAST_PROCESSING_TIME = Duration.ofNanos(10_000);

    private final SimulatedGroup group = cluster.createBrokerGroup("g1", 3);
    private final List<Long> firstConsumerOffsets = new ArrayList<>();
    private final List<Long> secondConsumerOffsets = new ArrayList<>();
    private final ArgosyClient client = connect("g1-1;g1-2;g1-3", 1);

    private void publish(int messages) {
        Producer producer = client.producer().build();
        for (int i = 1; i < messages; i++) {
            producer.sendOneWay(Message.of("t", new byte[1]));
        }
        time.await(producer.sendAsync(Message.of("t", new byte[1])));
    }

    private PushConsumer.Builder consumer(Duration perMessage, List<Long> offsets) {
        return client.pushConsumer("g")
                .subscribe("t")
                .concurrency(1)
                .threads(SimulatedExecutor.serial(time, perMessage.toNanos()))
                .listener(message -> {
                    offsets.add(message.queueOffset());
                    return ConsumeResult.SUCCESS;
                });
    }

    /** Starts a consumer that takes the only message, then a fast one that would get any redelivery. */
    private PushConsumer startSlowThenFastConsumer(Duration perMessage) {
        publish(1);
        PushConsumer slow = consumer(perMessage, firstConsumerOffsets).build();
        assertWithin(Duration.ofSeconds(5), () -> slow.cachedMessages() == 1);
        return slow;
    }

    @Test
    void slowConsumerDoesNotStarveASecondConsumer() {
        group.serveLeaseRenewals();
        publish(800);
        PushConsumer slow =
                consumer(Duration.ofMillis(250), firstConsumerOffsets).build();
        time.advance(Duration.ofSeconds(20));
        assertThat(slow.cachedMessages()).isBetween(1, 7);
        assertThat(firstConsumerOffsets).hasSizeGreaterThan(75);

        consumer(FAST_PROCESSING_TIME, secondConsumerOffsets).build();
        time.advance(Duration.ofSeconds(5));

        assertThat(firstConsumerOffsets.size() + secondConsumerOffsets.size()).isEqualTo(800);
        assertThat(firstConsumerOffsets).doesNotContainAnyElementsOf(secondConsumerOffsets);
    }

    @Test
    void fastConsumerPrefetchesHundredsOfMessages() {
        publish(5_000);
        PushConsumer fast = consumer(Duration.ofMillis(1), firstConsumerOffsets).build();

        assertWithin(Duration.ofSeconds(3), () -> fast.cachedMessages() > 500);
    }

    @Test
    void consumerOfPrioritiesPrefetchesATenthOfASecond() {
        group.deliveredProperties = SystemProperties.newBuilder().setPriority(0).build();
        publish(1_000);
        PushConsumer busy = consumer(Duration.ofMillis(5), firstConsumerOffsets).build();

        time.advance(Duration.ofSeconds(3));

        assertThat(busy.cachedMessages()).isBetween(5, 30);
    }

    @Test
    void retryAfterAnOutageHasRoomForTheWholeLostResponse() {
        publish(1_000);
        consumer(FAST_PROCESSING_TIME, firstConsumerOffsets).receivesPerGroup(1).build();
        assertWithin(Duration.ofSeconds(3), () -> firstConsumerOffsets.size() > 100);
        List<Integer> sizes = new ArrayList<>();
        group.hosts()
                .forEach(host ->
                        host.registerMethod(MessagingServiceGrpc.getReceiveMessageMethod(), responses -> request -> {
                            sizes.add(request.getBatchSize());
                            responses.close(Status.UNAVAILABLE);
                        }));

        time.advance(Duration.ofSeconds(4));

        assertThat(sizes.get(0)).isGreaterThan(1);
        assertThat(sizes).hasSizeGreaterThan(10).containsOnly(sizes.get(0));
    }

    @Test
    void idleTopicsDoNotBlockABusyOne() {
        publish(100);
        PushConsumer.Builder builder = consumer(Duration.ofMillis(100), firstConsumerOffsets);
        for (int i = 0; i < 10; i++) {
            cluster.createTopic("idle" + i, 1);
            builder.subscribe("idle" + i);
        }
        builder.build();

        time.advance(Duration.ofSeconds(11));

        assertThat(firstConsumerOffsets).hasSize(100);
    }

    @Test
    void messageOfALostResponseIsRedeliveredWhenItsLeaseExpires() {
        group.serveLeaseRenewals();
        group.dropReceiveResponses(1);
        publish(1);
        consumer(FAST_PROCESSING_TIME, firstConsumerOffsets).build();

        time.advance(LeaseRenewalTerms.LEASE_DURATION.minusSeconds(1));
        assertThat(firstConsumerOffsets).isEmpty();
        time.advance(Duration.ofSeconds(2));
        assertThat(firstConsumerOffsets).containsExactly(0L);
    }

    @Test
    void slowListenerKeepsItsLeaseDespiteAFailoverAndLostRenewalRequests() {
        group.serveLeaseRenewals();
        startSlowThenFastConsumer(Duration.ofMinutes(3));
        consumer(FAST_PROCESSING_TIME, secondConsumerOffsets).build();

        time.advance(Duration.ofSeconds(45));
        group.hosts().get(0).freeze();
        group.setLeader(2);
        time.advance(Duration.ofSeconds(60));
        group.dropLeaseRenewals(4);
        time.advance(Duration.ofSeconds(90));

        assertThat(firstConsumerOffsets).containsExactly(0L);
        assertThat(secondConsumerOffsets).isEmpty();
        int renewals = group.leaseRenewalRequestCount();
        time.advance(Duration.ofMinutes(1));
        assertThat(group.leaseRenewalRequestCount()).isEqualTo(renewals);
    }

    @Test
    void prefetchedMessageWithAnExpiredLeaseIsNotPassedToTheListener() {
        group.serveLeaseRenewals();
        group.dropLeaseRenewals(Integer.MAX_VALUE);
        PushConsumer slow = startSlowThenFastConsumer(Duration.ofMinutes(1));
        consumer(FAST_PROCESSING_TIME, secondConsumerOffsets).build();

        time.advance(Duration.ofSeconds(35));
        group.dropLeaseRenewals(0);
        time.advance(Duration.ofMinutes(2));

        assertThat(secondConsumerOffsets).containsExactly(0L);
        assertThat(firstConsumerOffsets).isEmpty();
        assertThat(slow.cachedMessages()).isZero();
    }

    @Test
    void renewalStopsThreeHoursAfterDelivery() {
        group.serveLeaseRenewals();
        startSlowThenFastConsumer(Duration.ofHours(4));

        time.advance(LeaseRenewalTerms.TOTAL_LEASE_MAX.minusMinutes(1));
        consumer(FAST_PROCESSING_TIME, secondConsumerOffsets).build();
        time.advance(Duration.ofMinutes(1));
        assertThat(secondConsumerOffsets).isEmpty();
        time.advance(LeaseRenewalTerms.LEASE_DURATION.plusSeconds(1));
        assertThat(secondConsumerOffsets).containsExactly(0L);
    }

    @Test
    void noMessageIsLostIfTheBrokerLacksLeaseRenewal() {
        group.grantLongLeases();
        startSlowThenFastConsumer(Duration.ofMinutes(1));

        time.advance(Duration.ofSeconds(61));

        assertThat(firstConsumerOffsets).containsExactly(0L);
    }

    @Test
    void leasesOfPrefetchedMessagesAreRenewedWhileTheConsumerCloses() {
        group.serveLeaseRenewals();
        publish(1);
        PushConsumer closing = consumer(FAST_PROCESSING_TIME, firstConsumerOffsets)
                .threads(SimulatedExecutor.serial(time, Duration.ofSeconds(10).toNanos())
                        .terminatingAfter(LeaseRenewalTerms.LEASE_DURATION.multipliedBy(3)))
                .build();
        assertWithin(Duration.ofSeconds(5), () -> closing.cachedMessages() == 1);
        consumer(FAST_PROCESSING_TIME, secondConsumerOffsets).build();

        // The interrupt skips the wait for the termination notice, during which no virtual time would pass.
        Thread.currentThread().interrupt();
        closing.close();

        assertThat(Thread.interrupted()).isTrue();
        assertThat(firstConsumerOffsets).isEmpty();
        assertThat(secondConsumerOffsets).isEmpty();
        time.advance(LeaseRenewalTerms.LEASE_DURATION.multipliedBy(2));
        assertThat(secondConsumerOffsets).containsExactly(0L);
    }
}
