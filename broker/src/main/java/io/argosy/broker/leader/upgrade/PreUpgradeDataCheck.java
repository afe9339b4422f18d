package io.argosy.broker.leader.upgrade;

import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.TrimmedException;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Tests whether the broker group held data before this process started. If so, a rollback to an older software version
 * must remain possible. The result is false for a newly created broker group, even if clients have already written to
 * it. Thread-safe.
 */
public final class PreUpgradeDataCheck implements BooleanSupplier {

    private static final int SCAN_BYTES = 64 << 10;

    private final TopicCatalog topics;
    private final MessageLog log;
    private final long startedMillis;
    private Optional<Boolean> cachedResult = Optional.empty();

    /**
     * Creates the check.
     *
     * @param startedMillis the start time of this process
     */
    public PreUpgradeDataCheck(TopicCatalog topics, MessageLog log, long startedMillis) {
        this.topics = topics;
        this.log = log;
        this.startedMillis = startedMillis;
    }

    @Override
    public synchronized boolean getAsBoolean() {
        if (topics.all().isEmpty()) {
            return false;
        }
        if (cachedResult.isEmpty()) {
            cachedResult = Optional.of(logPredatesBrokerStart());
        }
        return cachedResult.get();
    }

    private boolean logPredatesBrokerStart() {
        try {
            for (LogEntry entry : log.readBlocking(1, SCAN_BYTES)) {
                if (entry.type() == EntryType.COMMAND) {
                    return Command.timestampMillisOf(entry.payload()) < startedMillis;
                }
            }
            return true;
        } catch (TrimmedException | CorruptEntryException e) {
            // The first log entries are deleted or unreadable, so assume that the broker group had data before this
            // process started.
            return true;
        }
    }
}
