package io.argosy.server.session;

import io.argosy.proto.v2.Status;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Remembers why a client's settings were rejected, so that any replica can return the reason in the response to the
 * client's next QueryRoute call. Many clients report only QueryRoute errors to their application. The reason cannot be
 * recomputed for that call, because the call names no consumer group. Thread-safe.
 */
public final class ClientRejectionCache {

    /** The maximum number of remembered clients. The oldest entry is evicted first. */
    private static final int MAX = 10_000;

    /** How long a reason is kept at least. A starting client retries immediately. */
    private static final Duration KEPT = Duration.ofSeconds(10);

    /** Shares a rejection with the other servers that the client may contact next. */
    @FunctionalInterface
    public interface PeerNotifier {

        PeerNotifier NONE = (client, why, told) -> told.run();

        /** @param told runs on any thread once the other servers have the rejection or have failed to respond */
        void share(String client, Status why, Runnable told);
    }

    private final PeerNotifier others;
    private final DelayedActionScheduler later;

    private record Reason(Status why, int round) {}

    private int round;
    private boolean timed;

    private final Map<String, Reason> reasons = Collections.synchronizedMap(new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Reason> eldest) {
            return size() > MAX;
        }
    });

    public ClientRejectionCache(PeerNotifier others, DelayedActionScheduler later) {
        this.others = others;
        this.later = later;
    }

    /**
     * Records a rejection by this server and shares it with the other servers.
     *
     * @param client the {@link ClientKey} of the rejected client
     * @param known runs once the other servers have been notified, after which the client may retry
     */
    void add(String client, Status why, Runnable known) {
        learn(client, why);
        others.share(client, why, known);
    }

    /** Records a rejection by this or another server. */
    public void learn(String client, Status why) {
        synchronized (reasons) {
            if (!timed) {
                timed = true;
                later.run(KEPT, this::nextRound);
            }
            reasons.put(client, new Reason(why, round));
        }
    }

    /** Expires old entries. A single timer serves all entries, so each lives for one to two periods. */
    private void nextRound() {
        synchronized (reasons) {
            reasons.values().removeIf(reason -> reason.round < round);
            round++;
            timed = !reasons.isEmpty();
            if (timed) {
                later.run(KEPT, this::nextRound);
            }
        }
    }

    /** Removes the entry of a client that has been accepted. */
    void forget(String client) {
        reasons.remove(client);
    }

    Optional<Status> why(String client) {
        return Optional.ofNullable(reasons.get(client)).map(Reason::why);
    }
}
