package io.argosy.broker.state.pending;

import static io.argosy.broker.state.store.StateStore.Family.META;

import io.argosy.broker.state.command.CancelPendingMessage;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CopyPendingToStore;
import io.argosy.broker.state.command.ExpirePendingOutcomes;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.pending.PendingMessage.State;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StoreWriteBuffer;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * The replicated state of delayed and half messages. The state store has either one row for all messages of a log entry
 * or one row per message (see the package documentation), but callers always see individual messages. Rows are read on
 * demand, so their number does not affect startup time.
 */
public final class PendingMessageTable implements CommandApplier {

    /** Delayed messages of a log entry share one row if their delivery times differ by less than this. */
    public static final int SPREAD_MILLIS = PendingEntryRow.SPREAD_MILLIS;

    /** The result of canceling a pending message. */
    public enum CancelResult {
        DONE,
        /** The message had already been canceled. */
        AGAIN,
        /** The message is not pending: it was already enqueued, or its topic was deleted. */
        GONE,
        /** The message's transaction was already committed. */
        COMMITTED,
        /** The given message ID (ticket) belongs to a message of another topic. */
        OTHER_TOPIC
    }

    /** The number and total size of all pending messages. */
    public record Totals(long messages, long bytes) {}

    private final StateStore store;
    private final FeatureLevel features;
    private final PendingEntryTable entries;
    private final List<LongConsumer> listeners = new CopyOnWriteArrayList<>();
    private volatile Totals totals = new Totals(0, 0);

    // The changes that are not written to the store yet. Later entries in the same batch must see them.
    private final Map<Long, Optional<PendingMessage>> changed = new HashMap<>();
    private final StoreWriteBuffer writes = new StoreWriteBuffer(META);
    private long earliestMillis = Long.MAX_VALUE;
    private long runMillis;

    /** Loads the persisted state from the store. */
    public PendingMessageTable(StateStore store, FeatureLevel features) {
        this.store = store;
        this.features = features;
        this.entries = new PendingEntryTable(store);
        reload(store);
    }

    @Override
    public void reload(StateStore source) {
        entries.reload();
        changed.clear();
        writes.clear();
        earliestMillis = Long.MAX_VALUE;
        totals = source.get(META, PendingMessageKeys.totals())
                .map(ByteBuffer::wrap)
                .map(value -> new Totals(value.getLong(), value.getLong()))
                .orElse(new Totals(0, 0));
    }

    // ---- any thread ----

    public Totals totals() {
        return totals;
    }

    /**
     * Registers a listener for the earliest due time that each apply batch adds to the index. The listener runs on the
     * applier thread and must not block.
     */
    public void onScheduled(LongConsumer listener) {
        listeners.add(listener);
    }

    /**
     * Looks up a message by its ID (ticket). The result has no bytes while they are {@linkplain PendingMessage#isInLog
     * only in the log}.
     */
    public Optional<PendingMessage> find(long ticket) {
        // Check the log entry's shared row first, because a message may concurrently move from there to a separate row,
        // but never back.
        return inRow(entries.find(PendingMessage.logIndexOf(ticket)), ticket).or(() -> ownRow(ticket));
    }

    /**
     * Returns a caching variant of {@link #find}, for looking up many messages on one thread. It reads each log entry's
     * row only once, so it can return a message as pending that has ended since.
     */
    public LongFunction<Optional<PendingMessage>> cachingFinder() {
        Map<Long, Optional<PendingEntryRow>> rows = new HashMap<>();
        return ticket -> inRow(rows.computeIfAbsent(PendingMessage.logIndexOf(ticket), entries::find), ticket)
                .or(() -> ownRow(ticket));
    }

    private static Optional<PendingMessage> inRow(Optional<PendingEntryRow> entry, long ticket) {
        return entry.flatMap(row -> row.find(PendingMessage.ordinalOf(ticket)));
    }

    private Optional<PendingMessage> ownRow(long ticket) {
        return store.get(META, PendingMessageKeys.ofMessage(ticket)).map(value -> PendingMessage.decode(ticket, value));
    }

