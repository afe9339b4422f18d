package io.argosy.client.sim;

import io.argosy.client.sim.StoredLog.StoredMessage;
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

    long renewableLeaseNanos = INVISIBLE_NANOS;

    Deliveries(StoredLog log, VirtualTime time) {
        this.log = log;
        this.time = time;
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
                hiddenUntilNanos.put(key, time.nanoTime() + (renewable ? renewableLeaseNanos : INVISIBLE_NANOS));
                taken.add(new Delivery(
                        queueId, queue.get(offset), key + "#" + attemptsByMessageKey.merge(key, 1, Integer::sum)));
            }
        }
        return taken;
    }

    void acknowledge(String handle) {
        ackedKeys.add(messageKeyOf(handle));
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
