package io.argosy.broker.state.transaction;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.store.StoreWriteBuffer;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Remembers each transactional ID for at least {@link #RETENTION} after its last use. When it is full, the user with the most IDs
 * loses the least recently used one. An ID with an open transaction stays. A row ends with the log index and time of its
 * <i>renewal</i>, from which its age counts. The applier thread writes, and ends its batch after each change; any thread may read.
 */
public final class TransactionalIdStore {

    public static final int IDS_MAX = 1_000_000;
    public static final Duration RETENTION = Duration.ofDays(7);

    /** An ID in use is renewed only this often, so that most steps change one row instead of three. */
    private static final long RENEWAL_MILLIS = 60_000;

    /** More than a new ID adds, so that expired IDs do not accumulate. */
    private static final int EXPIRED_PER_NEW_ID_MAX = 4;

    private record Row(TransactionalProducer producer, long renewalIndex, long renewalMillis) {
        static Row decode(String id, byte[] value) {
            ByteBuffer in = ByteBuffer.wrap(value);
            return new Row(TransactionalProducer.readFrom(id, in), in.getLong(), in.getLong());
        }
    }

    private final StateStore store;
    private final StoreWriteBuffer writes;
    private final int idsMax;
    private final Map<Long, Integer> countsByUser = new TreeMap<>();

    /** Lower bounds, which only keep scans from passing the tombstones of earlier renewals. */
    private final Map<Long, Long> oldestRenewalByUser = new HashMap<>();

    private int count;

    TransactionalIdStore(StateStore store, StoreWriteBuffer writes, int idsMax) {
        this.store = store;
        this.writes = writes;
        this.idsMax = idsMax;
    }

    void reload() {
        countsByUser.clear();
        oldestRenewalByUser.clear();
        store.scan(KeyRange.TRANSACTIONAL_ID_COUNTS, (key, value) -> {
            countsByUser.put(
                    ByteBuffer.wrap(key).getLong(1), ByteBuffer.wrap(value).getInt());
            return true;
        });
        count = countsByUser.values().stream().mapToInt(Integer::intValue).sum();
    }

    boolean isEmpty() {
        return count == 0;
    }

    Optional<TransactionalProducer> find(String id) {
        return findRow(id).map(Row::producer);
    }

    /** Visits the IDs in the order of their bytes, until the visitor returns false. */
    void scan(String fromId, Predicate<TransactionalProducer> visitor) {
        store.scan(
                Family.RECENT_IDS,
                idKey(fromId),
                KeyRange.TRANSACTIONAL_IDS.end(),
                (key, value) -> visitor.test(Row.decode(new String(key, 1, key.length - 1, UTF_8), value).producer));
    }

    private Optional<Row> findRow(String id) {
        return store.get(Family.RECENT_IDS, idKey(id)).map(value -> Row.decode(id, value));
    }

    /** Call it once per log entry. */
    void put(TransactionalProducer producer, long logIndex, long nowMillis) {
        Row old = findRow(producer.transactionalId()).orElse(null);
        if (old == null) {
            int before = count;
            deleteOldest(
                    producer.userHash(), EXPIRED_PER_NEW_ID_MAX, nowMillis - RETENTION.toMillis() - RENEWAL_MILLIS);
            if (count == before && count >= idsMax) {
                deleteOldest(
                        Collections.max(countsByUser.entrySet(), Map.Entry.comparingByValue())
                                .getKey(),
                        1,
                        Long.MAX_VALUE);
            }
        }
        Row row = new Row(producer, logIndex, nowMillis);
        if (old != null
                && old.producer.userHash() == producer.userHash()
                && nowMillis - old.renewalMillis < RENEWAL_MILLIS) {
            row = new Row(producer, old.renewalIndex, old.renewalMillis);
        } else {
            if (old != null) {
                deleteRenewal(old);
            }
            writes.put(
                    renewalKey(producer.userHash(), logIndex),
                    producer.transactionalId().getBytes(UTF_8));
            addToCount(producer.userHash(), 1);
        }
        write(row);
    }

    /** Changes a stored ID without renewing it. */
    void update(TransactionalProducer producer) {
        Row old = findRow(producer.transactionalId()).orElseThrow();
        write(new Row(producer, old.renewalIndex, old.renewalMillis));
    }

    private void write(Row row) {
        writes.put(
                idKey(row.producer.transactionalId()),
                row.producer
                        .writeTo(ByteBuffer.allocate(TransactionalProducer.ENCODED_BYTES + 16))
                        .putLong(row.renewalIndex)
                        .putLong(row.renewalMillis)
                        .array());
    }

    private void deleteOldest(long userHash, int rowsMax, long beforeMillis) {
        int countMin = count - rowsMax;
        boolean[] isFirst = {true};
        store.scan(
                Family.RECENT_IDS,
                renewalKey(userHash, oldestRenewalByUser.getOrDefault(userHash, 0L)),
                renewalKey(userHash, Long.MAX_VALUE),
                (key, value) -> {
                    Row row = findRow(new String(value, UTF_8)).orElseThrow();
                    if (isFirst[0]) {
                        oldestRenewalByUser.put(userHash, row.renewalIndex);
                        isFirst[0] = false;
                    }
                    if (row.renewalMillis < beforeMillis && row.producer.state() != TransactionalProducer.State.OPEN) {
                        writes.delete(idKey(row.producer.transactionalId()));
                        deleteRenewal(row);
                    }
                    return row.renewalMillis < beforeMillis && count > countMin;
                });
    }

    private void deleteRenewal(Row row) {
        writes.delete(renewalKey(row.producer.userHash(), row.renewalIndex));
        addToCount(row.producer.userHash(), -1);
    }

    private void addToCount(long userHash, int change) {
        count += change;
        int ofUser = countsByUser.merge(userHash, change, Integer::sum);
        byte[] key =
                KeyRange.TRANSACTIONAL_ID_COUNTS.newKey(8).putLong(userHash).array();
        if (ofUser == 0) {
            countsByUser.remove(userHash);
            oldestRenewalByUser.remove(userHash);
            writes.delete(key);
        } else {
            writes.put(key, ByteBuffer.allocate(4).putInt(ofUser).array());
        }
    }

    private static byte[] idKey(String id) {
        byte[] bytes = id.getBytes(UTF_8);
        return KeyRange.TRANSACTIONAL_IDS.newKey(bytes.length).put(bytes).array();
    }

    private static byte[] renewalKey(long userHash, long logIndex) {
        return KeyRange.TRANSACTIONAL_ID_RENEWALS
                .newKey(16)
                .putLong(userHash)
                .putLong(logIndex)
                .array();
    }
}
