package io.argosy.broker.state.group;

import static io.argosy.broker.state.group.ConsumerProgressStore.LEASE_BLOCK_OFFSETS;

import io.argosy.broker.state.group.ConsumerProgressStore.StoredQueue;
import io.argosy.broker.state.store.StateStore;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * A consumer group's progress in one queue. It also tracks which store rows hold that progress, and which of them
 * must be rewritten.
 */
final class AppliedQueue {

    /**
     * The maximum number of obsolete rows of the acknowledgement bitmap that are deleted one by one. Above it, a
     * RocksDB range deletion is used, which slows reads until the next compaction.
     */
    private static final int DELETED_ONE_BY_ONE_MAX = 64;

    final StoredQueue key;
    final QueueProgress progress;
    private final NavigableSet<Long> storedChunks = new TreeSet<>();
    private final NavigableSet<Long> storedBlocks = new TreeSet<>();
    private final Set<Long> dirtyChunks = new TreeSet<>();
    private final Set<Long> dirtyBlocks = new TreeSet<>();

    AppliedQueue(StoredQueue key, QueueProgress progress) {
        this.key = key;
        this.progress = progress;
        progress.leases().keySet().forEach(offset -> storedBlocks.add(blockOf(offset)));
        progress.acked().chunkNumbers().forEach(storedChunks::add);
    }

    void apply(ProgressChange change) {
        if (change instanceof ProgressChange.OffsetReset) {
            dirtyChunks.addAll(storedChunks);
            dirtyBlocks.addAll(storedBlocks);
        }
        change.applyTo(progress);
        if (change instanceof ProgressChange.Acked acked) {
            long end = acked.first() + acked.count();
            markDirty(acked.first(), end, AckedOffsets.CHUNK_OFFSETS, dirtyChunks);
            // Leases (records of in-flight messages) are stored in one row per block of offsets. An acknowledged
            // range may cover millions of offsets. So mark a block as changed only if it has a stored row.
            dirtyBlocks.addAll(storedBlocks.subSet(blockOf(acked.first()), true, blockOf(end), true));
        } else if (change instanceof ProgressChange.Leased leased) {
            markDirty(leased.first(), leased.first() + leased.count(), LEASE_BLOCK_OFFSETS, dirtyBlocks);
        }
    }

    private static void markDirty(long first, long end, int size, Set<Long> dirty) {
        for (long number = first / size; number * size < end; number++) {
            dirty.add(number);
        }
    }

    void persist(StateStore.Batch batch) {
        long base = progress.base();
        ConsumerProgressStore.putQueueHeader(batch, key, progress);
        long baseChunk = base / AckedOffsets.CHUNK_OFFSETS;
        NavigableSet<Long> passed = storedChunks.headSet(baseChunk, false);
        if (passed.size() > DELETED_ONE_BY_ONE_MAX) {
            // Many rows of the acknowledgement bitmap are obsolete, so delete them as a range. This happens when an
            // old message is finally acknowledged after millions of later ones.
            ConsumerProgressStore.deleteChunksBelow(batch, key, baseChunk);
            passed.clear();
        }
        // Rewrite or delete all stored acknowledgement and lease rows up to the lowest unacknowledged offset.
        // Include the rows that contain that offset, because it may have advanced into the middle of a row.
        dirtyChunks.addAll(storedChunks.headSet(baseChunk, true));
        dirtyBlocks.addAll(storedBlocks.headSet(base / LEASE_BLOCK_OFFSETS, true));
        for (long number : dirtyChunks) {
            Optional<long[]> words = progress.acked().chunk(number);
            if (words.isPresent()) {
                ConsumerProgressStore.putChunk(batch, key, number, words.get());
                storedChunks.add(number);
            } else if (storedChunks.remove(number)) {
                ConsumerProgressStore.deleteChunk(batch, key, number);
            }
        }
        for (long number : dirtyBlocks) {
            long first = number * LEASE_BLOCK_OFFSETS;
            var leases = progress.leases(first, first + LEASE_BLOCK_OFFSETS);
            if (!leases.isEmpty()) {
                ConsumerProgressStore.putLeases(batch, key, number, leases);
                storedBlocks.add(number);
            } else if (storedBlocks.remove(number)) {
                ConsumerProgressStore.deleteLeases(batch, key, number);
            }
        }
        dirtyChunks.clear();
        dirtyBlocks.clear();
    }

    private static long blockOf(long offset) {
        return offset / LEASE_BLOCK_OFFSETS;
    }
}
