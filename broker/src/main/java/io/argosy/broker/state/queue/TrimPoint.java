package io.argosy.broker.state.queue;

import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import java.nio.ByteBuffer;

/**
 * The boundary of a trim. Until the first job, messages up to the log index are deleted unless they are saved, and so are all
 * messages that exceeded their topic's retention at the given time. It is stored in {@link Family#META} under {@code trim}: log
 * index (8 bytes), time (8 bytes).
 *
 * @param generation rises whenever messages may have been deleted
 */
record TrimPoint(long logIndex, long timeMillis, long generation) {

    static TrimPoint load(StateStore store, long generation) {
        return store.get(KeyRange.TRIM_POINT)
                .map(ByteBuffer::wrap)
                .map(value -> new TrimPoint(value.getLong(), value.getLong(), generation))
                .orElse(new TrimPoint(0, 0, 0));
    }

    void writeTo(StateStore.Batch batch) {
        batch.put(
                KeyRange.TRIM_POINT,
                ByteBuffer.allocate(16).putLong(logIndex).putLong(timeMillis).array());
    }
}
