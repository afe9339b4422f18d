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

/** The rows of entries whose messages wait in the log. Each is written once in a run, however often it changes. */
final class HeldEntries {

    private static final long RECENT_BYTES_MAX = 4 << 20;

    /** Of heap, for each row in memory, beside its bytes. */
    private static final int ROW_OVERHEAD_BYTES = 200;

    /** The leader finds out by itself what is to be forgotten later than this. */
    private static final long SOON_MILLIS = 60_000;

    /** @param after empty once it is forgotten */
    private record Change(Optional<HeldEntry> before, Optional<HeldEntry> after) {

        /** A row that has nothing to say is not stored. */
        Optional<HeldEntry> stored() {
            return after.filter(row -> !row.isOver(0));
        }
    }

    private final StateStore store;

    /** Never other than in the store: filled by the applier alone, which takes a row out before it writes it. */
    private final RecentlyUsed<HeldEntry> recent =
            new RecentlyUsed<>(RECENT_BYTES_MAX, row -> row.encode().length + ROW_OVERHEAD_BYTES);

    /** Of the current run, by log index. */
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

    /** Visits the rows of entries in [from, to), ascending, until the visitor returns false. */
    void scan(long fromIndex, long toIndex, Predicate<HeldEntry> visitor) {
        store.scan(
                Family.META,
                Keys.ofEntry(fromIndex),
                Keys.ofEntry(toIndex),
                (key, value) -> visitor.test(HeldEntry.decode(Keys.numberOf(key), value)));
    }

    /** The same for all, from the newest to the oldest. */
    void scanBackwards(Predicate<HeldEntry> visitor) {
        store.scanBackwards(
                Family.META,
                Keys.ofEntry(0),
                Keys.ofEntry(Long.MAX_VALUE),
                (key, value) -> visitor.test(HeldEntry.decode(Keys.numberOf(key), value)));
    }

    // ---- applier thread ----

    /** With what the run has changed so far. */
    Optional<HeldEntry> current(long logIndex) {
        Change change = changes.get(logIndex);
        return change == null ? find(logIndex) : change.after;
    }

    void add(HeldEntry row) {
        changes.put(row.logIndex(), new Change(Optional.empty(), Optional.of(row)));
    }

    /** A row that exists, to be changed. */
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
     * The first entry in [from, to) of which a message still waits in the log, with what the run has changed. Reads no
     * rows: there may be millions that only remember ends.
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
     * Writes what the run changed.
     *
     * @param nowMillis entry time of the last change
     * @param timed gets the times in the index of which the leader must be told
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
            // With the row, so that a scan sees one state: else it could miss messages that get rows of their own.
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

    /** The store has what the run changed. */
    void visible() {
        changes.forEach((logIndex, change) -> change.stored().ifPresent(row -> recent.keep(logIndex, row)));
        changes.clear();
    }

    /** The store was replaced. */
    void reload() {
        changes.clear();
        recent.clear();
    }
}
