package io.argosy.broker.state.group;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.RetainedFilter;
import io.argosy.broker.state.command.StoreConsumerFilters;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Reads and writes consumer groups and their progress in the state store. Integers are big endian, so keys sort
 * numerically.
 * <pre>
 * family    key                                                    value
 * groups    UTF-8 name                                             version (1), groupId (4), createdMillis (8); version 2:
 *                                                                  then attributes: count (1), each id (1), length (2), value.
 *                                                                  1: lowest valid receipt handle nonce (8);
 *                                                                  others: {@link ConsumerGroupSettings}
 * groups    0 (1) groupId (4)                                      likewise, for a soft-deleted group.
 *                                                                  Attribute 9: restore deadline (8), UTF-8 name
 * meta      "groups"                                               last groupId (4), lowest nonce for new groups (8); only once
 *                                                                  a group was deleted
 * meta      "groups-11"                                            id of the first group created at feature level 11 or above (4)
 * progress  groupId (4) topicId (4) queueId (4) 0                  version (1), opened (1), base (8), pullOffset (8, -1 none);
 *                                                                  version 2: then lowest valid receipt handle nonce (8)
 *                                                                  version 3 (level 18): then {@link ExpiredCounts} (8, 8)
 *                                                                  opened: 0, 1, or (level 21) 2 if only by an offset reset
 * progress  groupId (4) topicId (4) queueId (4) 1 chunkNumber (8)  acked bitmap, 64 words: offsets above base only
 * progress  groupId (4) topicId (4) queueId (4) 2 blockNumber (8)  leases of 256 offsets, see {@link #encodeLeases}
 * progress  groupId (4) topicId (4) queueId (4) 4                  a {@link CommittedOffset} that needs its own row (level 19):
 *                                                                  version (1), offset (8), UTF-8 metadata
 *                                                                  version 2 (level 21): history epoch (4) before the offset
 * progress  groupId (4) topicId (4) -1 (4) 3                       filters of the group in the topic, see {@link StoreConsumerFilters}
 * </pre>
 */
final class ConsumerProgressStore {

    static final int OFFSETS_PER_LEASE_BLOCK = 256;

    private static final byte VERSION = 1;
    private static final byte VERSION_WITH_ATTRIBUTES = 2;
    private static final byte VERSION_WITH_OFFSET_RESET = 2;
    private static final byte VERSION_WITH_EXPIRED_COUNTS = 3;
    private static final byte VERSION_WITH_FAILURES = 2;
    private static final byte VERSION_WITH_EPOCH = 2;
    private static final byte MIN_RECEIPT_NONCE_TAG = 1;
    private static final byte DELETED_TAG = 9;
    private static final byte OPENED_BY_RESET = 2;
    private static final byte HEADER_ROW_TYPE = 0;
    private static final byte ACK_CHUNK_ROW = 1;
    private static final byte LEASES_ROW_TYPE = 2;
    private static final byte FILTERS_ROW_TYPE = 3;
    private static final byte COMMIT_ROW_TYPE = 4;
    private static final int NO_QUEUE = -1;
    private static final int HEADER_ROW_KEY_BYTES = 13;
    private static final long NO_PULL_OFFSET = -1;

    private ConsumerProgressStore() {}

    /**
     * The stored row of a consumer group.
     *
     * @param minValidReceiptNonce the lowest nonce (delivery number) of a valid receipt handle. Lower nonces belong to a deleted
     *     consumer group of the same name. 0 if there was none
     * @param restorableUntilMillis the restore deadline if the consumer group is soft-deleted; otherwise 0
     */
    record StoredGroup(
            String name,
            int groupId,
            long createdMillis,
            long minValidReceiptNonce,
            ConsumerGroupSettings settings,
            long restorableUntilMillis) {

        /** Creates the row of a consumer group that is not deleted. */
        StoredGroup(String name, int groupId, long createdMillis, long handlesFrom, ConsumerGroupSettings settings) {
            this(name, groupId, createdMillis, handlesFrom, settings, 0);
        }

        StoredGroup asSoftDeletedUntil(long millis) {
            return new StoredGroup(name, groupId, createdMillis, minValidReceiptNonce, settings, millis);
        }
    }

    /** The counters that outlive deleted consumer groups, so that group ids and receipt handles are never reused. */
    record GroupCounters(int lastGroupId, long minValidReceiptNonce) {
        static final GroupCounters NONE = new GroupCounters(0, 0);
    }

    static GroupCounters loadCounters(StateStore store) {
        return store.get(KeyRange.CONSUMER_GROUP_COUNTERS)
                .map(ByteBuffer::wrap)
                .map(value -> new GroupCounters(value.getInt(), value.getLong()))
                .orElse(GroupCounters.NONE);
    }

    static void putCounters(StateStore.Batch batch, GroupCounters counters) {
        byte[] counterBytes = ByteBuffer.allocate(12)
                .putInt(counters.lastGroupId())
                .putLong(counters.minValidReceiptNonce())
                .array();
        batch.put(KeyRange.CONSUMER_GROUP_COUNTERS, counterBytes);
    }

    /** Returns the ID of the first consumer group created with acknowledgement timeouts enabled; 0 if none. */
    static int loadFirstAckTimeoutGroupId(StateStore store) {
        return store.get(KeyRange.FIRST_ACK_TIMEOUT_GROUP_ID)
                .map(value -> ByteBuffer.wrap(value).getInt())
                .orElse(0);
    }

    static void putFirstAckTimeoutGroupId(StateStore.Batch batch, int groupId) {
        byte[] value = ByteBuffer.allocate(4).putInt(groupId).array();
        batch.put(KeyRange.FIRST_ACK_TIMEOUT_GROUP_ID, value);
    }

    static void deleteGroupRow(StateStore.Batch batch, StoredGroup group) {
        batch.delete(Family.GROUPS, rowKey(group));
    }

    static void deleteProgress(StateStore.Batch batch, int groupId) {
        batch.deleteRange(Family.PROGRESS, groupKey(groupId), groupKey(groupId + 1));
    }

    private static byte[] rowKey(StoredGroup group) {
        return group.restorableUntilMillis() == 0
                ? group.name().getBytes(StandardCharsets.UTF_8)
                : ByteBuffer.allocate(5).put((byte) 0).putInt(group.groupId()).array();
    }

    /** The key prefix of one consumer group's progress rows for one queue. */
    record StoredQueue(int groupId, int topicId, int queueId) {}

    static void putGroup(StateStore.Batch batch, StoredGroup group) {
        boolean deleted = group.restorableUntilMillis() != 0;
        byte[] name = group.name().getBytes(StandardCharsets.UTF_8);
        int count = (group.minValidReceiptNonce() == 0 ? 0 : 1)
                + (deleted ? 1 : 0)
                + group.settings().attributeCount();
        byte[] settings = group.settings().encode();
        int attributesBytes =
                1 + (group.minValidReceiptNonce() == 0 ? 0 : 11) + (deleted ? 11 + name.length : 0) + settings.length;
        ByteBuffer value = ByteBuffer.allocate(13 + (count == 0 ? 0 : attributesBytes))
                .put(count == 0 ? VERSION : VERSION_WITH_ATTRIBUTES)
                .putInt(group.groupId())
                .putLong(group.createdMillis());
        if (count > 0) {
            value.put((byte) count);
        }
        if (group.minValidReceiptNonce() > 0) {
            value.put(MIN_RECEIPT_NONCE_TAG).putShort((short) 8).putLong(group.minValidReceiptNonce());
        }
        if (deleted) {
            value.put(DELETED_TAG)
                    .putShort((short) (8 + name.length))
                    .putLong(group.restorableUntilMillis())
                    .put(name);
        }
        value.put(settings);
        batch.put(Family.GROUPS, rowKey(group), value.array());
    }

    static List<StoredGroup> loadGroups(StateStore store) {
        List<StoredGroup> groups = new ArrayList<>();
        store.scan(KeyRange.CONSUMER_GROUPS, (key, value) -> {
            ByteBuffer fields = ByteBuffer.wrap(value);
            byte version = fields.get();
            int groupId = fields.getInt();
            long createdMillis = fields.getLong();
            String name = new String(key, StandardCharsets.UTF_8);
            if (version == VERSION_WITH_ATTRIBUTES) {
                groups.add(decodeGroupAttributes(name, groupId, createdMillis, fields));
            } else {
                requireVersion(version);
                groups.add(new StoredGroup(name, groupId, createdMillis, 0, ConsumerGroupSettings.NONE));
            }
            return true;
        });
        return groups;
    }

    private static StoredGroup decodeGroupAttributes(String key, int groupId, long createdMillis, ByteBuffer fields) {
        String name = key;
        long deletedUntilMillis = 0;
        long handlesFrom = 0;
        ConsumerGroupSettings settings = ConsumerGroupSettings.NONE;
        for (int left = fields.get(); left > 0; left--) {
            byte id = fields.get();
            int length = fields.getShort();
            if (id == MIN_RECEIPT_NONCE_TAG && length == 8) {
                handlesFrom = fields.getLong();
            } else if (id == DELETED_TAG && length >= 8) {
                deletedUntilMillis = fields.getLong();
                byte[] bytes = new byte[length - 8];
                fields.get(bytes);
                name = new String(bytes, StandardCharsets.UTF_8);
            } else {
                settings = settings.withAttribute(id, fields, length);
            }
        }
        return new StoredGroup(name, groupId, createdMillis, handlesFrom, settings, deletedUntilMillis);
    }

    /** Calls {@code visitor} once per queue, in key order, and {@code filters} once per topic that has filters. */
    static void loadProgress(
            StateStore store,
            int groupId,
            Consumer<AppliedQueue> visitor,
            BiConsumer<Integer, List<RetainedFilter>> filters) {
        Map<StoredQueue, QueueProgress> loaded = new LinkedHashMap<>();
        Set<StoredQueue> withCommitRow = new HashSet<>();
        store.scan(Family.PROGRESS, groupKey(groupId), groupKey(groupId + 1), (key, value) -> {
            ByteBuffer fields = ByteBuffer.wrap(key);
            StoredQueue queue = new StoredQueue(fields.getInt(), fields.getInt(), fields.getInt());
            byte part = fields.get();
            if (part == FILTERS_ROW_TYPE) {
                filters.accept(queue.topicId(), StoreConsumerFilters.decodeList(ByteBuffer.wrap(value)));
                return true;
            }
            QueueProgress progress = loaded.computeIfAbsent(queue, absent -> new QueueProgress());
            switch (part) {
                case HEADER_ROW_TYPE -> restoreQueueHeader(progress, ByteBuffer.wrap(value));
                case ACK_CHUNK_ROW -> {
                    long[] words = new long[value.length / Long.BYTES];
                    ByteBuffer.wrap(value).asLongBuffer().get(words);
                    progress.acked().restoreBitmapChunk(fields.getLong(), words);
                }
                case LEASES_ROW_TYPE -> decodeLeases(value, progress);
                case COMMIT_ROW_TYPE -> withCommitRow.add(queue);
                default -> throw new IllegalStateException("progress key with part " + part + " of " + queue);
            }
            return true;
        });
        loaded.forEach((queue, progress) -> {
            progress.onRestored();
            visitor.accept(new AppliedQueue(queue, progress, withCommitRow.contains(queue)));
        });
    }

    static void putQueueHeader(StateStore.Batch batch, StoredQueue queue, QueueProgress progress) {
        ExpiredCounts expired = progress.expiredCounts();
        boolean hasExpired = !expired.equals(ExpiredCounts.NONE);
        boolean wasReset = progress.minValidReceiptNonce() > 0;
        ByteBuffer value = ByteBuffer.allocate(hasExpired ? 42 : wasReset ? 26 : 18)
                .put(hasExpired ? VERSION_WITH_EXPIRED_COUNTS : wasReset ? VERSION_WITH_OFFSET_RESET : VERSION)
                .put((byte) (progress.isOnlyReset() ? OPENED_BY_RESET : progress.hasStartOffset() ? 1 : 0))
                .putLong(progress.baseOffset())
                .putLong(progress.pullOffset().orElse(NO_PULL_OFFSET));
        if (wasReset || hasExpired) {
            value.putLong(progress.minValidReceiptNonce());
        }
        if (hasExpired) {
            value.putLong(expired.deadLettered()).putLong(expired.discarded());
        }
        batch.put(Family.PROGRESS, key(queue, HEADER_ROW_TYPE).array(), value.array());
    }

    static void putCommit(StateStore.Batch batch, StoredQueue queue, CommittedOffset commit) {
        byte[] metadata = commit.metadata().getBytes(StandardCharsets.UTF_8);
        ByteBuffer value = commit.hasEpoch()
                ? ByteBuffer.allocate(13 + metadata.length)
                        .put(VERSION_WITH_EPOCH)
                        .putInt(commit.epoch())
                : ByteBuffer.allocate(9 + metadata.length).put(VERSION);
        value.putLong(commit.offset()).put(metadata);
        batch.put(Family.PROGRESS, key(queue, COMMIT_ROW_TYPE).array(), value.array());
    }

    static void deleteCommit(StateStore.Batch batch, StoredQueue queue) {
        batch.delete(Family.PROGRESS, key(queue, COMMIT_ROW_TYPE).array());
    }

    static Optional<CommittedOffset> loadCommit(StateStore store, StoredQueue queue) {
        return store.get(Family.PROGRESS, key(queue, COMMIT_ROW_TYPE).array())
                .map(ByteBuffer::wrap)
                .map(value -> {
                    byte version = value.get();
                    int epoch = CommittedOffset.NO_EPOCH;
                    if (version == VERSION_WITH_EPOCH) {
                        epoch = value.getInt();
                    } else {
                        requireVersion(version);
                    }
                    return new CommittedOffset(
                            value.getLong(),
                            StandardCharsets.UTF_8.decode(value).toString(),
                            epoch);
                });
    }

    static void putAckChunk(StateStore.Batch batch, StoredQueue queue, long number, long[] words) {
        ByteBuffer value = ByteBuffer.allocate(words.length * Long.BYTES);
        value.asLongBuffer().put(words);
        batch.put(Family.PROGRESS, key(queue, ACK_CHUNK_ROW, number), value.array());
    }

    static void deleteAckChunk(StateStore.Batch batch, StoredQueue queue, long number) {
        batch.delete(Family.PROGRESS, key(queue, ACK_CHUNK_ROW, number));
    }

    static void deleteAckChunksBelow(StateStore.Batch batch, StoredQueue queue, long number) {
        batch.deleteRange(Family.PROGRESS, key(queue, ACK_CHUNK_ROW, 0), key(queue, ACK_CHUNK_ROW, number));
    }

    static void putLeases(StateStore.Batch batch, StoredQueue queue, long block, List<LeaseRanges.Range> leases) {
        batch.put(Family.PROGRESS, key(queue, LEASES_ROW_TYPE, block), encodeLeases(leases));
    }

    static void deleteLeases(StateStore.Batch batch, StoredQueue queue, long block) {
        batch.delete(Family.PROGRESS, key(queue, LEASES_ROW_TYPE, block));
    }

    static void putFilters(StateStore.Batch batch, int groupId, int topicId, List<RetainedFilter> filters) {
        byte[] key = key(new StoredQueue(groupId, topicId, NO_QUEUE), FILTERS_ROW_TYPE)
                .array();
        if (filters.isEmpty()) {
            batch.delete(Family.PROGRESS, key);
        } else {
            batch.put(Family.PROGRESS, key, StoreConsumerFilters.encode(filters));
        }
    }

    static void deleteTopic(StateStore.Batch batch, int groupId, int topicId) {
        byte[] from = ByteBuffer.allocate(8).putInt(groupId).putInt(topicId).array();
        byte[] to = ByteBuffer.allocate(8).putInt(groupId).putInt(topicId + 1).array();
        batch.deleteRange(Family.PROGRESS, from, to);
    }

    private static void restoreQueueHeader(QueueProgress progress, ByteBuffer value) {
        byte version = value.get();
        if (version != VERSION_WITH_OFFSET_RESET && version != VERSION_WITH_EXPIRED_COUNTS) {
            requireVersion(version);
        }
        byte opened = value.get();
        if (opened == OPENED_BY_RESET) {
            progress.markOnlyReset();
        }
        long base = value.getLong();
        long pull = value.getLong();
        progress.restore(
                base,
                opened != 0,
                pull == NO_PULL_OFFSET ? OptionalLong.empty() : OptionalLong.of(pull),
                version == VERSION ? 0 : value.getLong());
        if (version == VERSION_WITH_EXPIRED_COUNTS) {
            progress.countExpired(new ExpiredCounts(value.getLong(), value.getLong()));
        }
    }

    /**
     * Encodes the leases of one block of offsets as a store row. The row has a version (1 byte), the number of client
     * ids (varint), the ids, and then one record per range of consecutive offsets with equal leases.
     *
     * <p>A record has the first offset, count, attempt and visibleAtMillis as varints, the nonce (8 bytes, little
     * endian), the index of the client id (varint), the attemptKey (8 bytes, little endian) and the lease kind (1
     * byte).
     *
     * <p>Version 2 is written only if a lease has a failure reason. The reasons are then listed together with the
     * client ids, and each record ends with the index of its reason (varint).
     */
    private static byte[] encodeLeases(List<LeaseRanges.Range> leases) {
        int estimatedBytes = 96 + 32 * leases.size();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(estimatedBytes);
        CodedOutputStream out = CodedOutputStream.newInstance(bytes, estimatedBytes);
        try {
            Map<String, Integer> texts = new LinkedHashMap<>();
            boolean failures = false;
            for (LeaseRanges.Range range : leases) {
                Lease lease = range.lease();
                texts.putIfAbsent(lease.clientId(), texts.size());
                failures |= !lease.failure().isEmpty();
            }
            if (failures) {
                leases.forEach(range -> texts.putIfAbsent(range.lease().failure(), texts.size()));
            }
            out.write(failures ? VERSION_WITH_FAILURES : VERSION);
            out.writeUInt32NoTag(texts.size());
            for (String text : texts.keySet()) {
                out.writeStringNoTag(text);
            }
            for (LeaseRanges.Range range : leases) {
                writeLeaseRange(out, range.first(), range.count(), range.lease(), texts, failures);
            }
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory", e);
        }
        return bytes.toByteArray();
    }

    private static void writeLeaseRange(
            CodedOutputStream out, long first, int count, Lease lease, Map<String, Integer> texts, boolean failures)
            throws IOException {
        out.writeUInt64NoTag(first);
        out.writeUInt32NoTag(count);
        out.writeUInt32NoTag(lease.attempt());
        out.writeUInt64NoTag(lease.visibleAtMillis());
        out.writeFixed64NoTag(lease.receiptNonce());
        out.writeUInt32NoTag(texts.getOrDefault(lease.clientId(), 0));
        out.writeFixed64NoTag(lease.receiveAttemptHash());
        out.writeUInt32NoTag(lease.kind().code);
        if (failures) {
            out.writeUInt32NoTag(texts.getOrDefault(lease.failure(), 0));
        }
    }

    private static void decodeLeases(byte[] value, QueueProgress progress) {
        CodedInputStream in = CodedInputStream.newInstance(value);
        try {
            byte version = in.readRawByte();
            if (version != VERSION_WITH_FAILURES) {
                requireVersion(version);
            }
            int textCount = in.readUInt32();
            List<String> texts = new ArrayList<>();
            for (int i = 0; i < textCount; i++) {
                texts.add(in.readString());
            }
            while (!in.isAtEnd()) {
                long first = in.readUInt64();
                int count = in.readUInt32();
                Lease lease = new Lease(
                        in.readUInt32(),
                        in.readUInt64(),
                        in.readFixed64(),
                        texts.get(in.readUInt32()),
                        in.readFixed64(),
                        Lease.Kind.ofCode(in.readUInt32()),
                        version == VERSION_WITH_FAILURES ? texts.get(in.readUInt32()) : "");
                progress.restoreLeases(first, first + count, lease);
            }
        } catch (IOException e) {
            throw new IllegalStateException("leases in the store are truncated", e);
        }
    }

    private static void requireVersion(byte version) {
        if (version != VERSION) {
            throw new IllegalStateException(
                    "the store has consumer progress of version " + version + "; the supported version is " + VERSION);
        }
    }

    private static byte[] groupKey(int groupId) {
        return KeyRange.CONSUMER_PROGRESS.newKey(4).putInt(groupId).array();
    }

    private static ByteBuffer key(StoredQueue queue, byte part) {
        return KeyRange.CONSUMER_PROGRESS
                .newKey(HEADER_ROW_KEY_BYTES)
                .putInt(queue.groupId())
                .putInt(queue.topicId())
                .putInt(queue.queueId())
                .put(part);
    }

    private static byte[] key(StoredQueue queue, byte part, long number) {
        return ByteBuffer.allocate(HEADER_ROW_KEY_BYTES + Long.BYTES)
                .put(key(queue, part).flip())
                .putLong(number)
                .array();
    }
}
