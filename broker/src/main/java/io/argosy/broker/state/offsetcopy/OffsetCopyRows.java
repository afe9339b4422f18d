package io.argosy.broker.state.offsetcopy;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.broker.state.offsetcopy.OffsetCopyTable.Host;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.store.StoreWriteBuffer;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;

/** The stored rows of the {@link OffsetCopyTable}. The applier thread writes; any thread may call the {@code read} methods. */
final class OffsetCopyRows {

    private static final int UUID_BYTES = 16;
    private static final int PARTITION_BYTES = UUID_BYTES + Integer.BYTES;

    /** Sorts after the name of every consumer group, because UTF-8 does not use it. */
    private static final byte AFTER_ALL_NAMES = (byte) 0xff;

    interface GroupVisitor {
        void visit(UUID host, String group, CopyStatus status);
    }

    private final StateStore store;
    private final StoreWriteBuffer writes = new StoreWriteBuffer(Family.META);

    /** The offsets that the current log entry has stored, by their keys. */
    private final Map<ByteBuffer, CopiedOffset> unwritten = new HashMap<>();

    OffsetCopyRows(StateStore store) {
        this.store = store;
    }

    /** Visits each host before its consumer groups. The offsets stay on disk, because their metadata can be large. */
    void load(BiConsumer<UUID, Host> hosts, GroupVisitor groups) {
        writes.clear();
        unwritten.clear();
        store.scan(KeyRange.OFFSET_COPIES, (key, value) -> {
            ByteBuffer suffix = KeyRange.OFFSET_COPIES.suffixOf(key);
            UUID host = new UUID(suffix.getLong(), suffix.getLong());
            String group = UTF_8.decode(suffix).toString();
            ByteBuffer row = ByteBuffer.wrap(value);
            if (group.isEmpty()) {
                hosts.accept(
                        host,
                        OffsetCopyCodec.decode(row, in -> new Host(OffsetCopyCodec.readOrigin(in), in.readBool())));
            } else if (group.indexOf(0) < 0) {
                groups.visit(host, group, OffsetCopyCodec.decode(row, OffsetCopyCodec::readStatus));
            }
            return true;
        });
    }

    Optional<CopiedOffset> readOffset(UUID host, String group, CopiedOffset.Key key) {
        return store.get(Family.META, keyOf(host, group, key)).map(OffsetCopyRows::decodeOffset);
    }

    Map<CopiedOffset.Key, CopiedOffset> readOffsets(UUID host, String group) {
        Map<CopiedOffset.Key, CopiedOffset> offsets = new LinkedHashMap<>();
        byte[] groupKey = keyOf(host, group);
        store.scan(Family.META, append(groupKey, (byte) 0), append(groupKey, (byte) 1), (key, value) -> {
            ByteBuffer suffix = ByteBuffer.wrap(key).position(groupKey.length + 1);
            offsets.put(
                    new CopiedOffset.Key(new UUID(suffix.getLong(), suffix.getLong()), suffix.getInt()),
                    decodeOffset(value));
            return true;
        });
        return offsets;
    }

    /** Like {@link #readOffset}, but includes the changes of the current log entry. */
    Optional<CopiedOffset> currentOffset(UUID host, String group, CopiedOffset.Key key) {
        return Optional.ofNullable(unwritten.get(ByteBuffer.wrap(keyOf(host, group, key))))
                .or(() -> readOffset(host, group, key));
    }

    void putHost(UUID uuid, Host host) {
        writes.put(keyOf(uuid, ""), OffsetCopyCodec.encode(out -> {
            OffsetCopyCodec.write(out, host.origin());
            out.writeBoolNoTag(host.loaded());
        }));
    }

    void putGroup(UUID host, String group, CopyStatus status) {
        writes.put(keyOf(host, group), OffsetCopyCodec.encode(out -> OffsetCopyCodec.write(out, status)));
    }

    void putOffset(UUID host, String group, CopiedOffset.Key key, CopiedOffset offset) {
        byte[] rowKey = keyOf(host, group, key);
        unwritten.put(ByteBuffer.wrap(rowKey), offset);
        writes.put(rowKey, OffsetCopyCodec.encode(out -> OffsetCopyCodec.write(out, offset)));
    }

    /** Writes only the differences. Range deletions at this rate would slow down the store's readers. */
    void replaceOffsets(UUID host, String group, Map<CopiedOffset.Key, CopiedOffset> offsets) {
        Map<CopiedOffset.Key, CopiedOffset> former = readOffsets(host, group);
        offsets.forEach((key, offset) -> {
            if (!offset.equals(former.remove(key))) {
                putOffset(host, group, key, offset);
            }
        });
        former.keySet().forEach(key -> writes.delete(keyOf(host, group, key)));
    }

    void deleteGroup(UUID host, String group) {
        replaceOffsets(host, group, Map.of());
        writes.delete(keyOf(host, group));
    }

    void deleteHost(UUID host) {
        byte[] key = keyOf(host, "");
        writes.deleteRange(key, append(key, AFTER_ALL_NAMES));
    }

    void writeTo(StateStore.Batch batch) {
        writes.drainTo(batch);
        unwritten.clear();
    }

    private static CopiedOffset decodeOffset(byte[] value) {
        return OffsetCopyCodec.decode(ByteBuffer.wrap(value), OffsetCopyCodec::readCopiedOffset);
    }

    private static byte[] keyOf(UUID host, String group) {
        byte[] name = group.getBytes(UTF_8);
        return KeyRange.OFFSET_COPIES
                .newKey(UUID_BYTES + name.length)
                .putLong(host.getMostSignificantBits())
                .putLong(host.getLeastSignificantBits())
                .put(name)
                .array();
    }

    private static byte[] keyOf(UUID host, String group, CopiedOffset.Key key) {
        byte[] groupKey = keyOf(host, group);
        return ByteBuffer.allocate(groupKey.length + 1 + PARTITION_BYTES)
                .put(groupKey)
                .put((byte) 0)
                .putLong(key.topicUuid().getMostSignificantBits())
                .putLong(key.topicUuid().getLeastSignificantBits())
                .putInt(key.partition())
                .array();
    }

    private static byte[] append(byte[] key, byte last) {
        byte[] longer = Arrays.copyOf(key, key.length + 1);
        longer[key.length] = last;
        return longer;
    }
}
