package io.argosy.broker.leader.history;

import io.argosy.broker.state.command.PublishBatch;
import io.argosy.wire.batch.BytesHash;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;

/**
 * Maps the keys of a topic's queues to their newest offsets, in bounded memory. A key is known by 110 bits of its SHA-256 hash. Its
 * <i>position</i> is its queue ID followed by a part of that hash. The map covers one interval of positions, which it halves
 * whenever it is full, so that a pass can take any number of keys in several rounds. Not thread-safe.
 */
final class KeyOffsetMap {

    /** Holds about a million keys. */
    private static final int BYTES_MAX = 32 << 20;

    private static final int SLOTS_MIN = 16;

    private static final int HASH_BITS = 46;

    /** The hash of a key in one queue. */
    record Key(long position, long check) {}

    private final MessageDigest digest = PublishBatch.ClientHash.newDigest();

    /** For each slot: the position, the check, and the offset plus one, or 0 if the slot is empty. */
    private final long[] slots;

    private final int slotCount;
    private final long endPosition;
    private int size;
    private long from;
    private long to;

    KeyOffsetMap(int queueCount, long keysMax, long bytesMax) {
        slotCount = (int) Math.max(SLOTS_MIN, Math.min(Math.min(bytesMax, BYTES_MAX) / (3 * Long.BYTES), 2 * keysMax));
        slots = new long[3 * slotCount];
        endPosition = (long) queueCount << HASH_BITS;
        to = endPosition;
    }

    Key keyOf(int queueId, ByteBuffer key) {
        digest.update(key);
        ByteBuffer hash = ByteBuffer.wrap(digest.digest());
        return new Key((long) queueId << HASH_BITS | hash.getLong() >>> (Long.SIZE - HASH_BITS), hash.getLong());
    }

    boolean covers(Key key) {
        return key.position >= from && key.position < to;
    }

    boolean coversPartOf(int queueId) {
        return queueId >= from >>> HASH_BITS && queueId <= (to - 1) >>> HASH_BITS;
    }

    /** Empties the map and covers the next interval. Returns false if there is none. */
    boolean startNextRound() {
        long width = to - from;
        from = to;
        to = Math.min(endPosition, to + (size < slotCount / 4 ? 2 * width : width));
        Arrays.fill(slots, 0);
        size = 0;
        return from < to;
    }

    /** Returns the newest offset of a key; -1 if it is unknown. */
    long get(Key key) {
        return slots[find(key) + 2] - 1;
    }

    /** Records an offset that is above the key's earlier ones, unless the map does not cover the key. */
    void put(Key key, long offset) {
        insert(key, offset);
        while (size > slotCount / 4 * 3 && to - from > 1) {
            to = from + (to - from) / 2;
            removeUncoveredKeys();
        }
    }

    private void insert(Key key, long offset) {
        if (covers(key)) {
            int at = find(key);
            size += slots[at + 2] == 0 ? 1 : 0;
            slots[at] = key.position;
            slots[at + 1] = key.check;
            slots[at + 2] = offset + 1;
        }
    }

    /** Inserts each key again. It begins at an empty slot, so that no key is moved before the keys that it has passed. */
    private void removeUncoveredKeys() {
        int at = 0;
        while (slots[at + 2] != 0) {
            at += 3;
        }
        for (int i = 0; i < slotCount; i++, at = (at + 3) % slots.length) {
            long offset = slots[at + 2] - 1;
            if (offset >= 0) {
                slots[at + 2] = 0;
                size--;
                insert(new Key(slots[at], slots[at + 1]), offset);
            }
        }
    }

    /** A key that many queues share has the same check in each, so the position takes part in choosing the slot. */
    private int find(Key key) {
        int at = 3 * Math.floorMod(BytesHash.mix(key.position ^ key.check), slotCount);
        while (slots[at + 2] != 0 && (slots[at] != key.position || slots[at + 1] != key.check)) {
            at = (at + 3) % slots.length;
        }
        return at;
    }
}
