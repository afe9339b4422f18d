package io.argosy.broker.group;

import io.argosy.broker.command.Command;
import io.argosy.broker.command.RecordConsumers;
import io.argosy.broker.state.CommandApplier;
import io.argosy.broker.state.StateStore;
import io.argosy.broker.state.StateStore.Family;
import io.argosy.raft.Entry;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The facts about pull and remoting consumers that survive a failover: a bounded table of numbers, whose meaning only
 * the leader layer knows (docs/adr/0035). A full table evicts the oldest record of the owner with the most records, so
 * one user cannot displace the others. The applier thread writes; any thread reads one record under the lock.
 *
 * <p>A record is stored in {@link Family#META} under {@code consumer:}, its digest (16) and its owner (UTF-8). The
 * value is the number (8) and the record's position in the order of eviction (8).
 */
public final class ConsumerRecords implements CommandApplier {

    /** Replicas must agree on the limit, so another one needs a feature level. A record takes about 110 bytes. */
    static final int RECORDS_MAX = 50_000;

    private static final byte[] PREFIX = "consumer:".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] PREFIX_END = "consumer;".getBytes(StandardCharsets.US_ASCII);

    private record Row(RecordConsumers.Change change, long order) {}

    /** Each owner's records, the oldest first. */
    private final Map<String, Map<UUID, Long>> byOwner = new TreeMap<>();

    private final List<Row> unwritten = new ArrayList<>();
    private int size;

    /** Loads what the store holds. */
    public ConsumerRecords(StateStore store) {
        reload(store);
    }

    /** Returns 0 if there is no such record. */
    public synchronized long get(String owner, UUID digest) {
        return byOwner.getOrDefault(owner, Map.of()).getOrDefault(digest, 0L);
    }

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(Command.Kind.RECORD_CONSUMERS);
    }

    @Override
    public synchronized void reload(StateStore store) {
        byOwner.clear();
        unwritten.clear();
        size = 0;
        List<Row> rows = new ArrayList<>();
        store.scan(Family.META, PREFIX, PREFIX_END, (key, value) -> {
            ByteBuffer name = ByteBuffer.wrap(key).position(PREFIX.length);
            UUID digest = new UUID(name.getLong(), name.getLong());
            String owner = StandardCharsets.UTF_8.decode(name).toString();
            ByteBuffer fields = ByteBuffer.wrap(value);
            rows.add(new Row(new RecordConsumers.Change(owner, digest, fields.getLong()), fields.getLong()));
            return true;
        });
        rows.sort(Comparator.comparingLong(Row::order));
        rows.forEach(row -> apply(row.change));
    }

    @Override
    public synchronized Object sequence(Entry entry, ByteBuffer payload, long entryTimeMillis) {
        long order = entry.index() * RecordConsumers.CHANGES_MAX;
        for (RecordConsumers.Change change : RecordConsumers.decode(payload).changes()) {
            apply(change);
            unwritten.add(new Row(change, order++));
            if (size > RECORDS_MAX) {
                RecordConsumers.Change eviction = eviction();
                apply(eviction);
                unwritten.add(new Row(eviction, 0));
            }
        }
        return NO_RESULT;
    }

    private void apply(RecordConsumers.Change change) {
        Map<UUID, Long> records = byOwner.computeIfAbsent(change.owner(), first -> new LinkedHashMap<>());
        if (records.remove(change.digest()) != null) {
            size--;
        }
        if (change.value() != 0) {
            records.put(change.digest(), change.value());
            size++;
        } else if (records.isEmpty()) {
            byOwner.remove(change.owner());
        }
    }

    private RecordConsumers.Change eviction() {
        Map.Entry<String, Map<UUID, Long>> largest = Collections.max(
                byOwner.entrySet(),
                Comparator.comparingInt(owner -> owner.getValue().size()));
        return new RecordConsumers.Change(
                largest.getKey(), largest.getValue().keySet().iterator().next(), 0);
    }

    @Override
    public synchronized void index(StateStore.Batch batch) {
        for (Row row : unwritten) {
            if (row.change.value() == 0) {
                batch.delete(Family.META, key(row.change));
            } else {
                ByteBuffer value =
                        ByteBuffer.allocate(16).putLong(row.change.value()).putLong(row.order);
                batch.put(Family.META, key(row.change), value.array());
            }
        }
        unwritten.clear();
    }

    private static byte[] key(RecordConsumers.Change change) {
        byte[] owner = change.owner().getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(PREFIX.length + 16 + owner.length)
                .put(PREFIX)
                .putLong(change.digest().getMostSignificantBits())
                .putLong(change.digest().getLeastSignificantBits())
                .put(owner)
                .array();
    }
}
