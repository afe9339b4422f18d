package io.argosy.chaos.failover;

import static io.argosy.chaos.failover.ClientAdapter.KEYS;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Measures the pauses of one producer's messages, and checks their delivery and order. The producer sends one message
 * at a time, numbered from 0, and a message's key is its number modulo the number of keys. Thread-safe.
 */
final class SequenceTracker {

    private final boolean ordered;
    private final LongSupplier clockMillis;
    /** The time of the first send attempt of each message that no listener has finished. */
    private final NavigableMap<Long, Long> undelivered = new TreeMap<>();

    private final int[] runningListeners = new int[KEYS];

    private long nextSequence;
    private long firstTimedSequence;
    private boolean sending;
    private long sendStartMillis;
    private long longestSendMillis;
    private long longestDeliveryMillis;
    private int delivered;
    private int orderViolations;

    SequenceTracker(boolean ordered, LongSupplier clockMillis) {
        this.ordered = ordered;
        this.clockMillis = clockMillis;
    }

    static int keyOf(long sequence) {
        return (int) (sequence % KEYS);
    }

    /** Returns the number of the new message. */
    synchronized long beginSend() {
        sending = true;
        sendStartMillis = clockMillis.getAsLong();
        undelivered.put(nextSequence, sendStartMillis);
        return nextSequence++;
    }

    synchronized void endSend() {
        longestSendMillis = Math.max(longestSendMillis, sendWaitMillis());
        sending = false;
    }

    /** A redelivery is allowed, but not while a listener is processing a message of the same key. */
    synchronized void beginListener(long sequence) {
        boolean overlaps = runningListeners[keyOf(sequence)]++ > 0;
        if (ordered && (overlaps || undelivered.containsKey(sequence - KEYS))) {
            orderViolations++;
        }
    }

    synchronized void endListener(long sequence) {
        runningListeners[keyOf(sequence)]--;
        Long sentMillis = undelivered.remove(sequence);
        if (sentMillis != null) {
            delivered++;
            longestDeliveryMillis = Math.max(longestDeliveryMillis, clockMillis.getAsLong() - sentMillis);
        }
    }

    private long sendWaitMillis() {
        return sending ? clockMillis.getAsLong() - sendStartMillis : 0;
    }

    private long deliveryWaitMillis() {
        Map.Entry<Long, Long> oldest = undelivered.ceilingEntry(firstTimedSequence);
        return oldest == null ? 0 : clockMillis.getAsLong() - oldest.getValue();
    }

    /** Returns the age of the oldest unfinished send or delivery. */
    synchronized long waitMillis() {
        return Math.max(sendWaitMillis(), deliveryWaitMillis());
    }

    /** Returns the longest send since the last call, including an unfinished one. */
    synchronized long takeSendPauseMillis() {
        long pause = Math.max(longestSendMillis, sendWaitMillis());
        longestSendMillis = 0;
        return pause;
    }

    /** Returns the longest time from send to listener since the last call, including undelivered messages. */
    synchronized long takeDeliveryPauseMillis() {
        long pause = Math.max(longestDeliveryMillis, deliveryWaitMillis());
        longestDeliveryMillis = 0;
        return pause;
    }

    /** Keeps lost messages from prolonging every later trial. They still count as undelivered. */
    synchronized void stopWaiting() {
        firstTimedSequence = nextSequence;
    }

    /** Forgets the messages so far, which a new consumer group may have skipped. */
    synchronized void forgetWarmUp() {
        undelivered.clear();
        orderViolations = 0;
    }

    synchronized int undelivered() {
        return undelivered.size();
    }

    synchronized int delivered() {
        return delivered;
    }

    synchronized int orderViolations() {
        return orderViolations;
    }
}
