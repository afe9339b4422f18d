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
 * Removes the keys of trimmed messages, a few with each run of the applier: a trim may concern 65,536 queues of a
 * topic, and messages wait for the run. The last key of a queue stays, because it says where the queue goes on. Applier
 * thread only.
 */
final class IndexSweep {

    private static final int LOOKS_PER_RUN = 8;
    private static final int KEYS_PER_LOOK = 128;
    /**
     * Up to this many keys are removed one by one, more as a range. Readers have to skip single deletions, and after
     * each new range RocksDB sorts all ranges again for the first reader.
     */
    private static final int SINGLE_KEYS_MAX = 16;

    /** A scan steps over up to this many live keys to reach the next queue, which is cheaper than starting a new scan. */
    private static final int SKIPPED_KEYS_MAX = 8;

    /** The first bytes of a key: topic and queue. */
    private static final int QUEUE_BYTES = 8;

    private static final byte[] FIRST = QueueIndex.key(0, 0, 0);
    private static final byte[] BEHIND_ALL = QueueIndex.key(Integer.MAX_VALUE, 0, 0);

    /** Tells runs whose messages are gone. */
    interface Trimmed {
        boolean test(int topicId, MessageRun run);
    }

    private final Trimmed trimmed;
    /** Where the next look begins; empty while there is nothing to do. */
    private Optional<byte[]> position = Optional.empty();
    /** Queues that were passed have more to remove by now. */
    private boolean again;

    IndexSweep(Trimmed trimmed) {
        this.trimmed = trimmed;
    }

    /** More may be trimmed now. A round under way ends first: else the last queues might never have their turn. */
    void begin() {
        again = position.isPresent();
        position = position.or(() -> Optional.of(FIRST));
    }

    /** @param store as it was before the batch */
    void run(StateStore store, StateStore.Batch batch) {
        for (int looksLeft = LOOKS_PER_RUN; looksLeft > 0 && position.isPresent(); ) {
            Scan scan = new Scan(looksLeft);
            store.scan(Family.QUEUE_INDEX, position.get(), BEHIND_ALL, scan);
            scan.earlier.forEach(look -> look.removeKeys(batch));
            scan.look.removeKeys(batch);
            looksLeft = scan.looksLeft;
            position = scan.look.next.or(() -> again ? Optional.of(FIRST) : Optional.empty());
            again &= scan.look.next.isPresent();
        }
    }

    /** Runs consecutive looks in one scan of the store. */
    private final class Scan implements BiPredicate<byte[], byte[]> {

        private final List<Look> earlier = new ArrayList<>();
        /** Not counting the current one. */
        private int looksLeft;

        private Look look = new Look();
        private boolean lookEnded;
        private int skipped;

        Scan(int looks) {
            this.looksLeft = looks - 1;
        }

        @Override
        public boolean test(byte[] key, byte[] value) {
            while (lookEnded || !look.test(key, value)) {
                lookEnded = true;
                if (looksLeft == 0) {
                    return false;
                }
                if (Arrays.compareUnsigned(key, look.next.orElseThrow()) < 0) {
                    return ++skipped <= SKIPPED_KEYS_MAX;
                }
                earlier.add(look);
                look = new Look();
                looksLeft--;
                lookEnded = false;
                skipped = 0;
            }
            return true;
        }
    }

    /** Looks at the keys of one queue: the first queue that has keys at or after a position. */
    private final class Look implements BiPredicate<byte[], byte[]> {

        /** Keys of trimmed messages, but for the newest one that was seen. */
        private final List<byte[]> gone = new ArrayList<>();

        private byte @Nullable [] newest;
        private Optional<byte[]> next = Optional.empty();

        @Override
        public boolean test(byte[] key, byte[] value) {
            ByteBuffer place = ByteBuffer.wrap(key);
            if (newest != null) {
                if (!Arrays.equals(newest, 0, QUEUE_BYTES, key, 0, QUEUE_BYTES)) {
                    next = Optional.of(key);
                    return false;
                }
                gone.add(newest);
            }
            int topicId = place.getInt(0);
            if (!trimmed.test(topicId, IndexRow.of(key, value).lastBelow(Long.MAX_VALUE))) {
                newest = null;
                next = Optional.of(QueueIndex.key(topicId, place.getInt(Integer.BYTES) + 1, 0));
                return false;
            }
            newest = key;
            next = gone.size() < KEYS_PER_LOOK ? Optional.empty() : Optional.of(key);
            return next.isEmpty();
        }

        void removeKeys(StateStore.Batch batch) {
            if (gone.size() <= SINGLE_KEYS_MAX) {
                gone.forEach(key -> batch.delete(Family.QUEUE_INDEX, key));
            } else {
                byte[] last = gone.get(gone.size() - 1);
                batch.deleteRange(Family.QUEUE_INDEX, gone.get(0), last);
                batch.delete(Family.QUEUE_INDEX, last);
            }
        }
    }
}
