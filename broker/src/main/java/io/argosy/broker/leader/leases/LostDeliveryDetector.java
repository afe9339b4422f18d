package io.argosy.broker.leader.leases;

import io.argosy.broker.api.ReceiveAndAckApi.CacheReport;
import io.argosy.broker.state.group.Lease;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Ends shortened leases once their push consumer's requests prove that it does not hold the messages (docs/adr/0079).
 *
 * <p>An assignment that holds fewer messages than are leased to it has lost a response. It then gets no new messages until
 * its cache is empty, and the leases that remain are the lost ones. Without that proof, leases expire as {@link
 * PushLeaseAdjuster} has set them. Runs on the event loop.
 */
public final class LostDeliveryDetector {

    /** One request is no proof: it may have been delayed on a broken connection, or the capacity may just have changed. */
    private static final int EQUAL_REPORTS_MIN = 3;

    private static final long REPORT_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long REPORT_INTERVAL_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

    /** Longer than a long poll, and shorter than the 60 s without a request after which the client may replace a cache. */
    private static final long IDLE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

    /** How a receive request is to be handled. */
    public enum Poll {
        NORMAL(true, Long.MAX_VALUE),
        /** A message whose acknowledgement is still being retried can hide a lost one, so another report is needed. */
        SHORT(true, TimeUnit.MILLISECONDS.toNanos(500)),
        /** The request only makes the client report again. */
        REPORT(false, REPORT_INTERVAL_NANOS),
        /** The probe waits until its report is needed. */
        IDLE_PROBE(false, Long.MAX_VALUE);

        public final boolean getsMessages;
        public final long waitNanosMax;

        Poll(boolean getsMessages, long waitNanosMax) {
            this.getsMessages = getsMessages;
            this.waitNanosMax = waitNanosMax;
        }
    }

    /**
     * The latest request of an assignment.
     *
     * @param equalReports how many consecutive requests, ending with this one, have made the same report
     */
    private record Request(CacheReport cache, long attemptKey, long arrivalNanos, int equalReports, Poll poll) {
        boolean isRepeatedBy(CacheReport next, long nextAttemptKey, long nowNanos) {
            return poll == Poll.REPORT
                    && cache.equals(next)
                    && attemptKey != nextAttemptKey
                    && nowNanos - arrivalNanos >= REPORT_INTERVAL_NANOS
                    && nowNanos - arrivalNanos <= REPORT_INTERVAL_NANOS_MAX;
        }
    }

    private static final class ConsumerState {
        final Map<Integer, Request> requestsByAssignment = new HashMap<>();
        Runnable endIdleProbe = () -> {};
        long probeUntilNanos;
        /** Until then, a poll of a replaced assignment may get messages, which no later request would count. */
        long unstableUntilNanos;

        ConsumerState(long nowNanos) {
            probeUntilNanos = nowNanos;
            unstableUntilNanos = nowNanos;
        }
    }

    private final LeaseTable leases;
    private final LeaseIndex index;
    private final ConsumerCrashTracker crashTracker;
    private final Map<String, ConsumerState> consumers = new LinkedHashMap<>();

    /** The clients whose probe may hold messages, because a leader of an earlier release delivers to it too. */
    private final Set<String> clientsWithUnknownCapacity = new HashSet<>();

    LostDeliveryDetector(LeaseTable leases, LeaseIndex index, ConsumerCrashTracker crashTracker) {
        this.leases = leases;
        this.index = index;
        this.crashTracker = crashTracker;
    }

    void onLeaseLoaded(Lease lease) {
        if (lease.autoRenew() && !AssignmentKeys.hasAssignment(lease.receiveAttemptHash())) {
            clientsWithUnknownCapacity.add(lease.clientId());
        }
    }

    /**
     * Evaluates a request on its arrival, and ends the leases that it proves lost.
     *
     * @param endPoll answers the request without messages if it is still waiting
     */
    public Poll onReceive(String clientId, CacheReport cache, long attemptKey, long nowMillis, Runnable endPoll) {
        long nowNanos = crashTracker.nanoTime();
        ConsumerState consumer = consumers.computeIfAbsent(clientId, first -> new ConsumerState(nowNanos));
        Request previous = consumer.requestsByAssignment.get(cache.assignment());
        boolean replaced = previous != null
                ? previous.cache.assignmentHash() != cache.assignmentHash()
                : index.rangesOfAssignment(clientId, cache.assignment()).stream()
                        .anyMatch(range -> !AssignmentKeys.isAttachedTo(range.lease.receiveAttemptHash(), cache));
        if (replaced) {
            // The former assignments can return with empty caches, as while servers with different routes respond in
            // turn.
            consumer.unstableUntilNanos = nowNanos + IDLE_NANOS_MAX;
            for (int assignment = 0; assignment < CacheReport.PROBE; assignment++) {
                detachLeases(clientId, assignment);
            }
        }
        int equalReports =
                previous != null && previous.isRepeatedBy(cache, attemptKey, nowNanos) ? previous.equalReports + 1 : 1;
        Poll poll;
        if (cache.assignment() == CacheReport.PROBE) {
            poll = consumer.probeUntilNanos - nowNanos > 0 ? Poll.REPORT : Poll.IDLE_PROBE;
            consumer.endIdleProbe = poll == Poll.IDLE_PROBE ? endPoll : () -> {};
        } else if (cache.freeSpace() == CacheReport.UNKNOWN || hasLeases(keyOf(clientId, cache, attemptKey))) {
            poll = Poll.NORMAL;
        } else if (previous != null && equalReports >= EQUAL_REPORTS_MIN && isCacheEmpty(consumer, previous)) {
            endLostLeases(clientId, cache.assignment(), nowMillis);
            poll = Poll.NORMAL;
        } else {
            poll = compareWithLeases(consumer, cache, index.rangesOfAssignment(clientId, cache.assignment()));
        }
        consumer.requestsByAssignment.put(
                cache.assignment(), new Request(cache, attemptKey, nowNanos, equalReports, poll));
        return poll;
    }

