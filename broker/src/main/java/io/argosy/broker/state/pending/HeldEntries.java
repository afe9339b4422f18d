package io.argosy.broker.state.pending;

import io.argosy.broker.state.store.RecentlyUsed;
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
 * Stores one row for each log entry that holds pending messages. A row is written once per apply batch, however often
 * it changes.
 */
final class HeldEntries {

    private static final long RECENT_BYTES_MAX = 4 << 20;

    /** The estimated heap overhead of each cached row. */
    private static final int ROW_OVERHEAD_BYTES = 200;

    /** The leader is notified only of outcome records that expire within this time. It finds later ones by itself. */
    private static final long SOON_MILLIS = 60_000;

    /**
     * The state of a row before and after the current apply batch.
     *
     * @param after empty if the row is deleted
     */
    private record Change(Optional<HeldEntry> before, Optional<HeldEntry> after) {

        /** Returns the row to store; empty if it has neither pending messages nor outcome records. */
        Optional<HeldEntry> stored() {
            return after.filter(row -> !row.isOver(0));
        }
    }

    private final StateStore store;

    /** A cache that always matches the store: only the applier fills it, and it evicts a row before writing it. */
    private final RecentlyUsed<HeldEntry> recent =
            new RecentlyUsed<>(RECENT_BYTES_MAX, row -> row.encode().length + ROW_OVERHEAD_BYTES);

    /** The changes of the current apply batch, by log index. */
    private final Map<Long, Change> changes = new HashMap<>();

    HeldEntries(StateStore store) {
        this.store = store;
    }

    // ---- any thread ----

    Optional<HeldEntry> find(long logIndex) {
        return recent.get(logIndex)
                .or(() ->
                        store.get(Family.META, Keys.ofEntry(logIndex)).map(value -> HeldEntry.decode(logIndex, value)));
    }

    /** Visits the rows with log indexes in [fromIndex, toIndex) in ascending order, until the visitor returns false. */
    void scan(long fromIndex, long toIndex, Predicate<HeldEntry> visitor) {
        store.scan(
                Family.META,
                Keys.ofEntry(fromIndex),
                Keys.ofEntry(toIndex),
                (key, value) -> visitor.test(HeldEntry.decode(Keys.numberOf(key), value)));
    }

    /** Visits all rows from newest to oldest, until the visitor returns false. */
    void scanBackwards(Predicate<HeldEntry> visitor) {
        store.scanBackwards(
                Family.META,
                Keys.ofEntry(0),
                Keys.ofEntry(Long.MAX_VALUE),
                (key, value) -> visitor.test(HeldEntry.decode(Keys.numberOf(key), value)));
    }

    // ---- applier thread ----

    /** Returns an entry's row, including the changes of the current apply batch. */
    Optional<HeldEntry> current(long logIndex) {
        Change change = changes.get(logIndex);
        return change == null ? find(logIndex) : change.after;
    }

    void add(HeldEntry row) {
        changes.put(row.logIndex(), new Change(Optional.empty(), Optional.of(row)));
    }

    /** Returns a mutable copy of an existing row, which is written with the current apply batch. */
    HeldEntry change(long logIndex) {
        return changeOf(logIndex).after.orElseThrow();
    }

    void forget(long logIndex) {
        changes.put(logIndex, new Change(changeOf(logIndex).before, Optional.empty()));
    }

    private Change changeOf(long logIndex) {
        return changes.computeIfAbsent(logIndex, first -> {
            Optional<HeldEntry> before = find(logIndex);
            return new Change(before, before.map(HeldEntry::copy));
        });
    }

    private static boolean waits(Optional<HeldEntry> row) {
        return row.filter(found -> found.waiting() > 0).isPresent();
    }

    /**
     * Returns the first log index in [fromIndex, toIndex) that still holds a pending message, including the changes of
     * the current apply batch. It scans marker keys, because millions of rows may hold only outcome records.
     */
    OptionalLong firstWaiting(long fromIndex, long toIndex) {
        long[] first = {toIndex};
        changes.forEach((logIndex, change) -> {
            if (waits(change.after)) {
                first[0] = Math.min(first[0], logIndex);
            }
        });
        if (fromIndex < first[0]) {
            store.scan(Family.META, Keys.inLog(fromIndex), Keys.inLog(first[0]), (key, value) -> {
                boolean changed = changes.containsKey(Keys.numberOf(key));
                first[0] = changed ? first[0] : Keys.numberOf(key);
                return changed;
            });
        }
        return first[0] < toIndex ? OptionalLong.of(first[0]) : OptionalLong.empty();
    }

    /**
     * Writes the changes of the current apply batch.
     *
     * @param nowMillis the entry time of the last change
     * @param timed receives the indexed times that the leader must be notified of
     */
    void index(StateStore.Batch batch, long nowMillis, LongConsumer timed) {
        changes.forEach((logIndex, change) -> {
            recent.drop(logIndex);
            Optional<HeldEntry> after = change.stored();
            if (waits(after) && !waits(change.before)) {
                batch.put(Family.META, Keys.inLog(logIndex), new byte[0]);
            } else if (!waits(after) && waits(change.before)) {
                batch.delete(Family.META, Keys.inLog(logIndex));
            }
            Optional<byte[]> key = after.map(HeldEntries::keyInIndex);
            change.before
                    .map(HeldEntries::keyInIndex)
                    .filter(old -> key.isEmpty() || !Arrays.equals(old, key.get()))
                    .ifPresent(old -> batch.delete(Family.META, old));
            if (after.isEmpty()) {
                change.before.ifPresent(gone -> batch.delete(Family.META, Keys.ofEntry(logIndex)));
                return;
            }
            HeldEntry row = after.get();
            batch.put(Family.META, Keys.ofEntry(logIndex), row.encode());
            // The index holds a copy of the row, so that a scan sees one consistent state. Otherwise it could miss
            // messages that are moving to their own rows.
            batch.put(Family.META, key.orElseThrow(), row.encode());
            if (!row.hasOpenTransactions() && (row.waiting() > 0 || row.isOver(nowMillis + SOON_MILLIS))) {
                timed.accept(row.nextMillis());
            }
        });
    }

    private static byte[] keyInIndex(HeldEntry row) {
        return Keys.entryInIndex(row.hasOpenTransactions() ? Keys.HALF : Keys.TIME, row.nextMillis(), row.logIndex());
    }

    boolean isChanged() {
        return !changes.isEmpty();
    }

    /** Caches the changed rows, once the apply batch is in the store. */
    void visible() {
        changes.forEach((logIndex, change) -> change.stored().ifPresent(row -> recent.keep(logIndex, row)));
        changes.clear();
    }

    /** Discards all cached state, after the store was restored from a snapshot. */
    void reload() {
        changes.clear();
        recent.clear();
    }
}
