package io.argosy.admin;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Divides the timeout of one admin request among the replicas that it tries, so that one unresponsive replica cannot
 * use it up. A replica that has timed out before gets less time. Thread-safe; each thread has its own deadline.
 */
final class RequestTimeBudget {

    /**
     * The minimum time allowed for connecting or for a response, even if the deadline is closer. With less time, a
     * healthy replica could be mistaken for an unresponsive one.
     */
    private static final Duration STEP_TIMEOUT_MIN = Duration.ofSeconds(1);

    /** A replica that has timed out before gets at most the request timeout divided by this number to connect. */
    private static final int UNRESPONSIVE_TIMEOUT_DIVISOR = 5;

    /** A probe gets the request timeout divided by this number, which is one second by default. */
    private static final int PROBE_TIMEOUT_DIVISOR = 10;

    private final Duration timeout;
    private final LongSupplier nanoClock;
    private final Map<Thread, Long> deadlinesByThread = new ConcurrentHashMap<>();
    private final Set<String> unresponsiveAddresses = ConcurrentHashMap.newKeySet();

    RequestTimeBudget(Duration timeout, LongSupplier nanoClock) {
        this.timeout = timeout;
        this.nanoClock = nanoClock;
    }

    /** Applies one deadline to all attempts of a request. In a nested call on one thread, the outer one applies. */
    <T> T runWithTimeout(Supplier<T> request) {
        return runWithin(timeout, request);
    }

    /** Uses an expired deadline, so that the request is not retried and each call gets only the minimum time. */
    <T> T runSingleAttempt(Supplier<T> request) {
        return runWithin(Duration.ZERO, request);
    }

    private <T> T runWithin(Duration time, Supplier<T> request) {
        Thread thread = Thread.currentThread();
        boolean isFirst = deadlinesByThread.putIfAbsent(thread, nanoClock.getAsLong() + time.toNanos()) == null;
        try {
            return request.get();
        } finally {
            if (isFirst) {
                deadlinesByThread.remove(thread);
            }
        }
    }

    /** Returns the time left for the current thread's request. */
    Duration remaining() {
        Long end = deadlinesByThread.get(Thread.currentThread());
        return end == null ? timeout : Duration.ofNanos(end - nanoClock.getAsLong());
    }

    boolean isExpired() {
        return remaining().compareTo(Duration.ZERO) <= 0;
    }

    /**
     * Returns the time allowed for connecting to a replica. This may be only a part of the remaining time, because a
     * frozen or powered-off replica would use all of it.
     *
     * @param othersFollow whether other replicas remain to be tried; half of the remaining time is reserved for them
     */
    Duration connectTimeout(String address, boolean othersFollow) {
        Duration share = othersFollow ? remaining().dividedBy(2) : remaining();
        return stepTimeout(
                wasUnresponsive(address) ? min(share, timeout.dividedBy(UNRESPONSIVE_TIMEOUT_DIVISOR)) : share);
    }

    /** Allows a connected replica all the remaining time, because requests such as message searches are slow. */
    Duration responseTimeout() {
        return stepTimeout(remaining());
    }

    /** Runs a connection attempt with a short timeout, and returns whether it has used all of it. */
    boolean probeTimesOut(Consumer<Duration> attempt) {
        Duration time = probeTimeout(timeout);
        long startNanos = nanoClock.getAsLong();
        try {
            attempt.accept(time);
            return false;
        } catch (CommandFailure e) {
            return nanoClock.getAsLong() - startNanos >= time.toNanos();
        }
    }

    /** Returns the time in which a replica that is probably down must show that it is not. */
    static Duration probeTimeout(Duration timeout) {
        return atLeastOneStep(timeout.dividedBy(PROBE_TIMEOUT_DIVISOR), timeout);
    }

    private Duration stepTimeout(Duration share) {
        return atLeastOneStep(share, timeout);
    }

    private static Duration atLeastOneStep(Duration share, Duration timeout) {
        Duration least = min(STEP_TIMEOUT_MIN, timeout);
        return share.compareTo(least) < 0 ? least : share;
    }

    private static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }

    /** Runs a connection attempt, and records whether the replica responded or timed out. */
    <T> T runConnectionAttempt(String address, Duration time, Supplier<T> step) {
        long startNanos = nanoClock.getAsLong();
        try {
            T response = step.get();
            unresponsiveAddresses.remove(address);
            return response;
        } catch (RuntimeException e) {
            if (nanoClock.getAsLong() - startNanos >= time.toNanos()) {
                markUnresponsive(address);
            }
            throw e;
        }
    }

    void markUnresponsive(String address) {
        unresponsiveAddresses.add(address);
    }

    boolean wasUnresponsive(String address) {
        return unresponsiveAddresses.contains(address);
    }
}
