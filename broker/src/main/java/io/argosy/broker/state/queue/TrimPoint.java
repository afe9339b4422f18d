package io.argosy.broker.state.queue;

import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * The boundary of a trim. Until the first job, messages up to the log index are deleted unless they are saved, and so are all
 * messages that exceeded their topic's retention at the given time. It is stored in {@link Family#META} under {@code trim}: log
 * index (8 bytes), time (8 bytes).
 *
 * @param generation rises whenever messages may have been deleted
 */
record TrimPoint(long logIndex, long timeMillis, long generation) {

    private static final byte[] KEY = "trim".getBytes(StandardCharsets.US_ASCII);

    static TrimPoint load(StateStore store, long generation) {
        return store.get(Family.META, KEY)
                .map(ByteBuffer::wrap)
                .map(value -> new TrimPoint(value.getLong(), value.getLong(), generation))
                .orElse(new TrimPoint(0, 0, 0));
    }

    void writeTo(StateStore.Batch batch) {
        batch.put(
                Family.META,
                KEY,
                ByteBuffer.allocate(16).putLong(logIndex).putLong(timeMillis).array());
    }
}
