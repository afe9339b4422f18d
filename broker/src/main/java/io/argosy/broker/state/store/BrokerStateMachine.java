package io.argosy.broker.state.store;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RoleChange;
import io.argosy.raft.SharedFiles;
import io.argosy.raft.StateMachine;
import io.argosy.raft.StateMachine.CheckedFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Raft state machine of a broker group. It dispatches each command to the {@link CommandApplier} for that kind of
 * command. A batch of log entries is applied in three steps: apply all entries in memory, write the changes and the
 * applied index to the store atomically, and make the changes visible to readers (D9).
 *
 * <p>The state machine's only clock is the leader's timestamp in each entry, clamped so that it never decreases. This
 * <i>entry time</i> is persisted in {@link Family#META} under {@code entry-time}.
 */
public final class BrokerStateMachine implements StateMachine {

    private static final Logger log = LoggerFactory.getLogger(BrokerStateMachine.class);

    /** The commands that only the disk limits (docs/adr/0114). None of them stores a new message. */
    private static final Set<Byte> SPACE_FREEING_CODES = Stream.of(
                    Command.Kind.TRIM_LOG,
                    Command.Kind.KEEP,
                    Command.Kind.SAVE,
                    Command.Kind.RELEASE_SAVED,
                    Command.Kind.DELETE_BEFORE,
                    Command.Kind.ADD_FILE,
                    Command.Kind.COMMIT_FILES,
                    Command.Kind.DROP_FILE,
                    Command.Kind.STORAGE_LIMIT,
                    Command.Kind.OFFLOADING,
                    // A deletion can wait for the backup, and for the end of a transaction.
                    Command.Kind.BACKUP_PROGRESS,
                    Command.Kind.CONFIGURE_BACKUP,
                    Command.Kind.PRODUCER_TRANSACTION,
                    Command.Kind.BRANCH,
                    // An operator's deletions and shorter retention periods, and their audit events.
                    Command.Kind.DELETE_TOPIC,
                    Command.Kind.DELETED_TOPIC,
                    Command.Kind.DELETE_GROUP,
                    Command.Kind.DELETED_GROUP,
                    Command.Kind.FORGET_TOPIC,
                    Command.Kind.WITHDRAW,
                    Command.Kind.CONFIGURE,
                    Command.Kind.NOTE_CHANGE,
                    // An importing topic deletes nothing until it is opened or abandoned.
                    Command.Kind.IMPORT)
            .map(Command.Kind::code)
            .collect(Collectors.toUnmodifiableSet());

    private final StateStore store;
    private final SharedFiles sharedFiles;
    private final List<CommandApplier> appliers;
    private final Map<Command.Kind, CommandApplier> appliersByKind = new EnumMap<>(Command.Kind.class);
    private final List<Consumer<RoleChange>> roleListeners = new CopyOnWriteArrayList<>();
    private final List<Consumer<List<LogEntry>>> applyListeners = new CopyOnWriteArrayList<>();
    private volatile LongSupplier oldestNeededIndex = () -> Long.MAX_VALUE;

    // Only the applier thread uses the following fields.
    private long appliedIndex;
    private long persistedEntryTimeMillis;
    /** How many of the entries that were passed to {@link #apply} are applied in memory. */
    private int appliedInMemoryCount;

    private boolean applyBatchEnded;
    private final ApplyBatchResults results = new ApplyBatchResults();
    /** The unwritten changes of the latest batch. Kept for a retry if the disk is full. */
    private Optional<StateStore.Batch> pendingBatch = Optional.empty();

    private volatile boolean diskFull;
    private volatile long entryTimeMillis;
    private volatile long unflushedBytes;

    /**
     * Creates the state machine and loads its applied index from the store.
     *
     * @param appliers the components that apply commands, all built on the same store. They are always called in list
     *     order, so the topic table must precede those that depend on it
     */
    public BrokerStateMachine(StateStore store, List<CommandApplier> appliers, SharedFiles sharedFiles) {
        this.sharedFiles = sharedFiles;
        this.store = store;
        this.appliers = List.copyOf(appliers);
        for (CommandApplier applier : appliers) {
            for (Command.Kind kind : applier.kinds()) {
                if (appliersByKind.put(kind, applier) != null) {
                    throw new IllegalArgumentException("two appliers for " + kind);
                }
            }
        }
        loadAppliedPosition();
    }

    private void loadAppliedPosition() {
        appliedIndex = store.appliedIndex();
        persistedEntryTimeMillis = store.get(KeyRange.ENTRY_TIME)
                .map(value -> ByteBuffer.wrap(value).getLong())
                .orElse(0L);
        entryTimeMillis = persistedEntryTimeMillis;
    }

    @Override
    public long snapshot(Path directory) throws IOException {
        return store.snapshot(directory);
    }

    @Override
    public void restore(Path directory) throws IOException {
        store.restore(directory);
        pendingBatch.ifPresent(StateStore.Batch::close);
        pendingBatch = Optional.empty();
        loadAppliedPosition();
        subtractFlushedBytes(unflushedBytes);
        for (CommandApplier applier : appliers) {
            applier.reload(store);
        }
    }

    @Override
    public long sizeOnDiskBytes() {
        return store.durableBytes() + sharedFiles.sizeBytes();
    }

    @Override
    public Optional<CheckedFile> verifyNextStateFile(String name) {
        return store.verifyNextFileChecksums(name).or(() -> sharedFiles.verifyNextFile(name));
    }

    @Override
    public SharedFiles sharedFiles() {
        return sharedFiles;
    }

    /** Returns the applied index of the state that would survive a crash. Any thread may call it. */
    @Override
    public long durableAppliedIndex() {
        return store.durableAppliedIndex();
    }

    /** Returns the latest applied entry's time in epoch milliseconds, which never decreases. Thread-safe. */
    public long entryTimeMillis() {
        return entryTimeMillis;
    }

    /** Returns the number of log bytes applied since the last {@link #flush}. Any thread may call it. */
    public long unflushedBytes() {
        return unflushedBytes;
    }

    /**
     * Makes the applied state durable. It blocks on disk I/O, so the applier thread must not call it. If the disk is
     * full, nothing becomes durable, and {@link #hasFreeDiskSpace} returns false until a later call succeeds.
     */
    public void flush() {
        long flushing = unflushedBytes;
        try {
            store.flush();
        } catch (NoSpaceException e) {
            onDiskFull(e);
            return;
        }
        onSpaceRecovered();
        subtractFlushedBytes(flushing);
    }

    @Override
    public boolean hasFreeDiskSpace() {
        return !diskFull;
    }

    /**
     * Returns whether the command helps to free space, and so must be accepted even when the log is full. That includes a
     * topic's copied settings, without which retention would delete by outdated ones.
     */
    @Override
    public boolean isCommandRequiredForLogTrim(ByteBuffer payload) {
        return payload.hasRemaining() && SPACE_FREEING_CODES.contains(payload.get(payload.position()));
    }

    private void onDiskFull(NoSpaceException failure) {
        if (!diskFull) {
            diskFull = true;
            log.error(
                    "disk full: the state cannot be written, and this replica rejects new messages until space"
                            + " is available. Free space on the disk of the data directory reason={}",
                    failure.getMessage());
        }
    }

    private void onSpaceRecovered() {
        if (diskFull) {
            diskFull = false;
            log.warn("the disk has free space again; state writes have resumed");
        }
    }

    private synchronized void subtractFlushedBytes(long bytes) {
        unflushedBytes -= bytes;
    }

    private synchronized void addUnflushedBytes(long bytes) {
        unflushedBytes += bytes;
    }

    @Override
    public void apply(List<LogEntry> entries) {
        if (pendingBatch.isEmpty()) {
            results.startBatch(appliedIndex + 1);
            appliedInMemoryCount = 0;
        }
        do {
            write(pendingBatch.orElseGet(() -> applyInMemory(entries)));
        } while (appliedInMemoryCount < entries.size());
        addUnflushedBytes(entries.stream().mapToLong(LogEntry::frameBytes).sum());
        applyListeners.forEach(listener -> listener.accept(entries));
    }

    private void write(StateStore.Batch changes) {
        pendingBatch = Optional.of(changes);
        try {
            store.write(changes, appliedIndex);
        } catch (NoSpaceException e) {
            onDiskFull(e);
            throw e;
        }
        onSpaceRecovered();
        pendingBatch = Optional.empty();
        changes.close();
        for (CommandApplier applier : appliers) {
            applier.publishChanges();
        }
    }

    /**
     * Applies the remaining entries in memory, up to one that {@linkplain CommandApplier#endsBatch ends the batch}, and
     * collects the resulting store changes. This runs once per entry, even if the store write is retried.
     */
    private StateStore.Batch applyInMemory(List<LogEntry> entries) {
        applyBatchEnded = false;
        while (appliedInMemoryCount < entries.size() && !applyBatchEnded) {
            LogEntry entry = entries.get(appliedInMemoryCount++);
            if (entry.index() != appliedIndex + 1) {
                throw new IllegalStateException(
                        "entry " + entry.index() + " does not follow applied index " + appliedIndex);
            }
            results.add(applyEntry(entry));
            appliedIndex = entry.index();
        }
        StateStore.Batch batch = store.newBatch();
        for (CommandApplier applier : appliers) {
            applier.writeChanges(batch);
        }
        if (entryTimeMillis != persistedEntryTimeMillis) {
            persistedEntryTimeMillis = entryTimeMillis;
            batch.put(
                    KeyRange.ENTRY_TIME,
                    ByteBuffer.allocate(8).putLong(persistedEntryTimeMillis).array());
        }
        return batch;
    }

    private Object applyEntry(LogEntry entry) {
        if (entry.type() != EntryType.COMMAND) {
            return CommandApplier.NO_RESULT;
        }
        try {
            ByteBuffer payload = entry.payload();
            Command.Kind kind = Command.kindOf(payload);
            CommandApplier applier = appliersByKind.get(kind);
            if (applier == null) {
                throw new IllegalStateException("no applier for " + kind);
            }
            entryTimeMillis = Math.max(entryTimeMillis, Command.timestampMillisOf(payload));
            Object result = applier.applyInMemory(entry, payload, entryTimeMillis);
            applyBatchEnded = applier.endsBatch();
            return result;
        } catch (StoreClosedException e) {
            throw e;
        } catch (RuntimeException e) {
            throw new IllegalStateException("cannot apply " + entry, e);
        }
    }

    /**
     * Returns the result of a log entry in the batch that was just applied. Only the entry's proposer may call this, on
     * the applier thread and before the next batch is applied.
     *
     * @param type the type that the {@link CommandApplier} returns for this kind of command
     */
    public <R> R result(long logIndex, Class<R> type) {
        return type.cast(results.resultAt(logIndex));
    }

    /** Registers a listener that gets each applied batch on the applier thread, once its effects are visible. */
    public void onApplied(Consumer<List<LogEntry>> listener) {
        applyListeners.add(listener);
    }

    /**
     * Reports the entry time to the listener now, and after each applied batch. The listener runs before those of
     * {@link #onApplied}, and therefore before a new leader begins to serve.
     */
    public void reportEntryTimeTo(LongConsumer listener) {
        listener.accept(entryTimeMillis);
        applyListeners.add(0, entries -> listener.accept(entryTimeMillis));
    }

    /**
     * Sets the function that returns the index of the oldest applied log entry that is still needed for reading.
     * {@link #firstNeededIndex} reports that index to Raft. By default, no applied entry is needed.
     */
    public void setOldestNeededIndex(LongSupplier index) {
        oldestNeededIndex = index;
    }

    @Override
    public long firstNeededIndex() {
        return oldestNeededIndex.getAsLong();
    }

    /** Registers a listener for Raft role changes. It runs on the Raft loop and must not block. */
    public void onRoleChange(Consumer<RoleChange> listener) {
        roleListeners.add(listener);
    }

    @Override
    public void onRoleChanged(RoleChange change) {
        roleListeners.forEach(listener -> listener.accept(change));
    }
}
