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
    private final Map<Long, UnreadableException> readFailures = new LinkedHashMap<>();

    PendingMessageBodyReader(PendingMessageReader pendingReader) {
        this.pendingReader = pendingReader;
    }

    /** Fails without a disk read if an earlier read of the same log entry has failed. */
    Optional<PendingMessage> withBody(PendingMessage message) {
        UnreadableException before = readFailures.get(message.logIndex());
        if (before != null && message.isPayloadInLog()) {
            throw before;
        }
        try {
            return pendingReader.loadPayload(message);
        } catch (UnreadableException e) {
            readFailures.put(message.logIndex(), e);
            throw e;
        }
    }

    int unreadableEntryCount() {
        return readFailures.size();
    }

    /** Returns the text of the first read failure, for logging. */
    Optional<String> failure() {
        return readFailures.values().stream().findFirst().map(e -> String.valueOf(e.getMessage()));
    }
}
