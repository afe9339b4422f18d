package io.argosy.broker.leader.timer;

import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.pending.PendingMessageReader;
import io.argosy.broker.state.pending.PendingMessageReader.UnreadableException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Reads message bodies from the log during one scan over delayed or uncommitted transactional messages. It remembers
 * unreadable log entries, so that each is tried once instead of once per message. Not thread-safe.
 */
final class PendingMessageBodyReader {

    private final PendingMessageReader pendingReader;
    private final Map<Long, UnreadableException> failed = new LinkedHashMap<>();

    PendingMessageBodyReader(PendingMessageReader pendingReader) {
        this.pendingReader = pendingReader;
    }

    /**
     * Returns the message with its body loaded. Fails without a disk read if an earlier read of the same log entry has
     * failed.
     */
    Optional<PendingMessage> withBody(PendingMessage message) {
        UnreadableException before = failed.get(message.logIndex());
        if (before != null && message.isInLog()) {
            throw before;
        }
        try {
            return pendingReader.withBytes(message);
        } catch (UnreadableException e) {
            failed.put(message.logIndex(), e);
            throw e;
        }
    }

    int failedEntries() {
        return failed.size();
    }

    /** Returns the text of the first read failure, for logging. */
    Optional<String> failure() {
        return failed.values().stream().findFirst().map(e -> String.valueOf(e.getMessage()));
    }
}
