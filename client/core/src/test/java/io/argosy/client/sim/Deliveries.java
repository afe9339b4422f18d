package io.argosy.client.sim;

import io.argosy.client.sim.StoredLog.StoredMessage;
import io.argosy.proto.v2.Code;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Which consumer has which message: what is not acknowledged in time is delivered again. */
final class Deliveries {

    /** Shorter than brokers allow, so that a short run sees messages come again. */
    private static final long INVISIBLE_NANOS = Duration.ofSeconds(5).toNanos();

    record Delivery(int queueId, StoredMessage message, String receiptHandle) {}

    private final StoredLog log;
    private final VirtualTime time;
    /** When messages are visible again, by group, topic, queue and offset. */
    private final Map<String, Long> hiddenUntilNanos = new HashMap<>();

    private final Map<String, Integer> firstUnackedOffsets = new HashMap<>();
    private final Set<String> ackedKeys = new HashSet<>();

    /** The number of deliveries of each message. A handle is valid only for the latest one. */
    private final Map<String, Integer> attemptsByMessageKey = new HashMap<>();

    private final Map<String, List<Delivery>> deliveriesByAttemptId = new HashMap<>();
    private boolean redeliversOnlyToRetries;

    long renewableLeaseNanos = INVISIBLE_NANOS;

    Deliveries(StoredLog log, VirtualTime time) {
        this.log = log;
        this.time = time;
    }

    /** Leases no longer expire. A receive that repeats an attempt ID gets the messages of that attempt again. */
    void redeliverOnlyToRetries() {
        redeliversOnlyToRetries = true;
    }

    /** Returns the modifiable list of the messages that a receive attempt has leased. */
    List<Delivery> ofAttempt(String attemptId) {
        return redeliversOnlyToRetries
                ? deliveriesByAttemptId.computeIfAbsent(attemptId, id -> new ArrayList<>())
                : new ArrayList<>();
    }

    List<Delivery> leaseMessages(String consumers, String topic, int queueId, int countMax, boolean renewable) {
        List<StoredMessage> queue = log.queueMessages(topic, queueId);
        String prefix = consumers + "/" + topic + "/" + queueId + "/";
        int first = firstUnackedOffsets.getOrDefault(prefix, 0);
        while (first < queue.size() && ackedKeys.contains(prefix + first)) {
            first++;
        }
        firstUnackedOffsets.put(prefix, first);
        List<Delivery> taken = new ArrayList<>();
        for (int offset = first; offset < queue.size() && taken.size() < countMax; offset++) {
            String key = prefix + offset;
            if (!ackedKeys.contains(key) && hiddenUntilNanos.getOrDefault(key, 0L) <= time.nanoTime()) {
                long leaseNanos = renewable ? renewableLeaseNanos : INVISIBLE_NANOS;
                hiddenUntilNanos.put(key, redeliversOnlyToRetries ? Long.MAX_VALUE : time.nanoTime() + leaseNanos);
                taken.add(new Delivery(
                        queueId, queue.get(offset), key + "#" + attemptsByMessageKey.merge(key, 1, Integer::sum)));
            }
        }
        return taken;
    }

    Code acknowledge(String handle) {
        if (!handle.contains("#")) {
            return Code.INVALID_RECEIPT_HANDLE;
        }
        ackedKeys.add(messageKeyOf(handle));
        return Code.OK;
    }

    /** Returns false if the lease has ended. */
    boolean renewLease(String handle) {
        String key = messageKeyOf(handle);
        boolean valid = !ackedKeys.contains(key) && handle.equals(key + "#" + attemptsByMessageKey.get(key));
        if (valid) {
            hiddenUntilNanos.put(key, time.nanoTime() + renewableLeaseNanos);
        }
        return valid;
    }

    private static String messageKeyOf(String handle) {
        return handle.substring(0, handle.lastIndexOf('#'));
    }
}
