package io.argosy.broker.state.group;

import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.store.StoreWriteBuffer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The latest generation of each Kafka consumer group. A row in {@link Family#META} has the key {@code generation:} and
 * the consumer group's name, and the {@link StoreGeneration} command as its value. The lock of the
 * {@link ConsumerGroupTable} guards this object.
 */
final class GenerationStore {
    private static final byte[] KEYS_END = "generation;".getBytes(StandardCharsets.UTF_8);

    private final Map<String, StoreGeneration> generations = new HashMap<>();
    private final StoreWriteBuffer writes = new StoreWriteBuffer(Family.META);

    void load(StateStore store) {
        generations.clear();
        writes.clear();
        store.scan(Family.META, key(""), KEYS_END, (key, value) -> {
            StoreGeneration command = StoreGeneration.decode(ByteBuffer.wrap(value));
            generations.put(command.group(), command);
            return true;
        });
    }

    /** Members of another epoch may have successors at another coordinator, so they do not count. */
    GroupGeneration get(String group, long epoch) {
        StoreGeneration stored = generations.get(group);
        return stored != null && stored.epoch() == epoch ? stored.generation() : GroupGeneration.NONE;
    }

    boolean isEmpty() {
        return generations.isEmpty();
    }

    void put(StoreGeneration command) {
        generations.put(command.group(), command);
        writes.put(key(command.group()), command.encode().array());
    }

    void remove(String group) {
        if (generations.remove(group) != null) {
            writes.delete(key(group));
        }
    }

    void removeMembers() {
        for (StoreGeneration stored : List.copyOf(generations.values())) {
            GroupGeneration last = stored.generation();
            var empty = new GroupGeneration(
                    last.number(), GroupGeneration.Phase.STABLE, last.protocolType(), "", "", List.of());
            put(new StoreGeneration(stored.timestampMillis(), stored.term(), stored.group(), empty, stored.epoch()));
        }
    }

    void writeTo(StateStore.Batch batch) {
        writes.drainTo(batch);
    }

    private static byte[] key(String group) {
        return ("generation:" + group).getBytes(StandardCharsets.UTF_8);
    }
}
