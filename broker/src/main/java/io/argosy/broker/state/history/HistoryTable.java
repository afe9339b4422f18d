package io.argosy.broker.state.history;

import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Command.Kind;
import io.argosy.broker.state.history.HistoryFile.State;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.store.StoreWriteBuffer;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/** Applies the commands for history files, and finds their extents. The applier thread writes; any thread may read. */
public final class HistoryTable implements CommandApplier {

    /** An extent and the file that holds it. */
    public record Located(HistoryFile file, HistoryExtent extent) {}

    private final StateStore store;
    private final LongSupplier trimIndex;
    private final IntPredicate topicExists;
    private final StartOffsets startOffsets;
    private final StoreWriteBuffer writes = new StoreWriteBuffer(Family.HISTORY);
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private Consumer<CompactionProgress> compactionListener = progress -> {};
    private volatile HistoryManifest visible;
    private volatile long storageLimitBytes;

    /** The applier thread's view, which includes the command that is not written yet. */
    private HistoryManifest applied;

    public HistoryTable(StateStore store, LongSupplier trimIndex, IntPredicate topicExists, StartOffsets startOffsets) {
        this.store = store;
        this.trimIndex = trimIndex;
        this.topicExists = topicExists;
        this.startOffsets = startOffsets;
        applied = load(store);
        visible = applied;
    }

    private HistoryManifest load(StateStore store) {
        storageLimitBytes = store.get(KeyRange.STORAGE_LIMIT)
                .map(value -> ByteBuffer.wrap(value).getLong())
                .orElse(0L);
        HistoryFileSet[] files = {HistoryFileSet.EMPTY};
        store.scan(KeyRange.HISTORY_FILES, (key, value) -> {
            files[0] = files[0].with(HistoryFile.decode(ByteBuffer.wrap(value)));
            return true;
        });
        Map<Integer, CompactionProgress> compactions = new HashMap<>();
        store.scan(KeyRange.COMPACTION_PROGRESS, (key, value) -> {
            CompactionProgress progress = CompactionProgress.readFrom(ByteBuffer.wrap(value));
            compactions.put(progress.topicId(), progress);
            return true;
        });
        ByteBuffer row = ByteBuffer.wrap(store.get(KeyRange.HISTORY_MANIFEST).orElseGet(() -> new byte[16]));
        Offloading offloading = store.get(KeyRange.OFFLOADING)
                .map(value -> Offloading.readFrom(ByteBuffer.wrap(value)))
                .orElse(Offloading.OFF);
        return new HistoryManifest(row.getLong(), row.getLong(), files[0], Map.copyOf(compactions), offloading);
    }

    /** Sets the listener that gets a topic's previous progress while the end of a pass is applied. */
    public void onPassFinished(Consumer<CompactionProgress> listener) {
        compactionListener = listener;
    }

    /** Does not block. */
    public HistoryManifest manifest() {
        return visible;
    }

    /** Returns the limit for the log and the history files; 0 until a leader has set it. Does not block. */
    public long storageLimitBytes() {
        return storageLimitBytes;
    }

    /** Registers an action that runs on the applier thread after the manifest has changed. It must not block. */
    public void onChange(Runnable listener) {
        listeners.add(listener);
    }

    /** Returns a file's extents, sorted by queue and offset within each topic; none if the file was dropped. */
    public List<HistoryExtent> extentsOf(long fileId) {
        return store.get(Family.HISTORY, key(KeyRange.HISTORY_COMMANDS, fileId))
                .map(command -> AddHistoryFile.decode(ByteBuffer.wrap(command)).extents())
                .orElse(List.of());
    }

    /** Returns the live extent that holds the offset, or else the queue's next one. */
    public Optional<Located> extentAtOrAfter(int topicId, int queueId, long offset) {
        return findFirst(topicId, queueId, offset, store::scan);
    }

    /** Returns the live extent that holds the offset, if its file is offloaded. */
    public Optional<HistoryExtent> offloadedExtentAt(int topicId, int queueId, long offset) {
        if (!visible.fileSet().hasOffloaded(topicId)) {
            return Optional.empty();
        }
        return extentAtOrAfter(topicId, queueId, offset)
                .filter(located -> located.file.isOffloaded() && located.extent.firstOffset() <= offset)
                .map(Located::extent);
    }

