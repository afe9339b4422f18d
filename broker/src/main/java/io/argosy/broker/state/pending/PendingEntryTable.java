package io.argosy.broker.state.pending;

import io.argosy.broker.state.store.LogIndexLruCache;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongConsumer;
import java.util.function.Predicate;

/**
 * Keeps one state store row for each log entry that holds delayed or transactional messages. A row is written only once
 * per batch of applied log entries, however often it changes within that batch.
 */
final class PendingEntryTable {

    private static final long CACHE_BYTES_MAX = 4 << 20;

    /** The estimated heap overhead of each cached row. */
    private static final int ROW_OVERHEAD_BYTES = 200;

    /**
     * The state remembers for a limited time that a message was committed or canceled, and the leader then deletes that
     * record. If a new record expires within this duration, the leader is notified right away. It finds all other
     * records through periodic scans.
     */
    private static final long OUTCOME_EXPIRY_LOOKAHEAD_MILLIS = 60_000;

    /**
     * A log entry's row before and after the batch of log entries that is being applied.
     *
     * @param after empty if the row is deleted
     */
    private record Change(Optional<PendingEntryRow> before, Optional<PendingEntryRow> after) {

        /** Empty if the row has neither a pending message nor a commit or cancellation to remember. */
        Optional<PendingEntryRow> rowToStore() {
            return after.filter(row -> !row.isExpired(0));
        }
    }

    private final StateStore store;

    /** Never stale: only the applier thread fills it, and evicts a row before changing it in the store. */
    private final LogIndexLruCache<PendingEntryRow> rowCache =
            new LogIndexLruCache<>(CACHE_BYTES_MAX, row -> row.encode().length + ROW_OVERHEAD_BYTES);

    /** The unwritten changes of the batch that is being applied, by log index. */
    private final Map<Long, Change> changes = new HashMap<>();

    PendingEntryTable(StateStore store) {
        this.store = store;
    }

    // The following methods may be called on any thread.

    Optional<PendingEntryRow> find(long logIndex) {
        return rowCache.get(logIndex)
                .or(() -> store.get(Family.META, PendingMessageKeys.ofEntry(logIndex))
                        .map(value -> PendingEntryRow.decode(logIndex, value)));
    }

    /** Visits the rows with log indexes in [fromIndex, toIndex) in ascending order, until the visitor returns false. */
    void scan(long fromIndex, long toIndex, Predicate<PendingEntryRow> visitor) {
        store.scan(
                Family.META,
                PendingMessageKeys.ofEntry(fromIndex),
                PendingMessageKeys.ofEntry(toIndex),
                (key, value) ->
                        visitor.test(PendingEntryRow.decode(PendingMessageKeys.ticketOrLogIndexOf(key), value)));
    }

    /** Visits all rows from newest to oldest, until the visitor returns false. */
    void scanBackwards(Predicate<PendingEntryRow> visitor) {
        store.scanBackwards(
                Family.META,
                PendingMessageKeys.ofEntry(0),
                PendingMessageKeys.ofEntry(Long.MAX_VALUE),
                (key, value) ->
                        visitor.test(PendingEntryRow.decode(PendingMessageKeys.ticketOrLogIndexOf(key), value)));
    }

    // The following methods are called only on the applier thread.

    Optional<PendingEntryRow> findIncludingUnwritten(long logIndex) {
        Change change = changes.get(logIndex);
        return change == null ? find(logIndex) : change.after;
    }

    void add(PendingEntryRow row) {
        changes.put(row.logIndex(), new Change(Optional.empty(), Optional.of(row)));
    }

    /** Returns a copy of an existing row, which is written to the store with the batch that is being applied. */
    PendingEntryRow mutableRow(long logIndex) {
        return changeOf(logIndex).after.orElseThrow();
    }

    void deleteRow(long logIndex) {
        changes.put(logIndex, new Change(changeOf(logIndex).before, Optional.empty()));
    }

    private Change changeOf(long logIndex) {
        return changes.computeIfAbsent(logIndex, first -> {
            Optional<PendingEntryRow> before = find(logIndex);
            return new Change(before, before.map(PendingEntryRow::copy));
        });
    }

