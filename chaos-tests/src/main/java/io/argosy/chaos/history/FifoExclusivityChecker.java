package io.argosy.chaos.history;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks that each consumer group processes only one message of a message group at a time, across all its consumers.
 * Times are nanoseconds since the start of the run.
 *
 * <p>A concurrent redelivery is allowed only in the cases that docs/concepts/consumers.md lists: the client was killed
 * or suspended, the message was delivered while a leader, connection or client was failing, or a failover or a lost
 * connection shortened a lease that the client cannot renew.
 */
@SuppressWarnings("EnumOrdinal") // Enum ordinals are safe, because they are not kept beyond one test run.
final class FifoExclusivityChecker {

    private static final long SECOND = 1_000_000_000;

    /**
     * If a client process was suspended for at least this long, the broker may redeliver its messages. The broker drops
     * a client after 12 s without contact. This value is lower, because the last contact may have been before the
     * suspension began.
     */
    private static final long LONG_PAUSE_NANOS = 10 * SECOND;

    /**
     * The minimum time between two deliveries of a message, if the first delivery happened during an injected fault.
     * The broker actually waits 30 s. This value is lower, because the client may have buffered the first delivery for
     * a while before recording it.
     */
    private static final long REDELIVERY_MIN_NANOS = 20 * SECOND;

    /** A failover or a lost connection shortens the leases of this period to 30 s, unless they are renewed (ADR 27). */
    private static final long UNCONFIRMED_LEASE_WINDOW_NANOS = 90 * SECOND;

    private static final Set<ChaosConsumerGroup> GROUPS_WITHOUT_LEASE_RENEWAL =
            Set.of(ChaosConsumerGroup.OFFICIAL_ORDERED, ChaosConsumerGroup.NODE_ORDERED);

    private record Span(long fromNanos, long toNanos) {}

    private record Delivery(int group, long clientId, long id) {}

    private record MessageGroupKey(int group, long messageGroup) {}

    private static final class ProcessingSpan {
        private final Delivery delivery;
        private final long fromNanos;
        private long toNanos = Long.MAX_VALUE;

        private ProcessingSpan(Delivery delivery, long fromNanos) {
            this.delivery = delivery;
            this.fromNanos = fromNanos;
        }
    }

    private final List<ProcessingSpan> processingSpans = new ArrayList<>();
    private final Map<Delivery, Deque<ProcessingSpan>> openProcessingSpans = new HashMap<>();
    private final Map<Long, Long> exitNanosByClient = new HashMap<>();
    private final Map<Long, List<Span>> pausesByClient = new HashMap<>();
    private final List<Span> faultPeriods = new ArrayList<>();
    private final List<Long> leaseShorteningTimesNanos = new ArrayList<>();
    private long consumersStoppingNanos = Long.MAX_VALUE;

    void onDelivered(int group, long client, long id, long nowNanos) {
        Delivery copy = new Delivery(group, client, id);
        ProcessingSpan work = new ProcessingSpan(copy, nowNanos);
        processingSpans.add(work);
        openProcessingSpans.computeIfAbsent(copy, first -> new ArrayDeque<>()).add(work);
    }

    /**
     * Records that a consumer is about to acknowledge or nack a message. If the consumer holds several deliveries of the
     * message, its events do not show which one ended. The newest is assumed, because it has replaced the others.
     */
    void onProcessingEnded(int group, long client, long id, long nowNanos) {
        Delivery copy = new Delivery(group, client, id);
        Deque<ProcessingSpan> begun = openProcessingSpans.get(copy);
        if (begun != null) {
            begun.removeLast().toNanos = nowNanos;
            if (begun.isEmpty()) {
                openProcessingSpans.remove(copy);
            }
        }
    }

    /** From its exit on, a client no longer counts as processing any message. */
    void onClientExit(long client, long nowNanos) {
        exitNanosByClient.put(client, nowNanos);
    }

    void onClientPaused(long client, long fromNanos, long toNanos) {
        pausesByClient.computeIfAbsent(client, first -> new ArrayList<>()).add(new Span(fromNanos, toNanos));
    }

