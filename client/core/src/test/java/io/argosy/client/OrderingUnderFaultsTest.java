package io.argosy.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.sim.FaultInjector;
import io.argosy.client.sim.SimulatedCluster;
import io.argosy.client.sim.SimulatedGroup;
import io.argosy.client.sim.SimulatedNetwork;
import io.argosy.client.sim.VirtualTime;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Messages of a message group stay in order under any fault, and none is stored twice. Every third seed simulates older
 * servers, which accept no batches with message groups.
 */
final class OrderingUnderFaultsTest {

    private static final int MESSAGE_GROUP_COUNT = 7;

    /** Covers one attempt at an unresponsive server, and then the queued sends. */
    private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(10);

    @Test
    void messageGroupsStayInOrderAndContinueAfterFaultsEnd() {
        SimulatedClients.forEachSeed(LongRun.ENABLED ? 40 : 2, seed -> new Simulation(seed).run());
    }

    private static final class Simulation {
        private final VirtualTime time = new VirtualTime();
        private final Random random;
        private final SimulatedGroup brokers;
        private final Duration deliveryTimeout;
        private final Producer producer;
        private final List<SendRecord> sendRecords = new ArrayList<>();
        private final long[] newestStoredNanos = new long[MESSAGE_GROUP_COUNT];
        private final boolean acceptsBatches;
        private int pendingSends;
        private boolean sending = true;

        Simulation(int seed) {
            random = new Random(seed);
            SimulatedNetwork network = new SimulatedNetwork(time, random);
            SimulatedCluster cluster = new SimulatedCluster(network);
            brokers = cluster.createBrokerGroup("g1", 3);
            cluster.createTopic("steps", 3);
            acceptsBatches = seed % 3 != 0;
            if (acceptsBatches) {
                time.schedule(random.nextInt(500_000_000), () -> changeFifoQueueCount(3));
            }
            deliveryTimeout = Duration.ofSeconds(5 + random.nextInt(100));
            producer = SimulatedClients.connect("steps", time, network, random)
                    .producer()
                    .deliveryTimeout(deliveryTimeout)
                    .buffer(64 << 20, Duration.ZERO)
                    .linger(Duration.ofMillis(random.nextInt(3)))
                    .build();
            for (int group = 0; group < MESSAGE_GROUP_COUNT; group++) {
                sendRepeatedly(group, 0);
            }
        }

        private void changeFifoQueueCount(int queues) {
            brokers.sendLog().setFifoQueueCount(queues);
            if (sending) {
                time.schedule(random.nextInt(2_000_000_000), () -> changeFifoQueueCount(1 + random.nextInt(8)));
            }
        }

        private void sendRepeatedly(int group, int number) {
            if (sending) {
                SendRecord message = new SendRecord(group, group + "/" + number, time.nanoTime(), this::onOutcome);
                sendRecords.add(message);
                pendingSends++;
                producer.sendAsync(
                        Message.builder("steps", message.body.getBytes(UTF_8))
                                .messageGroup("order-" + group)
                                .build(),
                        message);
                time.schedule(random.nextInt(100_000_000), () -> sendRepeatedly(group, number + 1));
            }
        }

        private void onOutcome(SendRecord message) {
            if (message.receipt != null) {
                newestStoredNanos[message.orderingKey] = message.sentAtNanos;
            }
            pendingSends--;
        }

        void run() {
            time.advance(Duration.ofSeconds(1));
            FaultInjector.runWithFaults(
                    brokers, Duration.ofSeconds(2 + random.nextInt(random.nextInt(4) == 0 ? 150 : 12)));
            long over = time.nanoTime();
            assertThat(time.awaitWithin(RECOVERY_TIMEOUT, () -> everyGroupStoredMessageSince(over)))
                    .as("every group sends again")
                    .isTrue();
            sending = false;
            assertThat(time.awaitWithin(deliveryTimeout.plusSeconds(1), () -> pendingSends == 0))
                    .as("every send has an outcome")
                    .isTrue();
            assertThat(producer.bufferedBytes()).isZero();
            assertOutcomesMatchLog();
            assertThat(brokers.sendLog().batchedMessageCount() > 0).isEqualTo(acceptsBatches);
            assertThat(time.taskFailures()).isEmpty();
        }

        private boolean everyGroupStoredMessageSince(long nanos) {
            return Arrays.stream(newestStoredNanos).allMatch(newest -> newest >= nanos);
        }

        private void assertOutcomesMatchLog() {
            List<String> bodies = brokers.sendLog().storedMessages().stream()
                    .map(message -> message.getBody().toStringUtf8())
                    .toList();
            Set<String> kept = new HashSet<>(bodies);
            assertThat(kept).as("nothing is stored twice").hasSameSizeAs(bodies);
            Map<String, String> ids = new HashMap<>();
            brokers.sendLog()
                    .storedMessages()
                    .forEach(message -> ids.put(
                            message.getSystemProperties().getMessageId(),
                            message.getBody().toStringUtf8()));
            Set<String> acknowledged = new HashSet<>();
            for (SendRecord message : sendRecords) {
                assertThat(message.outcomeCount).as("%s", message).isEqualTo(1);
                if (message.receipt != null) {
                    acknowledged.add(message.body);
                    assertThat(ids.get(message.receipt.messageId()))
                            .as("%s", message)
                            .isEqualTo(message.body);
                } else if (!(message.failure instanceof ArgosyException.UnknownOutcome)) {
                    assertThat(kept.contains(message.body))
                            .as("%s is stored", message)
                            .isFalse();
                }
            }
            for (int group = 0; group < MESSAGE_GROUP_COUNT; group++) {
                String prefix = group + "/";
                assertThat(bodies.stream().filter(body -> body.startsWith(prefix) && acknowledged.contains(body)))
                        .as("order of group %s", group)
                        .isEqualTo(sendRecords.stream()
                                .map(message -> message.body)
                                .filter(body -> body.startsWith(prefix) && acknowledged.contains(body))
                                .toList());
            }
        }
    }
}
