package io.argosy.broker.state.transaction;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StoreWriteBuffer;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** The consumer offsets of open transactions. The applier thread writes; any thread may call {@link #isStaged}, {@link #groups}, {@link #queuesOf} and {@link #transactionsOf}. */
final class StagedOffsets {

    /** The estimated heap size of an offset without its texts. */
    private static final int OFFSET_BYTES = 256;

    private static final Comparator<GroupQueueKey> ORDER = Comparator.comparing(GroupQueueKey::group)
            .thenComparingInt(GroupQueueKey::topicId)
            .thenComparingInt(GroupQueueKey::queueId);

    private final StoreWriteBuffer writes;

    /** Sorted, so that a commit applies them in the same order before and after a restart. */
    private final Map<Long, Map<GroupQueueKey, CommittedOffset>> byTransaction = new HashMap<>();

    /** For each queue, the log index at which a transaction staged its offset, by the begin index. */
    private final Map<GroupQueueKey, Map<Long, Long>> transactionsByQueue = new ConcurrentHashMap<>();

    StagedOffsets(StoreWriteBuffer writes) {
        this.writes = writes;
    }

    void reload(StateStore store) {
        byTransaction.clear();
        transactionsByQueue.clear();
        store.scan(KeyRange.STAGED_OFFSETS, (key, value) -> {
            ByteBuffer place = ByteBuffer.wrap(key);
            ByteBuffer in = ByteBuffer.wrap(value);
            add(
                    place.getLong(1),
                    new GroupQueueKey(new String(key, 17, key.length - 17, UTF_8), place.getInt(9), place.getInt(13)),
                    new CommittedOffset(in.getLong(0), new String(value, 20, value.length - 20, UTF_8), in.getInt(8)),
                    in.getLong(12));
            return true;
        });
    }

    static long bytesOf(GroupQueueKey queue, CommittedOffset offset) {
        return OFFSET_BYTES + 2L * (queue.group().length() + offset.metadata().length());
    }

    boolean isStaged(GroupQueueKey queue) {
        return transactionsByQueue.containsKey(queue);
    }

    List<GroupQueueKey> queuesOf(String group) {
        return transactionsByQueue.keySet().stream()
                .filter(queue -> queue.group().equals(group))
                .toList();
    }

    Set<String> groups() {
        return transactionsByQueue.keySet().stream().map(GroupQueueKey::group).collect(Collectors.toSet());
    }

    Set<Long> transactionsOf(GroupQueueKey queue) {
        return Set.copyOf(transactionsByQueue.getOrDefault(queue, Map.of()).keySet());
    }

    /** Returns the transactions that staged an offset of the queue before the given one did; all if that has staged none. */
    List<Long> transactionsBefore(GroupQueueKey queue, long beginIndex) {
        Map<Long, Long> staged = transactionsByQueue.getOrDefault(queue, Map.of());
        long logIndex = staged.getOrDefault(beginIndex, Long.MAX_VALUE);
        return staged.entrySet().stream()
                .filter(other -> other.getValue() < logIndex)
                .map(Map.Entry::getKey)
                .toList();
    }

    Map<GroupQueueKey, CommittedOffset> of(long beginIndex) {
        return byTransaction.getOrDefault(beginIndex, Map.of());
    }

    /** Returns by how many bytes the transaction has grown. */
    long put(long beginIndex, GroupQueueKey queue, CommittedOffset offset, long logIndex) {
        CommittedOffset old = of(beginIndex).get(queue);
        add(beginIndex, queue, offset, logIndex);
        byte[] metadata = offset.metadata().getBytes(UTF_8);
        writes.put(
                key(beginIndex, queue),
                ByteBuffer.allocate(20 + metadata.length)
                        .putLong(offset.offset())
                        .putInt(offset.epoch())
                        .putLong(logIndex)
                        .put(metadata)
                        .array());
        return bytesOf(queue, offset) - (old == null ? 0 : bytesOf(queue, old));
    }

    private void add(long beginIndex, GroupQueueKey queue, CommittedOffset offset, long logIndex) {
        byTransaction.computeIfAbsent(beginIndex, index -> new TreeMap<>(ORDER)).put(queue, offset);
        transactionsByQueue
                .computeIfAbsent(queue, key -> new ConcurrentHashMap<>())
                .put(beginIndex, logIndex);
    }

    /** Removes an offset that is staged, and returns its size. */
    long remove(long beginIndex, GroupQueueKey queue) {
        CommittedOffset offset = Objects.requireNonNull(of(beginIndex).remove(queue));
        byTransaction.computeIfPresent(beginIndex, (index, offsets) -> offsets.isEmpty() ? null : offsets);
        transactionsByQueue.computeIfPresent(
                queue, (key, indexes) -> indexes.remove(beginIndex) != null && indexes.isEmpty() ? null : indexes);
        writes.delete(key(beginIndex, queue));
        return bytesOf(queue, offset);
    }

    private static byte[] key(long beginIndex, GroupQueueKey queue) {
        byte[] group = queue.group().getBytes(UTF_8);
        return KeyRange.STAGED_OFFSETS
                .newKey(16 + group.length)
                .putLong(beginIndex)
                .putInt(queue.topicId())
                .putInt(queue.queueId())
                .put(group)
                .array();
    }
}
