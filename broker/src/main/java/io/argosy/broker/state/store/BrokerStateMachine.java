package io.argosy.broker.state.store;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.raft.Entry;
import io.argosy.raft.EntryType;
import io.argosy.raft.RoleChange;
import io.argosy.raft.StateMachine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the broker group replicates. Each kind of command has its {@link CommandApplier}; this class keeps the order:
 * all entries of a run are sequenced in memory, then one batch with the applied index goes to the store, then readers
 * see it (D9). Entry time is the leader's stamp, clamped to never go back, and is part of the state
 * ({@link Family#META} under {@code entry-time}).
 */
public final class BrokerStateMachine implements StateMachine {

    private static final Logger log = LoggerFactory.getLogger(BrokerStateMachine.class);

    private static final byte[] TIME_KEY = "entry-time".getBytes(StandardCharsets.US_ASCII);

    private final StateStore store;
    private final List<CommandApplier> appliers;
    private final Map<Command.Kind, CommandApplier> byKind = new EnumMap<>(Command.Kind.class);
    private final List<Consumer<RoleChange>> roleListeners = new CopyOnWriteArrayList<>();
    private final List<Consumer<List<Entry>>> runListeners = new CopyOnWriteArrayList<>();
    private volatile LongSupplier readFrom = () -> Long.MAX_VALUE;

    // Applier thread only.
    private long appliedIndex;
    private long storedTimeMillis;
    private final RunResults results = new RunResults();
    /** What the newest run changed, while the store has no room for it. */
    private Optional<StateStore.Batch> unwritten = Optional.empty();

    private volatile boolean full;
    private volatile long entryTimeMillis;
    private volatile long unflushedBytes;

    /**
     * @param appliers were built on the same store; asked in this order in each stage, so topics come before what
     *     depends on them
     */
    public BrokerStateMachine(StateStore store, List<CommandApplier> appliers) {
        this.store = store;
        this.appliers = List.copyOf(appliers);
        for (CommandApplier applier : appliers) {
            for (Command.Kind kind : applier.kinds()) {
                if (byKind.put(kind, applier) != null) {
                    throw new IllegalArgumentException("two appliers for " + kind);
                }
            }
        }
        loadPosition();
    }

    private void loadPosition() {
        appliedIndex = store.appliedIndex();
        storedTimeMillis = store.get(Family.META, TIME_KEY)
                .map(value -> ByteBuffer.wrap(value).getLong())
                .orElse(0L);
        entryTimeMillis = storedTimeMillis;
    }

    @Override
    public long snapshot(Path folder) throws IOException {
        return store.snapshot(folder);
    }

    @Override
    public void restore(Path folder) throws IOException {
        store.restore(folder);
        unwritten.ifPresent(StateStore.Batch::close);
        unwritten = Optional.empty();
        loadPosition();
        subtractFlushed(unflushedBytes);
        for (CommandApplier applier : appliers) {
            applier.reload(store);
        }
    }

    @Override
    public long durableBytes() {
        return store.durableBytes();
    }

    @Override
    public Optional<CheckedFile> checkFileAfter(String name) {
        return store.checkFileAfter(name);
    }

    /** Any thread. */
    @Override
    public long durableAppliedIndex() {
        return store.durableAppliedIndex();
    }

    /** Time of the newest applied entry, milliseconds since 1970; never goes back. Any thread. */
    public long entryTimeMillis() {
        return entryTimeMillis;
    }

    /** Bytes of log applied since the last {@link #flush}. Any thread. */
    public long unflushedBytes() {
        return unflushedBytes;
    }

    /**
     * Makes what is applied durable; takes as long as the disk takes. Not on the applier thread: applying goes on. On a
     * full disk nothing becomes durable, and {@link #hasRoom} says so until a later call succeeds.
     */
    public void flush() {
        long flushing = unflushedBytes;
        try {
            store.flush();
        } catch (NoRoomException e) {
            becameFull(e);
            return;
        }
        foundRoom();
        subtractFlushed(flushing);
    }

    @Override
    public boolean hasRoom() {
        return !full;
    }

    /** What waits in the oldest file of the log may be more than the room that a full log has left. */
    @Override
    public boolean makesRoom(ByteBuffer payload) {
        byte kind = payload.hasRemaining() ? payload.get(payload.position()) : 0;
        return kind == Command.Kind.KEEP.code() || kind == Command.Kind.TRIM_LOG.code();
    }

    private void becameFull(NoRoomException failure) {
        if (!full) {
            full = true;
            log.error(
                    "disk full: the state cannot be written, and this replica rejects new messages until space"
                            + " is available. Free space on the disk of the data directory reason={}",
                    failure.getMessage());
        }
    }

    private void foundRoom() {
        if (full) {
            full = false;
            log.warn("the disk has free space again; state writes have resumed");
        }
    }

    private synchronized void subtractFlushed(long bytes) {
        unflushedBytes -= bytes;
    }

    private synchronized void addUnflushed(long bytes) {
        unflushedBytes += bytes;
    }

    @Override
    public void apply(List<Entry> entries) {
        StateStore.Batch changes = unwritten.orElseGet(() -> changesOf(entries));
        unwritten = Optional.of(changes);
        try {
            store.write(changes, appliedIndex);
        } catch (NoRoomException e) {
            becameFull(e);
            throw e;
        }
        foundRoom();
        unwritten = Optional.empty();
        changes.close();
        addUnflushed(entries.stream().mapToLong(Entry::frameBytes).sum());
        for (CommandApplier applier : appliers) {
            applier.visible();
        }
        runListeners.forEach(listener -> listener.accept(entries));
    }

    /** Stages one and two of {@link CommandApplier}: done once for each run, however often the store must be asked. */
    private StateStore.Batch changesOf(List<Entry> entries) {
        results.begin(appliedIndex + 1);
        for (Entry entry : entries) {
            if (entry.index() != appliedIndex + 1) {
                throw new IllegalStateException(
                        "entry " + entry.index() + " does not follow applied index " + appliedIndex);
            }
            results.add(sequence(entry));
            appliedIndex = entry.index();
        }
        StateStore.Batch batch = store.newBatch();
        for (CommandApplier applier : appliers) {
            applier.index(batch);
        }
        if (entryTimeMillis != storedTimeMillis) {
            storedTimeMillis = entryTimeMillis;
            batch.put(
                    Family.META,
                    TIME_KEY,
                    ByteBuffer.allocate(8).putLong(storedTimeMillis).array());
        }
        return batch;
    }

    private Object sequence(Entry entry) {
        if (entry.type() != EntryType.COMMAND) {
            return CommandApplier.NO_RESULT;
        }
        try {
            ByteBuffer payload = entry.payload();
            Command.Kind kind = Command.kindOf(payload);
            CommandApplier applier = byKind.get(kind);
            if (applier == null) {
                throw new IllegalStateException("no applier for " + kind);
            }
            entryTimeMillis = Math.max(entryTimeMillis, Command.timestampMillisOf(payload));
            return applier.sequence(entry, payload, entryTimeMillis);
        } catch (StoreClosedException e) {
            throw e;
        } catch (RuntimeException e) {
            throw new IllegalStateException("cannot apply " + entry, e);
        }
    }

    /**
     * What the entry led to. Only for its proposer, which is told right after the run that holds it, on the same
     * thread.
     *
     * @param type what the {@link CommandApplier} returns for this kind of command
     */
    public <R> R result(long logIndex, Class<R> type) {
        return type.cast(results.of(logIndex));
    }

    /** Told of each run of entries once readers see it, on the applier thread. */
    public void onApplied(Consumer<List<Entry>> listener) {
        runListeners.add(listener);
    }

    /**
     * @param index of the first entry that is read from the log again, although it was applied; without this none is
     */
    public void readsFrom(LongSupplier index) {
        readFrom = index;
    }

    @Override
    public long neededFromIndex() {
        return readFrom.getAsLong();
    }

    /** Told of each role change, in a turn of the raft loop; must not wait for anything, only pass it on. */
    public void onRoleChange(Consumer<RoleChange> listener) {
        roleListeners.add(listener);
    }

    @Override
    public void roleChanged(RoleChange change) {
        roleListeners.forEach(listener -> listener.accept(change));
    }
}
