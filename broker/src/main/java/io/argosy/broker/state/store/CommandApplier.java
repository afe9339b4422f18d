package io.argosy.broker.state.store;

import io.argosy.broker.state.command.Command;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.util.Set;

/**
 * A component of the state machine that applies certain kinds of command. It must be deterministic: it reads only the
 * log entry, the entry's timestamp and replicated state (R59). All methods run on the applier thread. An
 * implementation's constructor loads the persisted state, and every entry after {@link StateStore#appliedIndex()} is
 * then replayed through {@link #applyInMemory}.
 */
public interface CommandApplier {

    /** The result of a command whose proposer only needs to know that it was applied. */
    Object NO_RESULT = new Object();

    Set<Command.Kind> kinds();

    /** Reloads the in-memory state after a snapshot was restored. Never called while a batch is being applied. */
    void reload(StateStore store);

    /**
     * Applies one log entry to the in-memory state. Entries arrive in commit order. Afterwards, {@link #writeChanges} persists
     * the changes and {@link #publishChanges} shows them to readers.
     *
     * @param payload the entry's whole payload including its header, from position to limit; read-only
     * @param entryTimeMillis the leader's timestamp of the entry, clamped so that it never decreases
     * @return the result for the code that proposed the entry, which knows the result's type
     * @throws RuntimeException for bytes that no broker version could have proposed; this stops the replica
     */
    Object applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis);

    /**
     * Returns whether the entry that this applier has just applied must be written and made visible before the next
     * entry is applied, because appliers read its effects from the store.
     */
    default boolean endsBatch() {
        return false;
    }

    /** Adds the in-memory changes to the write batch, once {@link #applyInMemory} has run for all its entries. */
    void writeChanges(StateStore.Batch batch);

    /** Makes a batch's stored changes visible and wakes waiting readers, before proposers get their results. */
    default void publishChanges() {}
}
