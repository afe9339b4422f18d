package io.argosy.raft.core;

import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.Effects.Outbound;
import io.argosy.raft.core.Message.AppendResponse;
import java.util.ArrayList;
import java.util.List;

/**
 * The outgoing messages of one event loop iteration, in two lists: those that can be sent immediately, and those that
 * must wait for a disk write (D29).
 */
final class Outbox {

    private ArrayList<Outbound> now = new ArrayList<>();
    private ArrayList<Outbound> afterDurable = new ArrayList<>();

    void now(ReplicaId to, Message message) {
        now.add(new Outbound(to, message));
    }

    /** Queues a message that is sent once all changes up to and including this iteration are durable. */
    void afterDurable(ReplicaId to, Message message) {
        if (message instanceof AppendResponse later && !afterDurable.isEmpty()) {
            Outbound last = afterDurable.get(afterDurable.size() - 1);
            if (last.to().equals(to) && last.message() instanceof AppendResponse earlier && covers(later, earlier)) {
                afterDurable.remove(afterDurable.size() - 1);
            }
        }
        afterDurable.add(new Outbound(to, message));
    }

    /**
     * Returns whether the later response makes the earlier one redundant. A match implies a match of all lower indexes.
     */
    private static boolean covers(AppendResponse later, AppendResponse earlier) {
        return !later.rejected()
                && !earlier.rejected()
                && later.term() == earlier.term()
                && later.session() == earlier.session()
                && later.index() >= earlier.index();
    }

    /** Drops the messages that wait for a disk write. Called on a term change, which makes them obsolete. */
    void dropAfterDurable() {
        afterDurable.clear();
    }

    boolean hasNow() {
        return !now.isEmpty();
    }

    boolean hasAfterDurable() {
        return !afterDurable.isEmpty();
    }

    List<Outbound> takeNow() {
        if (now.isEmpty()) {
            return List.of();
        }
        List<Outbound> taken = now;
        now = new ArrayList<>(taken.size());
        return taken;
    }

    List<Outbound> takeAfterDurable() {
        if (afterDurable.isEmpty()) {
            return List.of();
        }
        List<Outbound> taken = afterDurable;
        afterDurable = new ArrayList<>(2);
        return taken;
    }
}
