package io.argosy.broker.state.pending;

import static io.argosy.broker.state.store.StateStore.Family.META;

import io.argosy.broker.state.pending.PendingMessageTable.Totals;
import io.argosy.broker.state.store.StateStore;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The totals of each topic's pending messages. Messages from before feature level 17 are left out, because finding their
 * topics would mean reading all of them. The applier thread writes; any thread may read {@link #totalsByTopicId}.
 */
final class PendingTopicTotals {

    private static final long COUNTING_NOT_STARTED = Long.MAX_VALUE;

    /** Topic IDs start at 1, which leaves this key for {@link #firstIndex}. */
    private static final byte[] FIRST_COUNTED_INDEX_KEY = PendingMessageKeys.totalsKeyOf(0);

    private final Map<Integer, Totals> byTopic = new ConcurrentHashMap<>();
    private final Set<Integer> dirtyTopicIds = new HashSet<>();

    /** The first log entry whose messages are counted. */
    private long firstIndex = COUNTING_NOT_STARTED;

    private long persistedFirstCountedIndex = COUNTING_NOT_STARTED;

    void reload(StateStore store) {
        byTopic.clear();
        dirtyTopicIds.clear();
        firstIndex = store.get(META, FIRST_COUNTED_INDEX_KEY)
                .map(value -> ByteBuffer.wrap(value).getLong())
                .orElse(COUNTING_NOT_STARTED);
        persistedFirstCountedIndex = firstIndex;
        store.scan(META, PendingMessageKeys.totalsKeyOf(1), PendingMessageKeys.totalsKeyOf(-1), (key, value) -> {
            byTopic.put(ByteBuffer.wrap(key).getInt(1), Totals.decode(value));
            return true;
        });
    }

    Map<Integer, Totals> totalsByTopicId() {
        return Collections.unmodifiableMap(byTopic);
    }

    /** Counts the messages of this log entry and of all later ones. */
    void startCountingAt(long logIndex) {
        firstIndex = Math.min(firstIndex, logIndex);
    }

    /** @param logIndex the log entry with which the messages were sent */
    void add(int topicId, long logIndex, int messages, long bytes) {
        if (logIndex >= firstIndex) {
            Totals after = byTopic.getOrDefault(topicId, Totals.NONE).plus(messages, bytes);
            if (after.messages() == 0) {
                byTopic.remove(topicId);
            } else {
                byTopic.put(topicId, after);
            }
            dirtyTopicIds.add(topicId);
        }
    }

    void writeChanges(StateStore.Batch batch) {
        if (firstIndex != persistedFirstCountedIndex) {
            persistedFirstCountedIndex = firstIndex;
            batch.put(
                    META,
                    FIRST_COUNTED_INDEX_KEY,
                    ByteBuffer.allocate(8).putLong(firstIndex).array());
        }
        for (int topicId : dirtyTopicIds) {
            Totals totals = byTopic.get(topicId);
            if (totals == null) {
                batch.delete(META, PendingMessageKeys.totalsKeyOf(topicId));
            } else {
                batch.put(META, PendingMessageKeys.totalsKeyOf(topicId), totals.encode());
            }
        }
        dirtyTopicIds.clear();
    }
}