    /**
     * Visits the IDs (tickets) of pending messages in order of due time, until the visitor returns false. If a log
     * entry has a pending message that is due before the range, its later messages are omitted; {@link #onScheduled}
     * reports them once that message is no longer pending.
     *
     * @param fromMillis the start of the range, inclusive
     * @param toMillis the end of the range, exclusive
     */
    public void scan(long fromMillis, long toMillis, Predicate<DueTicket> visitor) {
        PendingIndexScan.run(store, PendingMessageKeys.TIME, new DueTicket(fromMillis, 0), toMillis, visitor);
    }

    /** Visits the IDs (tickets) of pending messages in order of due time, starting at the given time and ID. */
    public void scan(DueTicket from, long toMillis, Predicate<DueTicket> visitor) {
        PendingIndexScan.run(store, PendingMessageKeys.TIME, from, toMillis, visitor);
    }

    /** Visits the IDs (tickets) of half messages in order of arrival time, until the visitor returns false. */
    public void scanHalves(long fromMillis, long toMillis, Predicate<DueTicket> visitor) {
        PendingIndexScan.run(store, PendingMessageKeys.HALF, new DueTicket(fromMillis, 0), toMillis, visitor);
    }

    /** Visits the IDs (tickets) of half messages in order of arrival time, starting at the given time and ID. */
    public void scanHalves(DueTicket from, long toMillis, Predicate<DueTicket> visitor) {
        PendingIndexScan.run(store, PendingMessageKeys.HALF, from, toMillis, visitor);
    }

    /**
     * Visits the messages that are pending in log entries [fromIndex, toIndex) in log order, until the visitor returns
     * false.
     */
    public void scanInLog(long fromIndex, long toIndex, Predicate<PendingMessage> visitor) {
        if (totals.messages > 0) {
            entries.scan(fromIndex, toIndex, row -> visit(row, visitor));
        }
    }

    /** Visits all messages that are pending in the log, newest entry first, until the visitor returns false. */
    public void scanInLogBackwards(Predicate<PendingMessage> visitor) {
        entries.scanBackwards(row -> visit(row, visitor));
    }

    private static boolean visit(PendingEntryRow row, Predicate<PendingMessage> visitor) {
        return row.pendingCount() == 0
                || IntStream.range(0, row.count())
                        .mapToObj(row::find)
                        .allMatch(message -> message.filter(PendingMessage::isPending)
                                .map(visitor::test)
                                .orElse(true));
    }

    /**
     * Visits the messages that are stored individually in the state store, including records of commits and
     * cancellations, until the visitor returns false. The order is by message ID (ticket), ascending or descending.
     *
     * @param fromTicket the start of the range, inclusive
     * @param toTicket the end of the range, exclusive
     */
    public void scanOwnRows(long fromTicket, long toTicket, boolean newestFirst, Predicate<PendingMessage> visitor) {
        BiPredicate<byte[], byte[]> each =
                (key, value) -> visitor.test(PendingMessage.decode(PendingMessageKeys.numberOf(key), value));
        byte[] from = PendingMessageKeys.ofMessage(fromTicket);
        byte[] to = PendingMessageKeys.ofMessage(toTicket);
        if (newestFirst) {
            store.scanBackwards(META, from, to, each);
        } else {
            store.scan(META, from, to, each);
        }
    }

    /**
     * The ID (ticket) of a pending message, and the time at which it needs action. Instances sort in scan order: by
     * time, then by ticket.
     */
    public record DueTicket(long millis, long ticket) implements Comparable<DueTicket> {

        @Override
        public int compareTo(DueTicket other) {
            return millis == other.millis ? Long.compare(ticket, other.ticket) : Long.compare(millis, other.millis);
        }
    }

    /** Returns the first due time at or after the given time; empty if there is none. */
    public OptionalLong nextTime(long fromMillis) {
        long[] found = {-1};
        scan(fromMillis, Long.MAX_VALUE, due -> {
            found[0] = due.millis;
            return false;
        });
        return found[0] < 0 ? OptionalLong.empty() : OptionalLong.of(found[0]);
    }

    // ---- applier thread ----

    /**
     * Stores all messages of a log entry as pending, until their delivery time or the end of their transaction. Each
     * message's ID (ticket) is derived from the log index and its position in the entry.
     */
    public void hold(long logIndex, PendingMessageBatch batch, long entryTimeMillis) {
        Optional<PendingEntryRow> row = features.isOn(Feature.WAITING_IN_LOG)
                ? PendingEntryRow.of(logIndex, batch, entryTimeMillis)
                : Optional.empty();
        if (row.isPresent()) {
            entries.add(row.get());
            count(batch.count(), row.get().pendingBytes());
            return;
        }
        for (int i = 0; i < batch.count(); i++) {
            holdAlone(PendingMessage.ticket(logIndex, i), batch, i, entryTimeMillis);
        }
    }