    private Poll compareWithLeases(ConsumerState consumer, CacheReport cache, List<UnackedRange> leased) {
        if (leased.stream().noneMatch(this::mayBeLost)) {
            return Poll.NORMAL;
        }
        Request probe = consumer.requestsByAssignment.get(CacheReport.PROBE);
        // One report cannot end a lease, but it can excuse a crash: a wrong one costs only an uncounted delivery.
        boolean reportsEmpty = probe != null && probe.cache.freeSpace() == cache.freeSpace();
        leased.stream().filter(this::mayBeLost).forEach(range -> range.reportedMissing = reportsEmpty);
        if (probe == null
                || probe.cache.freeSpace() == CacheReport.UNKNOWN
                || probe.cache.freeSpace() - cache.freeSpace()
                        >= leased.stream().mapToInt(UnackedRange::count).sum()) {
            return Poll.SHORT;
        }
        consumer.probeUntilNanos = crashTracker.nanoTime() + REPORT_INTERVAL_NANOS_MAX;
        consumer.endIdleProbe.run();
        return Poll.REPORT;
    }

    /** Returns whether the request's free space equals the capacity that the probe reported before and after it. */
    private static boolean isCacheEmpty(ConsumerState consumer, Request request) {
        Request probe = consumer.requestsByAssignment.get(CacheReport.PROBE);
        return probe != null
                && probe.equalReports >= EQUAL_REPORTS_MIN
                && probe.arrivalNanos - request.arrivalNanos >= 0
                && probe.cache.freeSpace() == request.cache.freeSpace()
                // No cache can have more free space than the capacity.
                && consumer.requestsByAssignment.values().stream()
                        .allMatch(other -> other.cache.freeSpace() <= probe.cache.freeSpace());
    }

    private boolean mayBeLost(UnackedRange range) {
        return range.maybeUndelivered && !clientsWithUnknownCapacity.contains(range.lease.clientId());
    }

    private void endLostLeases(String clientId, int assignment, long nowMillis) {
        leases.adjustForClockJump(nowMillis);
        for (UnackedRange range : index.rangesOfAssignment(clientId, assignment)) {
            if (mayBeLost(range)) {
                leases.lease(range, range.lease.withVisibleAt(nowMillis));
            }
        }
    }

    /** Returns the key for the leases of a request. A retry gets the key of the leases that it already has. */
    public long keyOf(String clientId, CacheReport cache, long attemptKey) {
        long attached = AssignmentKeys.attach(attemptKey, cache);
        long detached = AssignmentKeys.detach(attached);
        for (long key : new long[] {attached, detached, attemptKey}) {
            if (hasLeases(key)) {
                return key;
            }
        }
        ConsumerState consumer = consumers.get(clientId);
        return consumer != null
                        && !clientsWithUnknownCapacity.contains(clientId)
                        && crashTracker.nanoTime() - consumer.unstableUntilNanos >= 0
                ? attached
                : detached;
    }

    private boolean hasLeases(long key) {
        return !index.rangesOfReceiveAttempt(key).isEmpty();
    }

    /** Forgets the assignments that have stopped polling. Call it every few seconds. */
    void evictIdleAssignments() {
        long nowNanos = crashTracker.nanoTime();
        consumers.forEach((clientId, consumer) -> {
            for (Request request : List.copyOf(consumer.requestsByAssignment.values())) {
                if (nowNanos - request.arrivalNanos > IDLE_NANOS_MAX) {
                    consumer.requestsByAssignment.remove(request.cache.assignment());
                    detachLeases(clientId, request.cache.assignment());
                }
            }
        });
        consumers.values().removeIf(consumer -> consumer.requestsByAssignment.isEmpty());
    }

    private void detachLeases(String clientId, int assignment) {
        for (UnackedRange range : index.rangesOfAssignment(clientId, assignment)) {
            long leasedAtNanos = range.leasedAtNanos;
            leases.lease(
                    range, range.lease.withReceiveAttemptHash(AssignmentKeys.detach(range.lease.receiveAttemptHash())));
            range.leasedAtNanos = leasedAtNanos;
        }
    }
}
