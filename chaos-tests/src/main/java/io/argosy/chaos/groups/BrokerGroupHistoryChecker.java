package io.argosy.chaos.groups;

import io.argosy.chaos.history.GuaranteeViolation;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks the sends and deliveries of the chaos test with two broker groups for lost messages, duplicates, and delayed
 * messages that were delivered early. Messages are identified by their body, and times are epoch milliseconds.
 * Thread-safe.
 */
final class BrokerGroupHistoryChecker {
    /**
     * The time after the test kills a broker group during which duplicate messages are tolerated. A send that was in
     * flight may be stored by the killed broker group and, after a retry, also by the surviving broker group.
     */
    static final long DUPLICATE_GRACE_AFTER_KILL_MILLIS = 10_000;

    /**
     * How long clients may keep sending to a broker group after an operator starts to drain it for removal. This is the
     * clients' route refresh interval of 30 s, plus 5 s for route propagation and in-flight sends.
     */
    static final long STALE_ROUTE_MILLIS = 35_000;

    private static final int VIOLATION_EXAMPLES_MAX = 20;

    /** The Argosy client (OWN), the RocketMQ gRPC client (OFFICIAL) or the RocketMQ remoting client (CLASSIC). */
    enum ConsumerType {
        OWN,
        OFFICIAL,
        CLASSIC
    }

    record StoredLocation(String brokerGroup, int queueId, long offset, String id) {}

    private static final class MessageRecord {
        /** When the send was acknowledged, or 0 if it has not been. */
        long ackedMillis;

        long dueMillis;
        boolean rolledBack;
        boolean sentByWorkload;
        final Set<ConsumerType> readers = EnumSet.noneOf(ConsumerType.class);
        long readMillis;

        @Nullable
        StoredLocation firstLocation;

        @Nullable
        StoredLocation secondLocation;
    }

    /** The send statistics of one continuously sending client. */
    static final class SenderStats {
        long ackCount;
        long failedSends;
        long lastAckMillis;

        /** The longest gap between two acknowledgements while a broker group was down. */
        long longestAckGapMillis;
    }

    /**
     * The outcome of checking all recorded sends and deliveries.
     *
     * @param stalledProducers the number of producers that went longer than allowed without an acknowledged send
     * @param violationExamples human-readable descriptions of some of the violations
     */
    record CheckResult(
            Map<GuaranteeViolation, Long> anomalies,
            long failedSends,
            long lateSendsToDrainedGroup,
            long duplicates,
            long stalledProducers,
            List<String> violationExamples) {
        boolean passed() {
            return anomalies.isEmpty() && failedSends == 0 && lateSendsToDrainedGroup == 0 && stalledProducers == 0;
        }
    }

    private final Set<ConsumerType> workloadConsumerTypes;
    private final long ackGapMillisMax;
    private final Map<String, MessageRecord> records = new HashMap<>();
    private final Map<String, SenderStats> senders = new TreeMap<>();
    private final List<String> violationExamples = new ArrayList<>();
    private long killStartedAtMillis = Long.MAX_VALUE;
    private long groupDownAtMillis;
    private long groupUpAtMillis = Long.MAX_VALUE;
    private String drainedGroup = "";
    private long drainedAtMillis;

    BrokerGroupHistoryChecker(Set<ConsumerType> workloadConsumerTypes, long ackGapMillisMax) {
        this.workloadConsumerTypes = Set.copyOf(workloadConsumerTypes);
        this.ackGapMillisMax = ackGapMillisMax;
    }

    private MessageRecord recordOf(String body) {
        return records.computeIfAbsent(body, first -> new MessageRecord());
    }

    /** Records an acknowledged message of the continuous load, which every consumer group must receive. */
    synchronized void onSendAcked(String sender, String body, long nowMillis) {
        SenderStats by = senders.computeIfAbsent(sender, first -> new SenderStats());
        if (nowMillis >= killStartedAtMillis && by.lastAckMillis < groupUpAtMillis && by.ackCount > 0) {
            by.longestAckGapMillis = Math.max(by.longestAckGapMillis, nowMillis - by.lastAckMillis);
        }
        by.ackCount++;
        by.lastAckMillis = nowMillis;
        recordOf(body).ackedMillis = nowMillis;
        recordOf(body).sentByWorkload = true;
    }

    synchronized void onSendFailed(String sender, String reason) {
        senders.computeIfAbsent(sender, first -> new SenderStats()).failedSends++;
        addViolationExample("a send of " + sender + " failed: " + reason);
    }

    /**
     * Records a backlog message, which the test stores in a broker group before draining that group. Only the consumer
     * that uses the Argosy client is required to receive backlog messages.
     *
     * @param dueMillis the delivery time, or 0 if the message is not delayed
     */
    synchronized void onBacklogMessage(String body, long dueMillis, long nowMillis) {
        recordOf(body).ackedMillis = nowMillis;
        recordOf(body).dueMillis = dueMillis;
    }

    synchronized void rolledBack(String body) {
        recordOf(body).rolledBack = true;
    }

    synchronized void onConsumed(ConsumerType reader, String body) {
        recordOf(body).readers.add(reader);
    }

