package io.argosy.broker.state.store;

import io.argosy.broker.state.store.StateStore.Family;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Collects puts and deletes for one column family, in order, while log entries are applied. They are later moved to the
 * state store's write batch. Not thread-safe.
 */
public final class StoreWriteBuffer {

    private final Family family;
    private final List<Consumer<StateStore.Batch>> writes = new ArrayList<>();

    public StoreWriteBuffer(Family family) {
        this.family = family;
    }

    public void put(byte[] key, byte[] value) {
        writes.add(batch -> batch.put(family, key, value));
    }

    public void delete(byte[] key) {
        writes.add(batch -> batch.delete(family, key));
    }

    public void deleteRange(byte[] from, byte[] to) {
        writes.add(batch -> batch.deleteRange(family, from, to));
    }

    public boolean isEmpty() {
        return writes.isEmpty();
    }

    public void clear() {
        writes.clear();
    }

    /** Moves all collected changes to the batch. */
    public void drainTo(StateStore.Batch batch) {
        writes.forEach(write -> write.accept(batch));
        writes.clear();
    }
}
