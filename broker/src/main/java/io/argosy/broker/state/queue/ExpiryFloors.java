package io.argosy.broker.state.queue;

import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.store.StoreWriteBuffer;
import io.argosy.broker.state.topic.TopicView;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Records up to which time a topic's messages had expired when its retention period changed. A longer period therefore
 * brings no message back, and a shorter one deletes none before the next trim. The applier thread writes; any thread may
 * read.
 *
 * <p>From feature level 17 on, a floor is stored in {@link Family#META} under {@code expiry-floor} and the topic id (4
 * bytes): the time of the last trim before the change (8), and the oldest store time that this trim retained (8).
 */
final class ExpiryFloors {

    private record Floor(long trimMillis, long retainedSinceMillis) {}

    private final Map<Integer, Floor> byTopicId = new ConcurrentHashMap<>();
    private final StoreWriteBuffer writes = new StoreWriteBuffer(Family.META);

    ExpiryFloors(StateStore store) {
        store.scan(KeyRange.EXPIRY_FLOORS, (key, value) -> {
            ByteBuffer row = ByteBuffer.wrap(value);
            byTopicId.put(KeyRange.EXPIRY_FLOORS.suffixOf(key).getInt(), new Floor(row.getLong(), row.getLong()));
            return true;
        });
    }

    /** Returns the oldest store time that the topic retains after a trim at the given time. */
    long retainedSince(TopicView topic, long trimMillis) {
        long byPeriod = trimMillis - topic.retentionAt(trimMillis).toMillis();
        Floor floor = byTopicId.get(topic.topicId());
        if (floor == null) {
            return byPeriod;
        }
        return trimMillis > floor.trimMillis
                ? Math.max(byPeriod, floor.retainedSinceMillis)
                : floor.retainedSinceMillis;
    }

    /** Records the effect of the last trim. Call it before the topic's retention period changes. */
    void recordLastTrim(TopicView topic, long trimMillis) {
        long retainedSinceMillis = retainedSince(topic, trimMillis);
        byTopicId.put(topic.topicId(), new Floor(trimMillis, retainedSinceMillis));
        writes.put(
                key(topic.topicId()),
                ByteBuffer.allocate(16)
                        .putLong(trimMillis)
                        .putLong(retainedSinceMillis)
                        .array());
    }

    void onTopicDeleted(int topicId) {
        if (byTopicId.remove(topicId) != null) {
            writes.delete(key(topicId));
        }
    }

    void writeTo(StateStore.Batch batch) {
        writes.drainTo(batch);
    }

    private static byte[] key(int topicId) {
        return KeyRange.EXPIRY_FLOORS.newKey(4).putInt(topicId).array();
    }
}