    /**
     * Records that a consumer using the Argosy client received a message. The message counts as stored twice only if it
     * arrives from two different storage locations, so a plain redelivery does not count.
     */
    synchronized void onConsumed(String body, StoredLocation location, long nowMillis) {
        MessageRecord message = recordOf(body);
        message.readers.add(ConsumerType.OWN);
        if (message.firstLocation == null) {
            message.firstLocation = location;
            message.readMillis = nowMillis;
        } else if (!message.firstLocation.equals(location)) {
            message.secondLocation = location;
        }
    }

    synchronized void onKillStarted(long nowMillis) {
        killStartedAtMillis = nowMillis;
    }

    synchronized void onGroupDown(long nowMillis) {
        groupDownAtMillis = nowMillis;
    }

    synchronized void onGroupUp(long nowMillis) {
        groupUpAtMillis = nowMillis;
    }

    synchronized void onGroupDrained(String brokerGroup, long nowMillis) {
        drainedGroup = brokerGroup;
        drainedAtMillis = nowMillis;
    }

    /** Returns whether at least {@code count} senders have received an acknowledgement since the given time. */
    synchronized boolean enoughSendersAckedSince(int count, long sinceMillis) {
        return senders.values().stream()
                        .filter(sender -> sender.ackCount > 0 && sender.lastAckMillis >= sinceMillis)
                        .count()
                >= count;
    }

    /** Returns whether all messages acknowledged before the given time have reached their consumers. */
    synchronized boolean allConsumedBefore(long beforeMillis) {
        return records.values().stream().noneMatch(message -> message.ackedMillis < beforeMillis && isMissing(message));
    }

    private boolean isMissing(MessageRecord message) {
        return message.ackedMillis > 0
                && !message.readers.containsAll(
                        message.sentByWorkload ? workloadConsumerTypes : Set.of(ConsumerType.OWN));
    }

    /** Returns the statistics by sender name. Call this only after the senders have stopped. */
    synchronized Map<String, SenderStats> senders() {
        return new TreeMap<>(senders);
    }

    synchronized long ackedCount() {
        return records.values().stream()
                .filter(message -> message.ackedMillis > 0)
                .count();
    }

    synchronized CheckResult verdict() {
        Map<GuaranteeViolation, Long> anomalies = new EnumMap<>(GuaranteeViolation.class);
        long late = 0;
        long duplicates = 0;
        for (Map.Entry<String, MessageRecord> entry : records.entrySet()) {
            MessageRecord message = entry.getValue();
            for (GuaranteeViolation anomaly : anomalies(message)) {
                anomalies.merge(anomaly, 1L, Long::sum);
                addViolationExample(anomaly + " " + entry.getKey() + ", read by " + message.readers + ", at "
                        + message.firstLocation + " and " + message.secondLocation);
            }
            duplicates += message.secondLocation == null ? 0 : 1;
            if (message.sentByWorkload
                    && message.firstLocation != null
                    && message.firstLocation.brokerGroup.equals(drainedGroup)
                    && message.ackedMillis > drainedAtMillis + STALE_ROUTE_MILLIS) {
                late++;
                addViolationExample(entry.getKey() + " was stored in " + drainedGroup + " long after its drain began");
            }
        }
        long failed = senders.values().stream()
                .mapToLong(sender -> sender.failedSends)
                .sum();
        long stalled = 0;
        for (Map.Entry<String, SenderStats> entry : senders.entrySet()) {
            long gapMillis = entry.getValue().longestAckGapMillis;
            if (gapMillis > ackGapMillisMax) {
                stalled++;
                addViolationExample(
                        entry.getKey() + " had a gap of " + gapMillis + " ms, and --max-gap is " + ackGapMillisMax);
            }
        }
        return new CheckResult(anomalies, failed, late, duplicates, stalled, List.copyOf(violationExamples));
    }

    private List<GuaranteeViolation> anomalies(MessageRecord message) {
        List<GuaranteeViolation> found = new ArrayList<>(0);
        if (isMissing(message)) {
            found.add(message.firstLocation == null ? GuaranteeViolation.LOST : GuaranteeViolation.UNDELIVERED);
        }
        if (message.firstLocation != null
                && message.secondLocation != null
                && !wasRetriedOnKill(message, message.firstLocation, message.secondLocation)) {
            found.add(GuaranteeViolation.TWICE);
        }
        if (message.firstLocation != null && message.readMillis < message.dueMillis) {
            found.add(GuaranteeViolation.EARLY);
        }
        if (message.firstLocation != null && message.rolledBack) {
            found.add(GuaranteeViolation.ABORTED);
        }
        return found;
    }

    private boolean wasRetriedOnKill(MessageRecord message, StoredLocation one, StoredLocation other) {
        return one.id.equals(other.id)
                && !one.brokerGroup.equals(other.brokerGroup)
                && message.ackedMillis >= killStartedAtMillis
                && message.ackedMillis <= groupDownAtMillis + DUPLICATE_GRACE_AFTER_KILL_MILLIS;
    }

    private void addViolationExample(String text) {
        if (violationExamples.size() < VIOLATION_EXAMPLES_MAX) {
            violationExamples.add(text);
        }
    }
}
