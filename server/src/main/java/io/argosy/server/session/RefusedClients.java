package io.argosy.server.session;

import io.argosy.proto.v2.Status;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Clients that were refused as what they said they are, and why. Many tell their application only what the answer to
 * QueryRoute says, and that call names no consumer group. So the next one is answered with the reason, also by another
 * replica. Thread-safe.
 */
public final class RefusedClients {

    /** Of more the last ones are known. */
    private static final int MAX = 10_000;

    /** Clients that start try again at once. */
    private static final Duration KEPT = Duration.ofSeconds(10);

    /** The other servers that the client may ask next. */
    @FunctionalInterface
    public interface Others {

        Others NONE = (client, why, told) -> told.run();

        /** @param told runs once they know it, or do not answer; on any thread */
        void tell(String client, Status why, Runnable told);
    }

    private final Others others;
    private final Later later;

    private record Reason(Status why, int round) {}

    private int round;
    private boolean timed;

    private final Map<String, Reason> reasons = Collections.synchronizedMap(new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Reason> eldest) {
            return size() > MAX;
        }
    });

    public RefusedClients(Others others, Later later) {
        this.others = others;
        this.later = later;
    }

    /**
     * A client was refused here.
     *
     * @param client its {@link ClientKey}
     * @param known runs once it may ask again
     */
    void add(String client, Status why, Runnable known) {
        learn(client, why);
        others.tell(client, why, known);
    }

    /** A client was refused, here or elsewhere. */
    public void learn(String client, Status why) {
        synchronized (reasons) {
            if (!timed) {
                timed = true;
                later.run(KEPT, this::nextRound);
            }
            reasons.put(client, new Reason(why, round));
        }
    }

    /** One timer for all, however many strangers are refused: reasons are known for one round to two. */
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

    /** It was let in. */
    void forget(String client) {
        reasons.remove(client);
    }

    Optional<Status> why(String client) {
        return Optional.ofNullable(reasons.get(client)).map(Reason::why);
    }
}
