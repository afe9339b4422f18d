package io.argosy.admin;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Divides {@code --timeout}. A question has it once, however many replicas, connections and attempts it takes; and a
 * replica that has used up its time once does not get that much again. Any thread, each with a question of its own.
 */
final class TimeLeft {

    /** For a step that begins just before the end: with less, it would call a replica silent that is not. */
    private static final Duration STEP_MIN = Duration.ofSeconds(1);

    /** Of the timeout, a replica that was silent gets one of so many parts to show that it is back. */
    private static final int SILENT_PARTS = 5;

    private final Duration timeout;
    private final LongSupplier nanoClock;
    private final Map<Thread, Long> endNanos = new ConcurrentHashMap<>();
    private final Set<String> silent = ConcurrentHashMap.newKeySet();

    TimeLeft(Duration timeout, LongSupplier nanoClock) {
        this.timeout = timeout;
        this.nanoClock = nanoClock;
    }

    /** As one question; within another one, as a part of that. */
    <T> T once(Supplier<T> question) {
        return within(timeout, question);
    }

    /** As one question whose time is up: each step is tried once, and briefly. */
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

    /** Of the question of this thread. */
    Duration left() {
        Long end = endNanos.get(Thread.currentThread());
        return end == null ? timeout : Duration.ofNanos(end - nanoClock.getAsLong());
    }

    boolean isUp() {
        return left().compareTo(Duration.ZERO) <= 0;
    }

    /**
     * A replica that is frozen, or whose machine is off, shows here.
     *
     * @param othersFollow whether other replicas can answer instead: half of the time stays for them
     */
    Duration toConnect(String address, boolean othersFollow) {
        Duration share = othersFollow ? left().dividedBy(2) : left();
        return step(wasSilent(address) ? shorter(share, timeout.dividedBy(SILENT_PARTS)) : share);
    }

    /** All that is left: a search may take it. */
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

    /** Notes whether the step got through to the replica, or failed with its time. */
    <T> T connect(String address, Duration time, Supplier<T> step) {
        long begunNanos = nanoClock.getAsLong();
        try {
            T answer = step.get();
            silent.remove(address);
            return answer;
        } catch (RuntimeException e) {
            if (nanoClock.getAsLong() - begunNanos >= time.toNanos()) {
                noteSilence(address);
            }
            throw e;
        }
    }

    void noteSilence(String address) {
        silent.add(address);
    }

    boolean wasSilent(String address) {
        return silent.contains(address);
    }
}
