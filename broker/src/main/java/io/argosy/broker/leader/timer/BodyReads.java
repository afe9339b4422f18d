package io.argosy.broker.leader.timer;

import io.argosy.broker.state.pending.WaitingBodies;
import io.argosy.broker.state.pending.WaitingBodies.UnreadableException;
import io.argosy.broker.state.pending.WaitingMessage;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** The reads of one pass over waiting messages: an entry that fails is tried once, not for each message. One thread. */
final class BodyReads {

    private final WaitingBodies bodies;
    private final Map<Long, UnreadableException> failed = new LinkedHashMap<>();

    BodyReads(WaitingBodies bodies) {
        this.bodies = bodies;
    }

    /** As {@link WaitingBodies#whole}. */
    Optional<WaitingMessage> whole(WaitingMessage message) {
        UnreadableException before = failed.get(message.logIndex());
        if (before != null && message.isInLog()) {
            throw before;
        }
        try {
            return bodies.whole(message);
        } catch (UnreadableException e) {
            failed.put(message.logIndex(), e);
            throw e;
        }
    }

    int failedEntries() {
        return failed.size();
    }

    /** The first one, for the log. */
    Optional<String> failure() {
        return failed.values().stream().findFirst().map(e -> String.valueOf(e.getMessage()));
    }
}
