package io.argosy.broker.state.store;

import io.argosy.broker.state.command.Command;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.util.Set;

/**
 * Applies certain kinds of command within the state machine. An applier is deterministic: it reads only the entry, the
 * entry time and replicated state (R59). All methods run on the applier thread. The constructor loads the persisted
 * state, and every entry after {@link StateStore#appliedIndex()} is then replayed through {@link #sequence}.
 */
public interface CommandApplier {

    /** The result of a command whose proposer only needs to know that it was applied. */
    Object NO_RESULT = new Object();

    Set<Command.Kind> kinds();

    /**
     * Discards the in-memory state and reloads it, after the store was restored from a snapshot. Called between apply
     * batches.
     */
    void reload(StateStore store);

    /**
     * Step one: applies an entry to the in-memory state. Entries arrive in commit order.
     *
     * @param payload the entry's whole payload including its header, from position to limit; read-only
     * @param entryTimeMillis the leader's timestamp of the entry, clamped so that it never decreases
     * @return the result for the entry's proposer, which knows its type
     * @throws RuntimeException for bytes that no broker version could have proposed; this stops the replica
     */
    Object sequence(LogEntry entry, ByteBuffer payload, long entryTimeMillis);

    /**
     * Step two: adds the in-memory changes to the store batch. Called once per apply batch, after all of its entries
     * were sequenced.
     */
    void index(StateStore.Batch batch);

    /**
     * Step three: makes the changes visible and wakes waiting readers, once the batch is in the store. Proposers get
     * their results after this.
     */
    default void visible() {}
}