    /** Returns the queue's last live extent whose file is offloaded. */
    public Optional<HistoryExtent> lastOffloadedExtent(int topicId, int queueId) {
        HistoryManifest manifest = visible;
        List<HistoryExtent> found = new ArrayList<>(1);
        if (manifest.fileSet().hasOffloaded(topicId)) {
            store.scanBackwards(
                    Family.HISTORY,
                    extentKey(topicId, queueId, 0, 0),
                    extentKey(topicId, queueId + 1, 0, 0),
                    liveExtents(manifest, located -> !located.file.isOffloaded() || !found.add(located.extent)));
        }
        return found.stream().findFirst();
    }

    /** Returns at most so many of the files that a reader of the queue needs after the extent's file, in order. */
    List<HistoryFile> filesAfter(Located current, int count) {
        HistoryExtent extent = current.extent;
        List<HistoryFile> found = new ArrayList<>(count);
        store.scan(
                Family.HISTORY,
                extentKey(extent.topicId(), extent.queueId(), extent.endOffset() + 1, 0),
                extentKey(extent.topicId(), extent.queueId() + 1, 0, 0),
                liveExtents(visible, next -> {
                    HistoryFile previous = found.isEmpty() ? current.file : found.getLast();
                    if (next.file.id() != previous.id()) {
                        found.add(next.file);
                    }
                    return found.size() < count;
                }));
        return found;
    }

    /** Returns the live extent that holds the offset, and the queue's later ones. */
    public List<Located> extentsFrom(int topicId, int queueId, long offset) {
        List<Located> found = new ArrayList<>();
        store.scan(
                Family.HISTORY,
                extentKey(topicId, queueId, offset + 1, 0),
                extentKey(topicId, queueId + 1, 0, 0),
                liveExtents(visible, found::add));
        return found;
    }

    /** Returns the space that the queue's messages from the offset on take in history files. */
    public long fileBytesFrom(int topicId, int queueId, long offset) {
        return extentsFrom(topicId, queueId, offset).stream()
                .mapToLong(located -> located.extent().fileBytesFrom(offset))
                .sum();
    }

    /** Returns the queue's last live extent. */
    public Optional<HistoryExtent> lastExtent(int topicId, int queueId) {
        return findFirst(topicId, queueId, 0, store::scanBackwards).map(Located::extent);
    }

    /**
     * Returns the position in a queue after which the files hold at least so many bytes; -1 if they hold fewer. The positions of an extent
     * include its gaps, so deleting a number of them frees at most that many bytes.
     */
    public long positionKeeping(int topicId, int queueId, long bytes) {
        long[] position = {-1};
        long[] left = {bytes};
        store.scanBackwards(
                Family.HISTORY,
                extentKey(topicId, queueId, 0, 0),
                extentKey(topicId, queueId + 1, 0, 0),
                liveExtents(visible, located -> {
                    HistoryExtent extent = located.extent;
                    left[0] -= extent.fileBytes();
                    if (left[0] <= 0) {
                        position[0] = extent.queueBytesBefore() + Math.min(-left[0], extent.logBytes()) - 1;
                    }
                    return left[0] > 0;
                }));
        return position[0];
    }

    /** Returns the offset after the queue's last moved message; 0 if no file holds one. */
    public long endOffset(int topicId, int queueId) {
        return lastExtent(topicId, queueId).map(HistoryExtent::endOffset).orElse(0L);
    }

    private interface Scan {
        void run(Family family, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor);
    }

    @SuppressWarnings("ReferenceEquality") // Every change creates a new manifest.
    private Optional<Located> findFirst(int topicId, int queueId, long offset, Scan scan) {
        // A commit and a drop between the two reads could hide both the old and the new extent.
        for (HistoryManifest manifest = visible; !manifest.files().isEmpty(); manifest = visible) {
            List<Located> found = new ArrayList<>(1);
            scan.run(
                    Family.HISTORY,
                    extentKey(topicId, queueId, Math.min(offset, Long.MAX_VALUE - 1) + 1, 0),
                    extentKey(topicId, queueId + 1, 0, 0),
                    liveExtents(manifest, located -> !found.add(located)));
            if (manifest == visible) {
                return found.stream().findFirst();
            }
        }
        return Optional.empty();
    }

