package io.argosy.broker.leader.upgrade;

import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.topic.Topics;
import io.argosy.raft.Entry;
import io.argosy.raft.EntryType;
import io.argosy.raft.RaftNode.DamagedEntryException;
import io.argosy.raft.RaftNode.TrimmedException;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Tests whether the broker group held data before this process started, in which case a rollback to an older version
 * must remain possible. A newly created group does not count, even if clients wrote to it before the first feature
 * level check. Not thread-safe.
 */
public final class EarlierUse implements BooleanSupplier {

    private static final int LOOK_BYTES = 64 << 10;

    private final Topics topics;
    private final MessageLog log;
    private final long startedMillis;
    private Optional<Boolean> found = Optional.empty();

    /**
     * Creates the check.
     *
     * @param startedMillis the start time of this process
     */
    public EarlierUse(Topics topics, MessageLog log, long startedMillis) {
        this.topics = topics;
        this.log = log;
        this.startedMillis = startedMillis;
    }

    @Override
    public boolean getAsBoolean() {
        if (topics.all().isEmpty()) {
            return false;
        }
        if (found.isEmpty()) {
            found = Optional.of(beganBefore());
        }
        return found.get();
    }

    private boolean beganBefore() {
        try {
            for (Entry entry : log.readBlocking(1, LOOK_BYTES)) {
                if (entry.type() == EntryType.COMMAND) {
                    return Command.timestampMillisOf(entry.payload()) < startedMillis;
                }
            }
            return true;
        } catch (TrimmedException | DamagedEntryException e) {
            return true; // The first entries are trimmed or unreadable, so assume that the group is old.
        }
    }
}
