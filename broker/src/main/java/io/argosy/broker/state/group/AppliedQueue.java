package io.argosy.broker.state.group;

import static io.argosy.broker.state.group.ConsumerProgressStore.OFFSETS_PER_LEASE_BLOCK;

import io.argosy.broker.state.group.ConsumerProgressStore.StoredQueue;
import io.argosy.broker.state.store.StateStore;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group's progress in one queue. It also tracks which store rows hold that progress, and which of them
 * must be rewritten.
 */
final class AppliedQueue {

    /** More obsolete bitmap rows than this get a range deletion, which slows reads until the next compaction. */
    private static final int SINGLE_KEY_DELETES_MAX = 64;

    final StoredQueue key;
    final QueueProgress progress;
    private final NavigableSet<Long> storedAckChunks = new TreeSet<>();
    private final NavigableSet<Long> storedLeaseBlocks = new TreeSet<>();
    private final Set<Long> dirtyAckChunks = new TreeSet<>();
    private final Set<Long> dirtyLeaseBlocks = new TreeSet<>();
    private long storedBaseOffset = -1;

    /** Whether the position comes from a commit with its own row. Clients choose its size, so it stays on disk. */
    private boolean hasCommitRow;

    private boolean commitRowStored;

    /** The contents of that row. A commit with metadata is kept only until it can be read from the store. */
    private @Nullable CommittedOffset cachedCommit;

    AppliedQueue(StoredQueue key, QueueProgress progress, boolean hasCommitRow) {
        this.hasCommitRow = hasCommitRow;
        this.commitRowStored = hasCommitRow;
        this.key = key;
        this.progress = progress;
        progress.leaseRanges()
                .forEach(range -> addRows(range.first(), range.end(), OFFSETS_PER_LEASE_BLOCK, storedLeaseBlocks));
        progress.acked().bitmapChunkNumbers().forEach(storedAckChunks::add);
    }

    void apply(ProgressChange change) {
        if (!(change instanceof ProgressChange.Advanced)) {
            cachedCommit = change instanceof CommittedOffset commit && commit.needsOwnRow() ? commit : null;
            hasCommitRow = cachedCommit != null;
        }
        if (change instanceof ProgressChange.OffsetReset || change instanceof CommittedOffset) {
            dirtyAckChunks.addAll(storedAckChunks);
            dirtyLeaseBlocks.addAll(storedLeaseBlocks);
        }
        change.applyTo(progress);
        if (change instanceof ProgressChange.Acked acked) {
            long end = acked.firstOffset() + acked.count();
            addRows(acked.firstOffset(), end, AckedOffsets.OFFSETS_PER_CHUNK, dirtyAckChunks);
            // Leases (records of in-flight messages) are stored in one row per block of offsets. An acknowledged
            // range may cover millions of offsets. So mark a block as changed only if it has a stored row.
            dirtyLeaseBlocks.addAll(
                    storedLeaseBlocks.subSet(leaseBlockOf(acked.firstOffset()), true, leaseBlockOf(end), true));
        } else if (change instanceof ProgressChange.Leased leased) {
            addRows(
                    leased.firstOffset(),
                    leased.firstOffset() + leased.count(),
                    OFFSETS_PER_LEASE_BLOCK,
                    dirtyLeaseBlocks);
        }
    }

    Optional<CommittedOffset> committedOffset(StateStore store) {
        return Optional.ofNullable(cachedCommit)
                .or(() -> hasCommitRow ? ConsumerProgressStore.loadCommit(store, key) : Optional.empty())
                .or(() -> progress.resumeOffset().stream()
                        .mapToObj(offset -> new CommittedOffset(offset, ""))
                        .findAny());
    }

    /** Call this when the store has the batch that was passed to {@link #persist}. */
    void onWritten() {
        if (cachedCommit != null && !cachedCommit.metadata().isEmpty()) {
            cachedCommit = null;
        }
    }

    private static void addRows(long first, long end, int size, Set<Long> rows) {
        for (long number = first / size; number * size < end; number++) {
            rows.add(number);
        }
    }

    void persist(StateStore.Batch batch) {
        long base = progress.baseOffset();
        ConsumerProgressStore.putQueueHeader(batch, key, progress);
        if (cachedCommit != null) {
            ConsumerProgressStore.putCommit(batch, key, cachedCommit);
        } else if (commitRowStored && !hasCommitRow) {
            ConsumerProgressStore.deleteCommit(batch, key);
        }
        commitRowStored = hasCommitRow;
        long baseChunk = base / AckedOffsets.OFFSETS_PER_CHUNK;
        NavigableSet<Long> passed = storedAckChunks.headSet(baseChunk, false);
        if (passed.size() > SINGLE_KEY_DELETES_MAX) {
            // Many rows of the acknowledgement bitmap are obsolete, so delete them as a range. This happens when an
            // old message is finally acknowledged after millions of later ones.
            ConsumerProgressStore.deleteAckChunksBelow(batch, key, baseChunk);
            passed.clear();
        }
        // Rewrite or delete all stored acknowledgement and lease rows up to the lowest unacknowledged offset.
        // Include the rows that contain that offset, because it may have advanced into the middle of a row.
        if (base != storedBaseOffset) {
            storedBaseOffset = base;
            dirtyAckChunks.addAll(storedAckChunks.headSet(baseChunk, true));
            dirtyLeaseBlocks.addAll(storedLeaseBlocks.headSet(leaseBlockOf(base), true));
        }
        for (long number : dirtyAckChunks) {
            Optional<long[]> words = progress.acked().bitmapChunk(number);
            if (words.isPresent()) {
                ConsumerProgressStore.putAckChunk(batch, key, number, words.get());
                storedAckChunks.add(number);
            } else if (storedAckChunks.remove(number)) {
                ConsumerProgressStore.deleteAckChunk(batch, key, number);
            }
        }
        for (long number : dirtyLeaseBlocks) {
            long first = number * OFFSETS_PER_LEASE_BLOCK;
            var leases = progress.leaseRanges(first, first + OFFSETS_PER_LEASE_BLOCK);
            if (!leases.isEmpty()) {
                ConsumerProgressStore.putLeases(batch, key, number, leases);
                storedLeaseBlocks.add(number);
            } else if (storedLeaseBlocks.remove(number)) {
                ConsumerProgressStore.deleteLeases(batch, key, number);
            }
        }
        dirtyAckChunks.clear();
        dirtyLeaseBlocks.clear();
    }

    private static long leaseBlockOf(long offset) {
        return offset / OFFSETS_PER_LEASE_BLOCK;
    }
}
