package io.argosy.broker.state.group;

import static java.util.Objects.requireNonNull;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.UpdateConsumerMetadata;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.store.StoreWriteBuffer;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Stores consumer metadata that must survive a leader change, such as which consumer groups have connected pull
 * consumers. It is a bounded map from a hash (digest) to a number. Only the leader's code interprets the keys and
 * values (docs/adr/0035). The applier thread writes; any thread may read a record under the lock.
 *
 * <p>A record's owner is the user who last changed it. A full table evicts the oldest record of the owner with the most
 * records, so one user cannot displace the others.
 *
 * <p>A record is stored in {@link Family#META}. The key is {@code consumer:}, the digest (16 bytes) and the owner
 * (UTF-8). The value is the number (8 bytes) and the record's position in the order of eviction (8 bytes).
 */
public final class ConsumerMetadataTable implements CommandApplier {

    /** About 200 bytes each. All replicas must evict at the same limit, so a change needs a new feature level. */
    static final int RECORDS_MAX = 50_000;

    private record Row(UpdateConsumerMetadata.Change change, long writeOrder) {}

    private final Map<UUID, UpdateConsumerMetadata.Change> recordsByDigest = new HashMap<>();

    /** Oldest first, by the user who last changed them. A full table evicts the largest owner's oldest record. */
    private final Map<String, Set<UUID>> digestsByOwner = new TreeMap<>();

    private final StoreWriteBuffer pendingWrites = new StoreWriteBuffer(Family.META);

    public ConsumerMetadataTable(StateStore store) {
        reload(store);
    }

    /** Returns the value of the record whose key is the given hash, or 0 if there is none. */
    public synchronized long get(UUID digest) {
        UpdateConsumerMetadata.Change record = recordsByDigest.get(digest);
        return record == null ? 0 : record.value();
    }

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(Command.Kind.RECORD_CONSUMERS);
    }

    @Override
    public synchronized void reload(StateStore store) {
        recordsByDigest.clear();
        digestsByOwner.clear();
        pendingWrites.clear();
        List<Row> rows = new ArrayList<>();
        store.scan(KeyRange.CONSUMER_METADATA, (key, value) -> {
            ByteBuffer name = KeyRange.CONSUMER_METADATA.suffixOf(key);
            UUID digest = new UUID(name.getLong(), name.getLong());
            String owner = StandardCharsets.UTF_8.decode(name).toString();
            ByteBuffer fields = ByteBuffer.wrap(value);
            rows.add(new Row(new UpdateConsumerMetadata.Change(owner, digest, fields.getLong()), fields.getLong()));
            return true;
        });
        rows.sort(Comparator.comparingLong(Row::writeOrder));
        rows.forEach(row -> add(row.change));
    }

    @Override
    public synchronized Object applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        long order = entry.index() * UpdateConsumerMetadata.CHANGES_MAX;
        for (UpdateConsumerMetadata.Change change :
                UpdateConsumerMetadata.decode(payload).changes()) {
            delete(change.keyDigest());
            if (change.value() != 0) {
                add(change);
                ByteBuffer value =
                        ByteBuffer.allocate(16).putLong(change.value()).putLong(order);
                pendingWrites.put(key(change), value.array());
            }
            order++;
            if (recordsByDigest.size() > RECORDS_MAX) {
                delete(Collections.max(digestsByOwner.values(), Comparator.comparingInt(Set::size))
                        .iterator()
                        .next());
            }
        }
        return NO_RESULT;
    }

    private void add(UpdateConsumerMetadata.Change record) {
        recordsByDigest.put(record.keyDigest(), record);
        digestsByOwner
                .computeIfAbsent(record.owningUser(), first -> new LinkedHashSet<>())
                .add(record.keyDigest());
    }

    private void delete(UUID digest) {
        UpdateConsumerMetadata.Change record = recordsByDigest.remove(digest);
        if (record == null) {
            return;
        }
        Set<UUID> owned = requireNonNull(digestsByOwner.get(record.owningUser()));
        owned.remove(digest);
        if (owned.isEmpty()) {
            digestsByOwner.remove(record.owningUser());
        }
        pendingWrites.delete(key(record));
    }

    @Override
    public synchronized void writeChanges(StateStore.Batch batch) {
        pendingWrites.drainTo(batch);
    }

    private static byte[] key(UpdateConsumerMetadata.Change change) {
        byte[] owner = change.owningUser().getBytes(StandardCharsets.UTF_8);
        return KeyRange.CONSUMER_METADATA
                .newKey(16 + owner.length)
                .putLong(change.keyDigest().getMostSignificantBits())
                .putLong(change.keyDigest().getLeastSignificantBits())
                .put(owner)
                .array();
    }
}
