package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.sim.StoredLog.StoredMessage;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** The client recovers by itself once faults end. Every send gets exactly one outcome, which matches the log. */
final class ClientFaultRecoveryTest {

    /** Covers one attempt at an unresponsive server, and then the queued sends. */
    private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(10);

    /** A call that waits for messages gives up after this, if no other replica leads. */
    private static final Duration LONG_POLL_TIMEOUT = Duration.ofSeconds(23);

    @Test
    void clientsRecoverAfterFaultsEnd() {
        SimulatedClients.forEachSeed(LongRun.ENABLED ? 25 : 3, ClientFaultRecoveryTest::runSimulation);
    }

    static void runSimulation(int seed) {
        FaultInjectedClient client = new FaultInjectedClient(seed);
        client.time.advance(Duration.ofSeconds(1));

        client.injectFaults();

        long over = client.time.nanoTime();
        assertThat(client.time.awaitWithin(RECOVERY_TIMEOUT, () -> client.everyQueueStoredMessageSince(over)))
                .as("every queue sends again")
                .isTrue();
        client.time.advance(Duration.ofSeconds(1));
        client.stopSending();
        assertThat(client.time.awaitWithin(client.deliveryTimeout.plusSeconds(1), client.pendingSends::isEmpty))
                .as("every send has an outcome: %s", client.pendingSends)
                .isTrue();
        assertOutcomesMatchLog(client);
        requireEverythingConsumed(client);
        assertThat(client.time.taskFailures()).isEmpty();
    }

    private static void assertOutcomesMatchLog(FaultInjectedClient client) {
        for (int queue = 0; queue < FaultInjectedClient.QUEUE_COUNT; queue++) {
            List<StoredMessage> stored = client.storedMessages(queue);
            List<String> bodies = stored.stream().map(StoredMessage::body).toList();
            Set<String> kept = new HashSet<>(bodies);
            assertThat(kept).as("nothing is stored twice").hasSameSizeAs(bodies);
            int number = queue;
            List<String> order = client.sendRecords.stream()
                    .filter(message -> message.orderingKey == number && kept.contains(message.body))
                    .map(message -> message.body)
                    .toList();
            assertSameMessages("the order of queue " + queue, bodies, order);
            for (SendRecord message : client.sendRecords) {
                if (message.orderingKey == queue) {
                    assertOutcomeMatchesLog(message, stored, kept);
                }
            }
        }
    }

    private static void assertOutcomeMatchesLog(SendRecord message, List<StoredMessage> stored, Set<String> kept) {
        assertThat(message.outcomeCount).as("%s", message).isEqualTo(1);
        if (message.receipt != null) {
            assertThat(kept).as("%s", message).contains(message.body);
            if (message.receipt.queueOffset() >= 0) {
                assertThat(stored.get((int) message.receipt.queueOffset()).body())
                        .isEqualTo(message.body);
            }
        } else if (!(message.failure instanceof ArgosyException.UnknownOutcome)) {
            assertThat(kept).as("%s", message).doesNotContain(message.body);
        }
    }

    private static void requireEverythingConsumed(FaultInjectedClient client) {
        Set<String> all = new HashSet<>();
        for (int queue = 0; queue < FaultInjectedClient.QUEUE_COUNT; queue++) {
            client.storedMessages(queue).forEach(message -> all.add(message.body()));
        }
        client.time.awaitWithin(
                RECOVERY_TIMEOUT.plus(LONG_POLL_TIMEOUT), () -> client.allConsumersReceived(all.size()));
        assertContainsAll("push consumer", client.pushedBodies, all);
        assertContainsAll("simple consumer", client.receivedBodies, all);
        for (int queue = 0; queue < FaultInjectedClient.QUEUE_COUNT; queue++) {
            List<String> bodies = client.storedMessages(queue).stream()
                    .map(StoredMessage::body)
                    .toList();
            assertSameMessages("pull consumer", client.pulledBodies.get(queue), bodies);
            assertSameMessages("pull consumer with a filter", client.filteredBodies.get(queue), bodies);
        }
    }

    /** Thousands of messages would hide the one that matters. */
    private static void assertSameMessages(String what, List<String> actual, List<String> expected) {
        int same = 0;
        while (same < Math.min(actual.size(), expected.size())
                && actual.get(same).equals(expected.get(same))) {
            same++;
        }
        assertThat(actual.subList(same, Math.min(actual.size(), same + 3)))
                .as("%s, from message %s on", what, same)
                .isEqualTo(expected.subList(same, Math.min(expected.size(), same + 3)));
    }

    private static void assertContainsAll(String who, Set<String> actual, Set<String> expected) {
        Set<String> missing = new TreeSet<>(expected);
        missing.removeAll(actual);
        assertThat(missing.stream().limit(3))
                .as("%s lacks %s messages", who, missing.size())
                .isEmpty();
    }
}