    private static boolean hasPendingMessages(Optional<PendingEntryRow> row) {
        return row.filter(found -> found.pendingCount() > 0).isPresent();
    }

    /**
     * Returns the first log index in [fromIndex, toIndex) whose entry holds a delayed or transactional message that is
     * still waiting. Changes that are not written yet are included.
     *
     * <p>Each such entry has a marker key, and only those keys are scanned. Scanning the rows would be slow, because
     * millions of them may describe only finished messages.
     */
    OptionalLong firstPendingLogIndex(long fromIndex, long toIndex) {
        long[] first = {toIndex};
        changes.forEach((logIndex, change) -> {
            if (hasPendingMessages(change.after)) {
                first[0] = Math.min(first[0], logIndex);
            }
        });
        if (fromIndex < first[0]) {
            store.scan(
                    Family.META,
                    PendingMessageKeys.pinnedLogEntryKey(fromIndex),
                    PendingMessageKeys.pinnedLogEntryKey(first[0]),
                    (key, value) -> {
                        boolean changed = changes.containsKey(PendingMessageKeys.ticketOrLogIndexOf(key));
                        first[0] = changed ? first[0] : PendingMessageKeys.ticketOrLogIndexOf(key);
                        return changed;
                    });
        }
        return first[0] < toIndex ? OptionalLong.of(first[0]) : OptionalLong.empty();
    }

    /**
     * Adds all changed rows and their index keys to the store write batch.
     *
     * @param nowMillis the timestamp of the log entry that made the last change
     * @param timed receives each time at which the leader must act, because a delayed message is due or a row expires
     */
    void writeChanges(StateStore.Batch batch, long nowMillis, LongConsumer timed) {
        changes.forEach((logIndex, change) -> {
            rowCache.remove(logIndex);
            Optional<PendingEntryRow> after = change.rowToStore();
            if (hasPendingMessages(after) && !hasPendingMessages(change.before)) {
                batch.put(Family.META, PendingMessageKeys.pinnedLogEntryKey(logIndex), new byte[0]);
            } else if (!hasPendingMessages(after) && hasPendingMessages(change.before)) {
                batch.delete(Family.META, PendingMessageKeys.pinnedLogEntryKey(logIndex));
            }
            Optional<byte[]> key = after.map(PendingEntryTable::indexKeyOf);
            change.before
                    .map(PendingEntryTable::indexKeyOf)
                    .filter(old -> key.isEmpty() || !Arrays.equals(old, key.get()))
                    .ifPresent(old -> batch.delete(Family.META, old));
            if (after.isEmpty()) {
                change.before.ifPresent(gone -> batch.delete(Family.META, PendingMessageKeys.ofEntry(logIndex)));
                return;
            }
            PendingEntryRow row = after.get();
            batch.put(Family.META, PendingMessageKeys.ofEntry(logIndex), row.encode());
            // The time index holds a full copy of the row, so that a scan of the index needs no second lookup. A second
            // lookup could miss messages that are concurrently moved from this shared row to rows of their own.
            batch.put(Family.META, key.orElseThrow(), row.encode());
            if (!row.hasOpenTransactions()
                    && (row.pendingCount() > 0 || row.isExpired(nowMillis + OUTCOME_EXPIRY_LOOKAHEAD_MILLIS))) {
                timed.accept(row.nextDueMillis());
            }
        });
    }

    private static byte[] indexKeyOf(PendingEntryRow row) {
        return PendingMessageKeys.entryIndexKey(
                row.hasOpenTransactions() ? PendingMessageKeys.HALF_MESSAGE_INDEX : PendingMessageKeys.TIME_INDEX,
                row.nextDueMillis(),
                row.logIndex());
    }

    boolean isChanged() {
        return !changes.isEmpty();
    }

    /** Caches the changed rows. Called after the changes have been written to the store. */
    void publishChanges() {
        changes.forEach((logIndex, change) -> change.rowToStore().ifPresent(row -> rowCache.put(logIndex, row)));
        changes.clear();
    }

    /** Discards all cached state, after the store was restored from a snapshot. */
    void reload() {
        changes.clear();
        rowCache.clear();
    }
}
