package io.argosy.broker.state.queue;

import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.store.StoreWriteBuffer;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The topics that have ever had a message with a time to live. Each has an empty row in {@link Family#META}, under
 * {@code ttl-topic} and the topic id (4 bytes). The applier thread writes; any thread may read.
 */
final class ExpiringTopics {

    private final Set<Integer> topicIds = ConcurrentHashMap.newKeySet();
    private final StoreWriteBuffer writes = new StoreWriteBuffer(Family.META);

    ExpiringTopics(StateStore store) {
        store.scan(KeyRange.EXPIRING_TOPICS, (key, value) -> {
            topicIds.add(KeyRange.EXPIRING_TOPICS.suffixOf(key).getInt());
            return true;
        });
    }

    boolean contains(int topicId) {
        return topicIds.contains(topicId);
    }

    void add(int topicId) {
        if (topicIds.add(topicId)) {
            writes.put(key(topicId), new byte[0]);
        }
    }

    void remove(int topicId) {
        if (topicIds.remove(topicId)) {
            writes.delete(key(topicId));
        }
    }

    void writeTo(StateStore.Batch batch) {
        writes.drainTo(batch);
    }

    private static byte[] key(int topicId) {
        return KeyRange.EXPIRING_TOPICS.newKey(4).putInt(topicId).array();
    }
}
