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
 * Whether the group was used before this process began: then an older program may still be wanted for what it has. A
 * group that was just made has no such past, even if clients were quicker than its first look at the feature level. One
 * thread.
 */
public final class EarlierUse implements BooleanSupplier {

    private static final int LOOK_BYTES = 64 << 10;

    private final Topics topics;
    private final MessageLog log;
    private final long startedMillis;
    private Optional<Boolean> found = Optional.empty();

    /** @param startedMillis when this process began */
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
            return true; // It is older than its log, or its age is unknown.
        }
    }
}
