package io.argosy.raft.core;

import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.RaftMessage.AppendResponse;
import io.argosy.raft.core.RaftOutput.OutboundMessage;
import java.util.ArrayList;
import java.util.List;

/**
 * The outgoing messages of one event loop iteration, in two lists: those that can be sent immediately, and those that
 * must wait for a disk write (D29).
 */
final class RaftOutbox {

    private ArrayList<OutboundMessage> immediateMessages = new ArrayList<>();
    private ArrayList<OutboundMessage> messagesAwaitingPersist = new ArrayList<>();

    void sendImmediately(ReplicaId to, RaftMessage message) {
        immediateMessages.add(new OutboundMessage(to, message));
    }

    /**
     * Queues a message that is sent only once all log entries, terms and votes recorded up to the end of this event
     * loop iteration are durable.
     */
    void sendWhenDurable(ReplicaId to, RaftMessage message) {
        if (message instanceof AppendResponse later && !messagesAwaitingPersist.isEmpty()) {
            OutboundMessage last = messagesAwaitingPersist.get(messagesAwaitingPersist.size() - 1);
            if (last.to().equals(to)
                    && last.message() instanceof AppendResponse earlier
                    && supersedes(later, earlier)) {
                messagesAwaitingPersist.remove(messagesAwaitingPersist.size() - 1);
            }
        }
        messagesAwaitingPersist.add(new OutboundMessage(to, message));
    }

    /**
     * Returns whether the later append response makes the earlier one redundant. Acknowledging an index also
     * acknowledges all lower indexes.
     */
    private static boolean supersedes(AppendResponse later, AppendResponse earlier) {
        return !later.rejected()
                && !earlier.rejected()
                && later.term() == earlier.term()
                && later.session() == earlier.session()
                && later.index() >= earlier.index();
    }

    /** Drops the messages that wait for a disk write. Called on a term change, which makes them obsolete. */
    void dropMessagesAwaitingPersist() {
        messagesAwaitingPersist.clear();
    }

    boolean hasImmediateMessages() {
        return !immediateMessages.isEmpty();
    }

    boolean hasMessagesAwaitingPersist() {
        return !messagesAwaitingPersist.isEmpty();
    }

    List<OutboundMessage> takeImmediateMessages() {
        if (immediateMessages.isEmpty()) {
            return List.of();
        }
        List<OutboundMessage> taken = immediateMessages;
        immediateMessages = new ArrayList<>(taken.size());
        return taken;
    }

    List<OutboundMessage> takeMessagesAwaitingPersist() {
        if (messagesAwaitingPersist.isEmpty()) {
            return List.of();
        }
        List<OutboundMessage> taken = messagesAwaitingPersist;
        messagesAwaitingPersist = new ArrayList<>(2);
        return taken;
    }
}
