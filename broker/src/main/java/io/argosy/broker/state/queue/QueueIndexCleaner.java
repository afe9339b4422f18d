package io.argosy.broker.state.queue;

import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Incrementally deletes the queue index keys of messages that retention has removed, a few with each batch of applied
 * log entries. Deleting them all in one step would delay new messages, because a topic may have 65,536 queues. The last
 * key of each queue is kept, because it determines the queue's next offset. Applier thread only.
 */
final class QueueIndexCleaner {

    private static final int QUEUE_VISITS_PER_BATCH = 8;
    private static final int QUEUE_VISITS_PER_BATCH_MAX = 128;
    private static final int KEYS_PER_QUEUE_VISIT = 128;

    /** Batches grow and become fewer under load, so a large batch gets additional visits. */
    private static final int APPENDED_QUEUES_PER_EXTRA_VISIT = 32;
    /**
     * The maximum number of a queue's keys that are deleted one by one; more are deleted with one RocksDB range
     * deletion. Many single tombstones slow down scans. Range tombstones are costly too, because RocksDB re-sorts all
     * of them on the first read after each new one.
     */
    private static final int SINGLE_KEY_DELETES_MAX = 16;

    /** Beyond this many live keys, a RocksDB seek to the next queue is cheaper than stepping. */
    private static final int SKIPPED_KEYS_MAX = 8;

    /** The length of the key prefix that holds the topic id and queue id. */
    private static final int QUEUE_PREFIX_BYTES = 8;

    private static final byte[] FIRST_KEY = QueueIndex.key(0, 0, 0);
    private static final byte[] END_KEY = QueueIndex.key(Integer.MAX_VALUE, 0, 0);

    /** Tests whether retention has deleted all messages of a range in the queue index. */
    interface TrimPredicate {
        boolean test(int topicId, int queueId, ConsecutiveMessageRange range);
    }

    private final TrimPredicate isTrimmed;
    /** The queue index key at which the current cleanup pass continues; empty if no pass is in progress. */
    private Optional<byte[]> resumeKey = Optional.empty();
    /** Whether retention deleted more messages during the current pass. */
    private boolean anotherCleanupDue;

    QueueIndexCleaner(TrimPredicate isTrimmed) {
        this.isTrimmed = isTrimmed;
    }

    /** A pass in progress is finished rather than restarted, so that the last queues are not starved. */
    void scheduleCleanup() {
        anotherCleanupDue = resumeKey.isPresent();
        resumeKey = resumeKey.or(() -> Optional.of(FIRST_KEY));
    }

    /** Begins a pass over another store. Resuming within a queue would leave a gap, which hides the rows in history files. */
    void restart() {
        resumeKey = Optional.of(FIRST_KEY);
    }

    /**
     * Deletes the next few obsolete index keys, by adding the deletions to the write batch. Does nothing unless a
     * cleanup pass over all queues is in progress.
     *
     * @param store the store to scan, to which the write batch has not been written yet
     * @param appendedQueues the number of queues to which the batch has appended
     */
    void run(StateStore store, StateStore.Batch batch, int appendedQueues) {
        for (int visitsLeft = Math.min(
                        QUEUE_VISITS_PER_BATCH_MAX,
                        QUEUE_VISITS_PER_BATCH + appendedQueues / APPENDED_QUEUES_PER_EXTRA_VISIT);
                visitsLeft > 0 && resumeKey.isPresent(); ) {
            Scan scan = new Scan(visitsLeft);
            store.scan(Family.QUEUE_INDEX, resumeKey.get(), END_KEY, scan);
            scan.finishedVisits.forEach(visit -> visit.removeKeys(batch));
            scan.visit.removeKeys(batch);
            visitsLeft = scan.remainingQueueVisits;
            resumeKey = scan.visit.nextKey.or(() -> anotherCleanupDue ? Optional.of(FIRST_KEY) : Optional.empty());
            anotherCleanupDue &= scan.visit.nextKey.isPresent();
        }
    }

    /** One scan of the store that collects the obsolete index keys of several consecutive queues. */
    private final class Scan implements BiPredicate<byte[], byte[]> {

        private final List<QueueVisit> finishedVisits = new ArrayList<>();
        /** The number of further queues that this scan may examine after the current one. */
        private int remainingQueueVisits;

        private QueueVisit visit = new QueueVisit();
        private boolean queueVisitEnded;
        private int skippedKeys;

        Scan(int visits) {
            this.remainingQueueVisits = visits - 1;
        }

        @Override
        public boolean test(byte[] key, byte[] value) {
            while (queueVisitEnded || !visit.test(key, value)) {
                queueVisitEnded = true;
                if (remainingQueueVisits == 0) {
                    return false;
                }
                if (Arrays.compareUnsigned(key, visit.nextKey.orElseThrow()) < 0) {
                    return ++skippedKeys <= SKIPPED_KEYS_MAX;
                }
                finishedVisits.add(visit);
                visit = new QueueVisit();
                remainingQueueVisits--;
                queueVisitEnded = false;
                skippedKeys = 0;
            }
            return true;
        }
    }

    /**
     * Collects the index keys of deleted messages in one queue: the first queue that has keys at or after the scan
     * position.
     */
    private final class QueueVisit implements BiPredicate<byte[], byte[]> {

        /** Excludes the last key seen, because it may be the queue's last key, which must be kept. */
        private final List<byte[]> keysToDelete = new ArrayList<>();

        private byte @Nullable [] newestKey;
        private Optional<byte[]> nextKey = Optional.empty();

        @Override
        public boolean test(byte[] key, byte[] value) {
            ByteBuffer place = ByteBuffer.wrap(key);
            if (newestKey != null) {
                if (!Arrays.equals(newestKey, 0, QUEUE_PREFIX_BYTES, key, 0, QUEUE_PREFIX_BYTES)) {
                    nextKey = Optional.of(key);
                    return false;
                }
                keysToDelete.add(newestKey);
            }
            int topicId = place.getInt(0);
            int queueId = place.getInt(Integer.BYTES);
            if (!isTrimmed.test(topicId, queueId, QueueIndexRow.of(key, value).lastRangeBelow(Long.MAX_VALUE))) {
                newestKey = null;
                nextKey = Optional.of(QueueIndex.key(topicId, queueId + 1, 0));
                return false;
            }
            newestKey = key;
            nextKey = keysToDelete.size() < KEYS_PER_QUEUE_VISIT ? Optional.empty() : Optional.of(key);
            return nextKey.isEmpty();
        }

        void removeKeys(StateStore.Batch batch) {
            if (keysToDelete.size() <= SINGLE_KEY_DELETES_MAX) {
                keysToDelete.forEach(key -> batch.delete(Family.QUEUE_INDEX, key));
            } else {
                byte[] last = keysToDelete.get(keysToDelete.size() - 1);
                batch.deleteRange(Family.QUEUE_INDEX, keysToDelete.get(0), last);
                batch.delete(Family.QUEUE_INDEX, last);
            }
        }
    }
}
