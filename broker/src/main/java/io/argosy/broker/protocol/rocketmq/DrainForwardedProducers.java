package io.argosy.broker.protocol.rocketmq;

import io.argosy.proto.v1.PassedProducer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Records the producers that still send here while this broker group is being drained for removal. Their sends are
 * forwarded to another broker group. Some clients never update their routes, and will fail after the removal. Only the
 * most recent producers are kept. Thread-safe.
 */
public final class DrainForwardedProducers {

    private static final int PRODUCERS_MAX = 100;
    private static final long WINDOW_MILLIS = Duration.ofMinutes(5).toMillis();

    private final InstantSource clock;

    /** The time of each producer's last forwarded send, by client ID, oldest first. */
    private final Map<String, Long> lastSendMillis = new LinkedHashMap<>();

    DrainForwardedProducers(InstantSource clock) {
        this.clock = clock;
    }

    synchronized void onForwarded(String clientId) {
        lastSendMillis.remove(clientId);
        lastSendMillis.put(clientId, clock.millis());
        if (lastSendMillis.size() > PRODUCERS_MAX) {
            lastSendMillis.remove(lastSendMillis.keySet().iterator().next());
        }
    }

    /** Returns the producers that have sent within the last five minutes and not before the given time. */
    public synchronized List<PassedProducer> producersSince(long millis) {
        long nowMillis = clock.millis();
        return lastSendMillis.entrySet().stream()
                .filter(last -> last.getValue() >= Math.max(millis, nowMillis - WINDOW_MILLIS))
                .map(last -> PassedProducer.newBuilder()
                        .setClientId(last.getKey())
                        .setAgeMillis(Math.max(0, nowMillis - last.getValue()))
                        .build())
                .toList();
    }
}