    /** Stores one message of a log entry as pending, in a separate row of the state store. */
    public void holdAlone(long ticket, PendingMessageBatch batch, int ordinal, long entryTimeMillis) {
        PendingReleaseCondition until = batch.until(ordinal);
        boolean half = until instanceof PendingReleaseCondition.Commit;
        add(new PendingMessage(
                ticket,
                until instanceof PendingReleaseCondition.Time time ? time.millis() : entryTimeMillis,
                batch.topicId(),
                batch.queueId(),
                batch.tagHash(ordinal),
                half ? State.HALF : State.WAITS,
                half ? batch.user() : "",
                batch.message(ordinal)));
    }

    private void add(PendingMessage message) {
        put(message);
        writes.put(keyInIndex(message), new byte[0]);
        count(1, message.bytes().remaining());
        if (message.state() == State.WAITS) {
            timed(message.dueMillis());
        }
    }

    /**
     * Ends a message's pending state, because it is due or its transaction committed. Returns false if it was no longer
     * pending, because another entry came first or this entry is a duplicate.
     */
    public boolean take(long ticket, long entryTimeMillis) {
        runMillis = entryTimeMillis;
        Optional<PendingMessage> message = current(ticket).filter(PendingMessage::isPending);
        message.ifPresent(found -> {
            if (found.state() == State.HALF) {
                end(found, found.ended(State.COMMITTED, entryTimeMillis));
            } else if (found.isInLog()) {
                settle(found, row -> row.untrack(found.ordinal()));
            } else {
                remove(found, found.dueMillis());
                count(-1, -found.bytes().remaining());
            }
        });
        return message.isPresent();
    }

    /** Replaces a pending message with a record of its commit or cancellation, which expires later. */
    private void end(PendingMessage message, PendingMessage ended) {
        if (message.isInLog()) {
            settle(message, row -> row.end(ended));
            return;
        }
        put(ended);
        writes.delete(keyInIndex(message));
        writes.put(
                PendingMessageKeys.inIndex(PendingMessageKeys.TIME, ended.expiryMillis(), message.ticket()),
                new byte[0]);
        count(-1, -message.bytes().remaining());
        if (ended.state() == State.WITHDRAWN) {
            // Notify the leader of the record's expiry time. It is already in the past if the transaction was open for
            // over a day.
            timed(ended.expiryMillis());
        }
    }

    /** Updates the entry's row and the totals for a message that is no longer pending in the log. */
    private void settle(PendingMessage message, Consumer<PendingEntryRow> how) {
        PendingEntryRow row = entries.change(message.logIndex());
        long bytesBefore = row.pendingBytes();
        how.accept(row);
        count(-1, row.pendingBytes() - bytesBefore);
    }

