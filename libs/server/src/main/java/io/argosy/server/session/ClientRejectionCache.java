package io.argosy.server.session;

import io.argosy.proto.v2.Status;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Remembers why a client's settings were rejected. Many RocketMQ clients hide that error from their application, but do
 * report a failed route lookup. So the server repeats the error at the client's next route lookup. It cannot check the
 * settings again there, because a lookup names no consumer group. Thread-safe.
 */
public final class ClientRejectionCache {

    /** The maximum number of clients whose rejection reason is remembered. The oldest entry is evicted first. */
    private static final int CLIENTS_MAX = 10_000;

    /**
     * The minimum time for which the reason for a client's rejection is remembered. A short time is enough, because a
     * client that is rejected during its startup retries immediately.
     */
    private static final Duration RETENTION = Duration.ofSeconds(10);

    /** Sends the reason for a client's rejection to the other servers that the client may contact next. */
    @FunctionalInterface
    public interface PeerNotifier {

        PeerNotifier NONE = (client, status, told) -> told.run();

        /**
         * Tells the other servers why the client was rejected.
         *
         * @param told runs on any thread once each of those servers has responded or failed to respond
         */
        void broadcast(String client, Status status, Runnable told);
    }

    private final PeerNotifier peerNotifier;
    private final DelayedActionScheduler scheduler;

    private record Reason(Status status, int expiryGeneration) {}

    private int expiryGeneration;
    private boolean expiryScheduled;

    private final Map<String, Reason> rejectionReasonsByClient = Collections.synchronizedMap(new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Reason> eldest) {
            return size() > CLIENTS_MAX;
        }
    });

    public ClientRejectionCache(PeerNotifier peerNotifier, DelayedActionScheduler scheduler) {
        this.peerNotifier = peerNotifier;
        this.scheduler = scheduler;
    }

    /**
     * Records why this server rejected a client, and sends the reason to the other servers.
     *
     * @param client the {@link ClientKey} of the rejected client
     * @param known runs once the other servers have been notified, after which the client may retry
     */
    void recordAndBroadcast(String client, Status status, Runnable known) {
        recordLocally(client, status);
        peerNotifier.broadcast(client, status, known);
    }

    /** Records why this or another server rejected a client, without notifying other servers. */
    public void recordLocally(String client, Status status) {
        synchronized (rejectionReasonsByClient) {
            if (!expiryScheduled) {
                expiryScheduled = true;
                scheduler.run(RETENTION, this::expireOldReasons);
            }
            rejectionReasonsByClient.put(client, new Reason(status, expiryGeneration));
        }
    }

    /**
     * Removes the rejection reasons that were recorded before the previous run of this timer. One timer serves all
     * entries, so each entry lives for one to two timer periods.
     */
    private void expireOldReasons() {
        synchronized (rejectionReasonsByClient) {
            rejectionReasonsByClient.values().removeIf(reason -> reason.expiryGeneration < expiryGeneration);
            expiryGeneration++;
            expiryScheduled = !rejectionReasonsByClient.isEmpty();
            if (expiryScheduled) {
                scheduler.run(RETENTION, this::expireOldReasons);
            }
        }
    }

    /** Forgets why a client was rejected, because the client has now been accepted. */
    void remove(String client) {
        rejectionReasonsByClient.remove(client);
    }

    Optional<Status> reasonOf(String client) {
        return Optional.ofNullable(rejectionReasonsByClient.get(client)).map(Reason::status);
    }
}