    /** Visits a queue's extents that are live in the manifest, in offset order, until the visitor returns false. */
    void visitExtents(HistoryManifest manifest, int topicId, int queueId, Predicate<Located> visitor) {
        store.scan(
                Family.HISTORY,
                extentKey(topicId, queueId, 0, 0),
                extentKey(topicId, queueId + 1, 0, 0),
                liveExtents(manifest, visitor));
    }

    private static BiPredicate<byte[], byte[]> liveExtents(HistoryManifest manifest, Predicate<Located> visitor) {
        return (key, value) -> {
            HistoryFile file = manifest.files().get(ByteBuffer.wrap(key).getLong(key.length - Long.BYTES));
            return file == null
                    || !file.hasLiveExtents()
                    || visitor.test(new Located(file, HistoryExtent.readFrom(ByteBuffer.wrap(value))));
        };
    }

    @Override
    public Set<Kind> kinds() {
        return Set.of(Kind.ADD_FILE, Kind.COMMIT_FILES, Kind.DROP_FILE, Kind.STORAGE_LIMIT, Kind.OFFLOADING);
    }

    @Override
    public Object applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        Kind kind = Command.kindOf(payload);
        if (kind == Kind.STORAGE_LIMIT) {
            storageLimitBytes = SetStorageLimit.decode(payload).limitBytes();
            writes.put(
                    KeyRange.STORAGE_LIMIT.start(),
                    ByteBuffer.allocate(8).putLong(storageLimitBytes).array());
            return NO_RESULT;
        }
        if (kind == Kind.OFFLOADING) {
            setOffloading(SetOffloading.decode(payload).offloading());
            return NO_RESULT;
        }
        if (kind == Kind.ADD_FILE) {
            return add(entry.index(), AddHistoryFile.decode(payload));
        }
        return kind == Kind.COMMIT_FILES
                ? commit(entry.index(), CommitHistoryFiles.decode(payload))
                : drop(entry.index(), DropHistoryFile.decode(payload));
    }

    private void setOffloading(Offloading offloading) {
        writes.put(
                KeyRange.OFFLOADING.start(),
                offloading
                        .writeTo(ByteBuffer.allocate(Offloading.ENCODED_BYTES))
                        .array());
        applied = new HistoryManifest(
                applied.movedIndex(), applied.lastCommandIndex(), applied.fileSet(), applied.compactions(), offloading);
    }

    private HistoryFileName add(long index, AddHistoryFile command) {
        writes.put(key(KeyRange.HISTORY_COMMANDS, index), command.encode().array());
        for (HistoryExtent extent : command.extents()) {
            writes.put(
                    extentKey(extent, index),
                    extent.writeTo(ByteBuffer.allocate(HistoryExtent.ENCODED_BYTES))
                            .array());
        }
        HistoryFile file = HistoryFile.staged(index, command);
        update(index, applied.movedIndex(), put(applied.fileSet(), file));
        return file.name();
    }

    private boolean commit(long index, CommitHistoryFiles command) {
        List<HistoryFile> staged = applied.filesIn(State.STAGED, command.stagedIds());
        List<HistoryFile> retired = applied.filesIn(State.LIVE, command.retiredIds());
        boolean isCurrent = applied.accepts(command, trimIndex.getAsLong());
        if (isCurrent) {
            HistoryFileSet files = applied.fileSet();
            for (HistoryFile file : staged) {
                files = put(files, file.with(State.LIVE, index));
            }
            for (HistoryFile file : retired) {
                files = put(files, file.with(State.RETIRED, file.commitIndex()));
            }
            update(index, command.movedIndex(), files);
            command.compaction()
                    .filter(progress -> topicExists.test(progress.topicId()))
                    .ifPresent(progress -> {
                        writes.put(
                                key(KeyRange.COMPACTION_PROGRESS, progress.topicId()),
                                progress.writeTo(ByteBuffer.allocate(CompactionProgress.ENCODED_BYTES))
                                        .array());
                        CompactionProgress before = applied.compactionOf(progress.topicId());
                        if (before.cleanIndex() != progress.cleanIndex()) {
                            compactionListener.accept(before);
                        }
                        updateCompactions(all -> all.put(progress.topicId(), progress));
                    });
        }
        return isCurrent;
    }

    public void onTopicDeleted(int topicId) {
        if (applied.compactions().containsKey(topicId)) {
            writes.delete(key(KeyRange.COMPACTION_PROGRESS, topicId));
            updateCompactions(all -> all.remove(topicId));
        }
    }

    private void updateCompactions(Consumer<Map<Integer, CompactionProgress>> change) {
        Map<Integer, CompactionProgress> all = new HashMap<>(applied.compactions());
        change.accept(all);
        applied = new HistoryManifest(
                applied.movedIndex(),
                applied.lastCommandIndex(),
                applied.fileSet(),
                Map.copyOf(all),
                applied.offloading());
    }

    private boolean drop(long index, DropHistoryFile command) {
        HistoryFile file = applied.files().get(command.fileId());
        if (file == null) {
            return false;
        }
        if (command.lost() && file.hasLiveExtents()) {
            update(index, applied.movedIndex(), put(applied.fileSet(), file.with(State.LOST, file.commitIndex())));
            return true;
        }
        List<HistoryExtent> extents = extentsOf(file.id());
        if (file.hasLiveExtents() && extents.stream().anyMatch(this::isRetained)) {
            return false;
        }
        extents.forEach(extent -> writes.delete(extentKey(extent, file.id())));
        writes.delete(key(KeyRange.HISTORY_COMMANDS, file.id()));
        writes.delete(key(KeyRange.HISTORY_FILES, file.id()));
        update(index, applied.movedIndex(), applied.fileSet().without(file.id()));
        return true;
    }

    private boolean isRetained(HistoryExtent extent) {
        return topicExists.test(extent.topicId())
                && extent.endOffset() > startOffsets.get(extent.topicId(), extent.queueId());
    }

    /** Returns at least the extent's end if all its messages are deleted. */
    long firstRetainedOffsetOf(HistoryExtent extent) {
        return Math.max(extent.firstOffset(), startOffsets.get(extent.topicId(), extent.queueId()));
    }

    private HistoryFileSet put(HistoryFileSet files, HistoryFile file) {
        writes.put(key(KeyRange.HISTORY_FILES, file.id()), file.encode());
        return files.with(file);
    }

    private void update(long index, long movedIndex, HistoryFileSet files) {
        applied = new HistoryManifest(movedIndex, index, files, applied.compactions(), applied.offloading());
        writes.put(
                KeyRange.HISTORY_MANIFEST.start(),
                ByteBuffer.allocate(16).putLong(movedIndex).putLong(index).array());
    }

    /** Later commands read the manifest as readers see it, and the extents from the store. */
    @Override
    public boolean endsBatch() {
        return !writes.isEmpty();
    }

    @Override
    public void writeChanges(StateStore.Batch batch) {
        writes.drainTo(batch);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // Comparing the files would take too long for every batch.
    public void publishChanges() {
        if (visible != applied) {
            visible = applied;
            listeners.forEach(Runnable::run);
        }
    }

    @Override
    public void reload(StateStore source) {
        writes.clear();
        applied = load(source);
        publishChanges();
    }

    private static byte[] key(KeyRange range, long id) {
        return range.newKey(8).putLong(id).array();
    }

    private static byte[] extentKey(HistoryExtent extent, long fileId) {
        return extentKey(extent.topicId(), extent.queueId(), extent.endOffset(), fileId);
    }

    private static byte[] extentKey(int topicId, int queueId, long endOffset, long fileId) {
        return KeyRange.HISTORY_EXTENTS
                .newKey(24)
                .putInt(topicId)
                .putInt(queueId)
                .putLong(endOffset)
                .putLong(fileId)
                .array();
    }
}