    /**
     * Returns the highest log index that may be trimmed. A trim stops before the first entry that still holds a pending
     * message.
     *
     * @param trimmedIndex the log index of the previous trim
     */
    public long trimmable(long trimmedIndex, long wantedIndex) {
        if (totals.messages == 0) {
            return wantedIndex;
        }
        return entries.firstPending(trimmedIndex + 1, wantedIndex + 1).orElse(wantedIndex + 1) - 1;
    }

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(Command.Kind.WITHDRAW, Command.Kind.FORGET, Command.Kind.KEEP);
    }

    @Override
    public Object sequence(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        runMillis = entryTimeMillis;
        Command.Kind kind = Command.kindOf(payload);
        if (kind == Command.Kind.WITHDRAW) {
            return withdraw(CancelPendingMessage.decode(payload), entryTimeMillis);
        }
        if (kind == Command.Kind.KEEP) {
            CopyPendingToStore command = CopyPendingToStore.decode(payload);
            command.messages().forEach(this::copyToStore);
            command.batches().forEach(this::copyToStore);
        } else {
            ExpirePendingOutcomes.decode(payload)
                    .tickets()
                    .forEach(ticket -> current(ticket).ifPresent(message -> deleteIfExpired(message, entryTimeMillis)));
        }
        return NO_RESULT;
    }

    private void copyToStore(CopyPendingToStore.Batch kept) {
        PendingMessageBatch batch = PendingMessageBatch.of(kept.hold());
        for (int i = 0; i < batch.count(); i++) {
            copyToStore(new CopyPendingToStore.Message(
                    PendingMessage.ticket(kept.logIndex(), i), batch.tagHash(i), batch.message(i)));
        }
    }

    private void copyToStore(CopyPendingToStore.Message kept) {
        current(kept.ticket()).filter(PendingMessage::isInLog).ifPresent(message -> {
            // Add the copy before removing the original, so that the message count never drops to 0 in between. A
            // reader that sees 0 skips its scan.
            add(message.with(kept.tagHash(), kept.bytes()));
            settle(message, row -> row.untrack(message.ordinal()));
        });
    }

    /**
     * Deletes the record of a message's commit or cancellation if it has expired, and returns whether it did. Records
     * that share a row are deleted together, when the last one expires.
     */
    private boolean deleteIfExpired(PendingMessage message, long entryTimeMillis) {
        Optional<PendingEntryRow> row = entries.current(message.logIndex())
                .filter(found -> found.find(message.ordinal()).isPresent());
        boolean over = row.isPresent()
                ? row.get().isExpired(entryTimeMillis)
                : !message.isPending() && entryTimeMillis >= message.expiryMillis();
        if (over && row.isPresent()) {
            entries.forget(message.logIndex());
        } else if (over) {
            remove(message, message.expiryMillis());
        }
        return over;
    }

    private CancelResult withdraw(CancelPendingMessage command, long entryTimeMillis) {
        Optional<PendingMessage> found = current(command.ticket());
        if (found.isEmpty()) {
            return CancelResult.GONE;
        }
        PendingMessage message = found.get();
        if (message.topicId() != command.topicId()) {
            return CancelResult.OTHER_TOPIC;
        }
        if (deleteIfExpired(message, entryTimeMillis)) {
            return CancelResult.GONE;
        }
        if (!message.isPending()) {
            return message.state() == State.COMMITTED ? CancelResult.COMMITTED : CancelResult.AGAIN;
        }
        end(message, message.ended(State.WITHDRAWN, message.dueMillis()));
        return CancelResult.DONE;
    }

    private Optional<PendingMessage> current(long ticket) {
        return inRow(entries.current(PendingMessage.logIndexOf(ticket)), ticket).or(() -> {
            Optional<PendingMessage> known = changed.get(ticket);
            return known == null ? ownRow(ticket) : known;
        });
    }

    private void put(PendingMessage message) {
        changed.put(message.ticket(), Optional.of(message));
        writes.put(PendingMessageKeys.ofMessage(message.ticket()), message.encode());
    }

    private void remove(PendingMessage message, long timeMillis) {
        changed.put(message.ticket(), Optional.empty());
        writes.delete(PendingMessageKeys.ofMessage(message.ticket()));
        writes.delete(PendingMessageKeys.inIndex(PendingMessageKeys.TIME, timeMillis, message.ticket()));
    }

    private void timed(long millis) {
        earliestMillis = Math.min(earliestMillis, millis);
    }

    private void count(int messages, long bytes) {
        totals = new Totals(totals.messages + messages, totals.bytes + bytes);
    }

    @Override
    public void index(StateStore.Batch batch) {
        boolean changedRows = !writes.isEmpty();
        writes.drainTo(batch);
        entries.index(batch, runMillis, this::timed);
        if (changedRows || entries.isChanged()) {
            byte[] totalBytes = ByteBuffer.allocate(16)
                    .putLong(totals.messages)
                    .putLong(totals.bytes)
                    .array();
            batch.put(META, PendingMessageKeys.totals(), totalBytes);
        }
    }

    @Override
    public void visible() {
        entries.visible();
        changed.clear();
        if (earliestMillis != Long.MAX_VALUE) {
            long earliest = earliestMillis;
            earliestMillis = Long.MAX_VALUE;
            listeners.forEach(listener -> listener.accept(earliest));
        }
    }

    /** Returns the time index key of a pending message that is stored individually in the state store. */
    private static byte[] keyInIndex(PendingMessage message) {
        return PendingMessageKeys.inIndex(
                message.state() == State.HALF ? PendingMessageKeys.HALF : PendingMessageKeys.TIME,
                message.dueMillis(),
                message.ticket());
    }
}
