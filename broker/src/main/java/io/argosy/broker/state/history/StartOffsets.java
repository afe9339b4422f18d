package io.argosy.broker.state.history;

import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.store.StoreWriteBuffer;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The stored start offset of each queue. The applier thread writes; any thread may read, without blocking. */
public final class StartOffsets {

    private static final int QUEUES_PER_ROW = 64;
    private static final long[] NONE = {};

    private record Row(int topicId, int firstQueueId) {}

    private final KeyRange keys;

    /** By topic ID and queue ID. An array is never changed once readers can see it. */
    private volatile Map<Integer, long[]> visible = Map.of();

    // Only the applier thread uses the following fields.
    private final Map<Integer, long[]> changed = new HashMap<>();
    private final Set<Row> changedRows = new HashSet<>();
    private final StoreWriteBuffer writes = new StoreWriteBuffer(Family.META);

    public StartOffsets(StateStore store) {
        this(store, KeyRange.START_OFFSETS);
    }

    private StartOffsets(StateStore store, KeyRange keys) {
        this.keys = keys;
        reload(store);
    }

    /** Loads a second table, with the start offset that each queue's last deletion for lack of space has set. */
    public static StartOffsets ofCuts(StateStore store) {
        return new StartOffsets(store, KeyRange.CUT_OFFSETS);
    }

    /** Loads a third table, with the lowest offset of each queue from which a reader may skip a deletion for lack of space. */
    public static StartOffsets ofSkipFloors(StateStore store) {
        return new StartOffsets(store, KeyRange.SKIP_FLOORS);
    }

    /** Loads a fourth table, with the offset after the last acknowledged message of each queue that a gap has replaced. */
    public static StartOffsets ofContiguousStarts(StateStore store) {
        return new StartOffsets(store, KeyRange.CONTIGUOUS_STARTS);
    }

    public long get(int topicId, int queueId) {
        long[] offsets = ofTopic(topicId);
        return queueId >= 0 && queueId < offsets.length ? offsets[queueId] : 0;
    }

    public boolean hasTopic(int topicId) {
        return visible.containsKey(topicId);
    }

    /** Returns the offsets by queue ID, which the caller must not change. Later queues start at 0. */
    long[] ofTopic(int topicId) {
        return visible.getOrDefault(topicId, NONE);
    }

    public void raise(int topicId, int queueId, long offset) {
        long[] offsets = changed.computeIfAbsent(topicId, id -> ofTopic(id).clone());
        int firstQueueId = queueId - queueId % QUEUES_PER_ROW;
        if (queueId >= offsets.length) {
            offsets = Arrays.copyOf(offsets, Math.max(firstQueueId + QUEUES_PER_ROW, 2 * offsets.length));
            changed.put(topicId, offsets);
        }
        if (offset > offsets[queueId]) {
            offsets[queueId] = offset;
            changedRows.add(new Row(topicId, firstQueueId));
        }
    }

    public void onTopicDeleted(int topicId) {
        if (visible.containsKey(topicId)) {
            visible.remove(topicId);
            writes.deleteRange(key(topicId, 0), key(topicId + 1, 0));
        }
    }

    public void writeTo(StateStore.Batch batch) {
        writes.drainTo(batch);
        for (Row row : changedRows) {
            ByteBuffer value = ByteBuffer.allocate(QUEUES_PER_ROW * Long.BYTES);
            value.asLongBuffer().put(changed.getOrDefault(row.topicId, NONE), row.firstQueueId, QUEUES_PER_ROW);
            batch.put(Family.META, key(row.topicId, row.firstQueueId), value.array());
        }
        changedRows.clear();
    }

    public void publishChanges() {
        visible.putAll(changed);
        changed.clear();
    }

    public void reload(StateStore store) {
        changed.clear();
        changedRows.clear();
        writes.clear();
        Map<Integer, long[]> loaded = new ConcurrentHashMap<>();
        // A topic's last row comes first, and gives the length of its array.
        store.scanBackwards(Family.META, key(0, 0), key(Integer.MAX_VALUE, 0), (key, value) -> {
            ByteBuffer ids = keys.suffixOf(key);
            Row row = new Row(ids.getInt(), ids.getInt());
            long[] offsets = loaded.computeIfAbsent(row.topicId, id -> new long[row.firstQueueId + QUEUES_PER_ROW]);
            ByteBuffer.wrap(value).asLongBuffer().get(offsets, row.firstQueueId, QUEUES_PER_ROW);
            return true;
        });
        visible = loaded;
    }

    private byte[] key(int topicId, int firstQueueId) {
        return keys.newKey(8).putInt(topicId).putInt(firstQueueId).array();
    }
}
