package io.argosy.admin;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Divides {@code --timeout} among the replicas, connections and attempts of one admin request. A replica that has timed
 * out before gets a smaller share. Thread-safe; each thread has its own deadline.
 */
final class RequestTimeBudget {

    /**
     * The minimum time for one step. With less, a step near the deadline could mark a healthy replica as unresponsive.
     */
    private static final Duration STEP_MIN = Duration.ofSeconds(1);

    /** A previously unresponsive replica gets the timeout divided by this number to accept a connection. */
    private static final int SILENT_PARTS = 5;

    private final Duration timeout;
    private final LongSupplier nanoClock;
    private final Map<Thread, Long> endNanos = new ConcurrentHashMap<>();
    private final Set<String> unresponsive = ConcurrentHashMap.newKeySet();

    RequestTimeBudget(Duration timeout, LongSupplier nanoClock) {
        this.timeout = timeout;
        this.nanoClock = nanoClock;
    }

    /** Runs the request under one deadline. A nested call shares the outer deadline. */
    <T> T once(Supplier<T> question) {
        return within(timeout, question);
    }

    /** Runs the request with an expired deadline, so that each step gets one short attempt. */
    <T> T briefly(Supplier<T> question) {
        return within(Duration.ZERO, question);
    }

    private <T> T within(Duration time, Supplier<T> question) {
        Thread asks = Thread.currentThread();
        boolean isFirst = endNanos.putIfAbsent(asks, nanoClock.getAsLong() + time.toNanos()) == null;
        try {
            return question.get();
        } finally {
            if (isFirst) {
                endNanos.remove(asks);
            }
        }
    }

    /** Returns the time left for the current thread's request. */
    Duration left() {
        Long end = endNanos.get(Thread.currentThread());
        return end == null ? timeout : Duration.ofNanos(end - nanoClock.getAsLong());
    }

    boolean isUp() {
        return left().compareTo(Duration.ZERO) <= 0;
    }

    /**
     * Returns the time allowed for connecting, which is where a frozen or powered-off replica is detected.
     *
     * @param othersFollow whether other replicas remain to be tried; half of the time is reserved for them
     */
    Duration toConnect(String address, boolean othersFollow) {
        Duration share = othersFollow ? left().dividedBy(2) : left();
        return step(wasUnresponsive(address) ? shorter(share, timeout.dividedBy(SILENT_PARTS)) : share);
    }

    /** Returns the time allowed for a response. This is all remaining time, because a search may need it. */
    Duration toAnswer() {
        return step(left());
    }

    private Duration step(Duration share) {
        Duration least = shorter(STEP_MIN, timeout);
        return share.compareTo(least) < 0 ? least : share;
    }

    private static Duration shorter(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }

    /** Runs a connection attempt, and records whether the replica responded or timed out. */
    <T> T connect(String address, Duration time, Supplier<T> step) {
        long begunNanos = nanoClock.getAsLong();
        try {
            T answer = step.get();
            unresponsive.remove(address);
            return answer;
        } catch (RuntimeException e) {
            if (nanoClock.getAsLong() - begunNanos >= time.toNanos()) {
                markUnresponsive(address);
            }
            throw e;
        }
    }

    void markUnresponsive(String address) {
        unresponsive.add(address);
    }

    boolean wasUnresponsive(String address) {
        return unresponsive.contains(address);
    }
}
