package io.argosy.broker.state.queue;

import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.message.SystemPropertyReader;
import io.argosy.broker.state.queue.PublishApplier.MessageLocation;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Remembers the message IDs that named producers have chosen, each for the deduplication window that its topic had when
 * the message was stored. The IDs are kept only in the state store, so they take no heap. No ID is forgotten early:
 * when a topic would hold more IDs than remain free, its new messages are rejected. Applier thread only.
 *
 * <p>The rows are in {@link Family#RECENT_IDS}, big endian, with sizes in bytes. A hash is the start of the SHA-256 of
 * producer, topic id and message ID.
 *
 * <pre>
 * key                                    value
 * 0x80, hash (16)                        end of the window (8), queue id (4), offset (8)
 * 0x81, end of the window (8), index (8) topic id (4), hash of each new ID of that log entry (16)
 * 0x82, topic id or -1 for all (4)       number of hashes in the rows 0x81 (4)
 * </pre>
 */
@SuppressWarnings("ByteBufferBackingArray") // Safe, because every key wraps a whole array.
final class ChosenIdTable {

    /** The capacity for all topics, of which one topic can use half. Changing it needs a new feature level. */
    static final int IDS_MAX = 10_000_000;

    private static final int ALL_TOPICS = -1;
    private static final int HASH_BYTES = 16;
    /** Each log entry deletes this many more expired IDs than it has messages, so that deletions catch up. */
    private static final int EXTRA_DELETIONS = 256;

    private final StateStore store;
    private final int idsMax;
    private final MessageDigest digest = ClientHash.newDigest();
    /** The changes that the store lacks, by key; empty for a deletion. */
    private Map<ByteBuffer, Optional<byte[]>> changes = new LinkedHashMap<>();
    /** No entry row is below this key. Starting there saves scanning over tombstones. */
    private byte[] firstEntryKey = entryKey(0, 0);

    ChosenIdTable(StateStore store, int idsMax) {
        this.store = store;
        this.idsMax = idsMax;
    }

    /**
     * Finds the duplicates in a batch, and remembers its other IDs. The changes of the previous call must be in the store.
     *
     * @param first the location of the first new message. Delayed messages have {@link PublishApplier#PENDING_QUEUE_ID}
     *     as their queue, and their ticket as their offset
     * @param duplicates receives whether each message is a duplicate
     */
    PublishOutcome deduplicate(
            PublishBatch batch,
            MessageLocation first,
            long logIndex,
            long nowMillis,
            Duration window,
            boolean[] duplicates) {
        deleteExpired(nowMillis, batch.count() + EXTRA_DELETIONS);
        Map<ByteBuffer, MessageLocation> added = new LinkedHashMap<>();
        List<MessageLocation> locations = new ArrayList<>(batch.count());
        BitSet dropped = new BitSet();
        int position = batch.messagesPosition();
        for (int i = 0; i < batch.count(); i++) {
            ByteBuffer key = idKey(batch, position, batch.messageLength(i));
            position += batch.messageLength(i);
            MessageLocation location = find(key, nowMillis).orElse(added.get(key));
            duplicates[i] = location != null;
            dropped.set(i, duplicates[i]);
            if (location == null) {
                // A duplicate leaves a gap in the tickets, but none in the offsets.
                location =
                        new MessageLocation(first.queueId(), first.offset() + (first.isPending() ? i : added.size()));
                added.put(key, location);
            }
            locations.add(location);
        }
        if (!added.isEmpty()) {
            if (count(batch.topicId()) + added.size() > idsMax - count(ALL_TOPICS) - added.size()) {
                return new PublishOutcome.TooManyIds();
            }
            remember(batch.topicId(), added, logIndex, nowMillis + window.toMillis());
        }
        return new PublishOutcome.Located(locations, dropped);
    }

    private Optional<MessageLocation> find(ByteBuffer key, long nowMillis) {
        return get(key).filter(row -> row.getLong(0) > nowMillis)
                .map(row -> new MessageLocation(row.getInt(8), row.getLong(12)));
    }

    private void remember(int topicId, Map<ByteBuffer, MessageLocation> ids, long logIndex, long untilMillis) {
        ByteBuffer entryRow = ByteBuffer.allocate(4 + HASH_BYTES * ids.size()).putInt(topicId);
        ids.forEach((key, location) -> {
            ByteBuffer row = ByteBuffer.allocate(20).putLong(untilMillis);
            row.putInt(location.queueId()).putLong(location.offset());
            changes.put(key, Optional.of(row.array()));
            entryRow.put(key.array(), 1, HASH_BYTES);
        });
        changes.put(ByteBuffer.wrap(entryKey(untilMillis, logIndex)), Optional.of(entryRow.array()));
        addToCounts(topicId, ids.size());
    }

    /** Deletes the expired IDs of whole log entries, oldest first, until the given number is reached. */
    private void deleteExpired(long nowMillis, int wanted) {
        List<byte[]> rows = new ArrayList<>();
        int[] left = {wanted};
        store.scan(Family.RECENT_IDS, firstEntryKey, entryKey(nowMillis + 1, 0), (key, row) -> {
            firstEntryKey = key;
            changes.put(ByteBuffer.wrap(key), Optional.empty());
            rows.add(row);
            left[0] -= row.length / HASH_BYTES;
            return left[0] > 0;
        });
        for (byte[] row : rows) {
            for (int position = 4; position < row.length; position += HASH_BYTES) {
                ByteBuffer key = idKey(row, position);
                // The ID may have been stored again since it expired.
                if (find(key, nowMillis).isEmpty()) {
                    changes.put(key, Optional.empty());
                }
            }
            addToCounts(ByteBuffer.wrap(row).getInt(), -(row.length / HASH_BYTES));
        }
    }

    private int count(int topicId) {
        return get(countKey(topicId)).map(ByteBuffer::getInt).orElse(0);
    }

    private void addToCounts(int topicId, int difference) {
        for (int id : new int[] {topicId, ALL_TOPICS}) {
            int count = count(id) + difference;
            byte[] row = ByteBuffer.allocate(4).putInt(count).array();
            changes.put(countKey(id), count == 0 ? Optional.empty() : Optional.of(row));
        }
    }

    private Optional<ByteBuffer> get(ByteBuffer key) {
        return (changes.containsKey(key) ? changes.get(key) : store.get(Family.RECENT_IDS, key.array()))
                .map(ByteBuffer::wrap);
    }

    boolean hasChanges() {
        return !changes.isEmpty();
    }

    void writeTo(StateStore.Batch batch) {
        changes.forEach((key, row) -> row.ifPresentOrElse(
                value -> batch.put(Family.RECENT_IDS, key.array(), value),
                () -> batch.delete(Family.RECENT_IDS, key.array())));
        // Clearing the map would keep its table, whose size every later clear() pays for.
        changes = hasChanges() ? new LinkedHashMap<>() : changes;
    }

    private ByteBuffer idKey(PublishBatch batch, int messagePosition, int messageLength) {
        ByteBuffer bytes = batch.encode();
        long id = SystemPropertyReader.packedMessageIdRangeOf(bytes, messagePosition, messageLength);
        int idLength = (int) id;
        ByteBuffer text = ByteBuffer.allocate(20 + idLength)
                .putLong(batch.clientHashHighBits())
                .putLong(batch.clientHashLowBits())
                .putInt(batch.topicId())
                .put(bytes.slice((int) (id >> 32), idLength));
        return idKey(digest.digest(text.array()), 0);
    }

    private static ByteBuffer idKey(byte[] hashes, int position) {
        return KeyRange.CHOSEN_IDS
                .newKey(HASH_BYTES)
                .put(hashes, position, HASH_BYTES)
                .flip();
    }

    private static byte[] entryKey(long untilMillis, long logIndex) {
        return KeyRange.CHOSEN_ID_ENTRIES
                .newKey(16)
                .putLong(untilMillis)
                .putLong(logIndex)
                .array();
    }

    private static ByteBuffer countKey(int topicId) {
        return KeyRange.CHOSEN_ID_COUNTS.newKey(4).putInt(topicId).flip();
    }
}