    /** Records a period of leader or connection failure. Messages in flight during that period may be redelivered. */
    void onFaultPeriod(long fromNanos, long toNanos) {
        faultPeriods.add(new Span(fromNanos, toNanos));
    }

    void onLeasesShortened(long earliestNanos) {
        leaseShorteningTimesNanos.add(earliestNanos);
    }

    /** Records that consumers are shutting down. Later deliveries are not checked. */
    void onConsumersStopping(long nowNanos) {
        consumersStoppingNanos = Math.min(consumersStoppingNanos, nowNanos);
    }

    void check(MessageHistoryTable table, AnomalyCollector anomalies) {
        Map<MessageGroupKey, List<ProcessingSpan>> lines = new HashMap<>();
        for (ProcessingSpan work : processingSpans) {
            if (work.fromNanos < consumersStoppingNanos && table.isFifo(work.delivery.id)) {
                lines.computeIfAbsent(
                                new MessageGroupKey(work.delivery.group, table.messageGroup(work.delivery.id)),
                                first -> new ArrayList<>())
                        .add(work);
            }
        }
        lines.values().forEach(line -> check(line, table, anomalies));
    }

    private void check(List<ProcessingSpan> line, MessageHistoryTable table, AnomalyCollector anomalies) {
        line.sort(Comparator.comparingLong(work -> work.fromNanos));
        List<ProcessingSpan> inWork = new ArrayList<>();
        for (ProcessingSpan next : line) {
            inWork.removeIf(work -> endNanos(work) <= next.fromNanos || isSupersededByRedelivery(work, next));
            for (ProcessingSpan work : inWork) {
                if (!mayRedeliver(work, next.fromNanos)) {
                    anomalies.add(
                            GuaranteeViolation.AT_ONCE,
                            table.describeMessage(next.delivery.id) + " was delivered to "
                                    + ChaosConsumerGroup.values()[next.delivery.group].groupName()
                                    + " in client " + next.delivery.clientId + " while client " + work.delivery.clientId
                                    + " worked on " + table.describeMessage(work.delivery.id) + ", for "
                                    + (next.fromNanos - work.fromNanos) / 1_000_000 + " ms",
                            next.delivery.id,
                            next.fromNanos / 1_000_000);
                }
            }
            inWork.add(next);
        }
    }

    /**
     * Returns whether the delivery {@code next} is a permitted redelivery of the same message as the earlier delivery
     * {@code work}. If so, their processing times may overlap without violating FIFO order.
     */
    private boolean isSupersededByRedelivery(ProcessingSpan work, ProcessingSpan next) {
        return work.delivery.id == next.delivery.id && mayRedeliver(work, next.fromNanos);
    }

    private long endNanos(ProcessingSpan work) {
        return Math.min(work.toNanos, exitNanosByClient.getOrDefault(work.delivery.clientId, Long.MAX_VALUE));
    }

    /** Returns whether the broker was allowed to redeliver a message that a consumer was still processing. */
    private boolean mayRedeliver(ProcessingSpan work, long nowNanos) {
        boolean gone = pausesByClient.getOrDefault(work.delivery.clientId, List.of()).stream()
                .anyMatch(span -> Math.min(span.toNanos, nowNanos) - span.fromNanos >= LONG_PAUSE_NANOS
                        && span.toNanos > work.fromNanos
                        && span.fromNanos < nowNanos);
        boolean wasOnItsWay = faultPeriods.stream()
                .anyMatch(span -> span.fromNanos <= work.fromNanos && work.fromNanos <= span.toNanos);
        boolean leaseShortened = GROUPS_WITHOUT_LEASE_RENEWAL.contains(ChaosConsumerGroup.values()[work.delivery.group])
                && leaseShorteningTimesNanos.stream()
                        .anyMatch(shortened -> shortened >= work.fromNanos
                                && shortened - work.fromNanos <= UNCONFIRMED_LEASE_WINDOW_NANOS
                                && nowNanos - shortened >= REDELIVERY_MIN_NANOS);
        return gone || leaseShortened || (wasOnItsWay && nowNanos - work.fromNanos >= REDELIVERY_MIN_NANOS);
    }
}
