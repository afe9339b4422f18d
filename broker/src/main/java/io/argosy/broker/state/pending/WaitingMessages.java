package io.argosy.broker.state.pending;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Forget;
import io.argosy.broker.state.command.Keep;
import io.argosy.broker.state.command.Until;
import io.argosy.broker.state.command.Withdraw;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.pending.WaitingMessage.State;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.raft.Entry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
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
import org.jspecify.annotations.Nullable;

/**
 * Messages that wait for their time, or for the end of their transaction. The state says which do, in a row for their
 * entry or in one of their own (see the package); callers see single messages either way. A million of them costs a
 * start nothing.
 */
public final class WaitingMessages implements CommandApplier {

    /** Delayed messages of an entry share a row if their times lie less than this apart. */
    public static final int SPREAD_MILLIS = HeldEntry.SPREAD_MILLIS;

    /** What became of a withdrawal. */
    public enum Withdrawal {
        DONE,
        /** It had been withdrawn before. */
        AGAIN,
        /** It does not wait: it was delivered, or its topic was deleted. */
        GONE,
        /** Its transaction was committed. */
        COMMITTED,
        /** It waits for another topic. */
        OTHER_TOPIC
    }

    @SuppressWarnings("ArrayRecordComponent") // handed straight to the store, never compared
    private record Write(byte[] key, byte @Nullable [] value) {}

    /** How much waits. */
    public record Totals(long messages, long bytes) {}

    private final StateStore store;
    private final FeatureLevel features;
    private final HeldEntries entries;
    private final List<LongConsumer> listeners = new CopyOnWriteArrayList<>();
    private volatile Totals totals = new Totals(0, 0);

    // Of the current run: what follows in it must see what came before.
    private final Map<Long, Optional<WaitingMessage>> changed = new HashMap<>();
    private final List<Write> writes = new ArrayList<>();
    private long earliestMillis = Long.MAX_VALUE;
    private long runMillis;

    /** Loads what the store holds. */
    public WaitingMessages(StateStore store, FeatureLevel features) {
        this.store = store;
        this.features = features;
        this.entries = new HeldEntries(store);
        reload(store);
    }

    @Override
    public void reload(StateStore source) {
        entries.reload();
        changed.clear();
        writes.clear();
        earliestMillis = Long.MAX_VALUE;
        totals = source.get(Family.META, Keys.totals())
                .map(ByteBuffer::wrap)
                .map(value -> new Totals(value.getLong(), value.getLong()))
                .orElse(new Totals(0, 0));
    }

    // ---- any thread ----

    public Totals totals() {
        return totals;
    }

    /** Called on the applier thread with the earliest time that a run put into the index; must only hand it over. */
    public void onHeld(LongConsumer listener) {
        listeners.add(listener);
    }

    /** Without its bytes while it {@linkplain WaitingMessage#isInLog is in the log}. */
    public Optional<WaitingMessage> find(long ticket) {
        // In this order: a message may move from the first to the second meanwhile, and never moves back.
        return inRow(entries.find(WaitingMessage.logIndexOf(ticket)), ticket).or(() -> ownRow(ticket));
    }

    /**
     * Returns a {@link #find} for one pass over many tickets, on one thread. It reads the row of each entry once, so it
     * can return a message that has ended since.
     */
    public LongFunction<Optional<WaitingMessage>> cachingFinder() {
        Map<Long, Optional<HeldEntry>> rows = new HashMap<>();
        return ticket -> inRow(rows.computeIfAbsent(WaitingMessage.logIndexOf(ticket), entries::find), ticket)
                .or(() -> ownRow(ticket));
    }

    private static Optional<WaitingMessage> inRow(Optional<HeldEntry> entry, long ticket) {
        return entry.flatMap(row -> row.find(WaitingMessage.ordinalOf(ticket)));
    }

    private Optional<WaitingMessage> ownRow(long ticket) {
        return store.get(Family.META, Keys.ofMessage(ticket)).map(value -> WaitingMessage.decode(ticket, value));
    }

    /**
     * Visits tickets in the order of their times, until the visitor returns false. Of an entry in which a
     * message waits for a time before the first one, the later messages are left out: {@link #onHeld} tells of them
     * once it has ended.
     *
     * @param fromMillis the first time
     * @param toMillis the first time that is not visited any more
     */
    public void scan(long fromMillis, long toMillis, Predicate<Due> visitor) {
        IndexScan.run(store, Keys.TIME, new Due(fromMillis, 0), toMillis, visitor);
    }

    /** The same from a ticket on. */
    public void scan(Due from, long toMillis, Predicate<Due> visitor) {
        IndexScan.run(store, Keys.TIME, from, toMillis, visitor);
    }

    /** The same for half messages, by the time at which they came. */
    public void scanHalves(long fromMillis, long toMillis, Predicate<Due> visitor) {
        IndexScan.run(store, Keys.HALF, new Due(fromMillis, 0), toMillis, visitor);
    }

    /** The same from a ticket on. */
    public void scanHalves(Due from, long toMillis, Predicate<Due> visitor) {
        IndexScan.run(store, Keys.HALF, from, toMillis, visitor);
    }

    /** Visits messages that wait in entries in [from, to) as they came, until the visitor returns false. */
    public void scanInLog(long fromIndex, long toIndex, Predicate<WaitingMessage> visitor) {
        if (totals.messages > 0) {
            entries.scan(fromIndex, toIndex, row -> visit(row, visitor));
        }
    }

    /** The same for all entries, the newest first. */
    public void scanInLogBackwards(Predicate<WaitingMessage> visitor) {
        entries.scanBackwards(row -> visit(row, visitor));
    }

    private static boolean visit(HeldEntry row, Predicate<WaitingMessage> visitor) {
        return row.waiting() == 0
                || IntStream.range(0, row.count())
                        .mapToObj(row::find)
                        .allMatch(message -> message.filter(WaitingMessage::isPending)
                                .map(visitor::test)
                                .orElse(true));
    }

    /**
     * Visits messages that have rows of their own in the order in which they came, or the other way round, until the
     * visitor returns false. Some may have ended.
     *
     * @param fromTicket the lowest one
     * @param toTicket the lowest one that is not visited any more
     */
    public void scanOwnRows(long fromTicket, long toTicket, boolean newestFirst, Predicate<WaitingMessage> visitor) {
        BiPredicate<byte[], byte[]> each =
                (key, value) -> visitor.test(WaitingMessage.decode(Keys.numberOf(key), value));
        if (newestFirst) {
            store.scanBackwards(Family.META, Keys.ofMessage(fromTicket), Keys.ofMessage(toTicket), each);
        } else {
            store.scan(Family.META, Keys.ofMessage(fromTicket), Keys.ofMessage(toTicket), each);
        }
    }

    /** When something is to be done about a ticket; in the order in which they are scanned. */
    public record Due(long millis, long ticket) implements Comparable<Due> {

        @Override
        public int compareTo(Due other) {
            return millis == other.millis ? Long.compare(ticket, other.ticket) : Long.compare(millis, other.millis);
        }
    }

    /** The first time from the given one on. */
    public OptionalLong nextTime(long fromMillis) {
        long[] found = {-1};
        scan(fromMillis, Long.MAX_VALUE, due -> {
            found[0] = due.millis;
            return false;
        });
        return found[0] < 0 ? OptionalLong.empty() : OptionalLong.of(found[0]);
    }

    // ---- applier thread ----

    /** Keeps all messages of the entry until their time, or until their transactions end. Tickets are their places. */
    public void hold(long logIndex, HeldBatch batch, long entryTimeMillis) {
        Optional<HeldEntry> row = features.isOn(Feature.WAITING_IN_LOG)
                ? HeldEntry.of(logIndex, batch, entryTimeMillis)
                : Optional.empty();
        if (row.isPresent()) {
            entries.add(row.get());
            count(batch.count(), row.get().waitingBytes());
            return;
        }
        for (int i = 0; i < batch.count(); i++) {
            holdAlone(WaitingMessage.ticket(logIndex, i), batch, i, entryTimeMillis);
        }
    }

    /** The same for one message of the entry, in a row of its own. */
    public void holdAlone(long ticket, HeldBatch batch, int ordinal, long entryTimeMillis) {
        Until until = batch.until(ordinal);
        boolean half = until instanceof Until.Commit;
        add(new WaitingMessage(
                ticket,
                until instanceof Until.Time time ? time.millis() : entryTimeMillis,
                batch.topicId(),
                batch.queueId(),
                batch.tagHash(ordinal),
                half ? State.HALF : State.WAITS,
                half ? batch.user() : "",
                batch.message(ordinal)));
    }

    private void add(WaitingMessage message) {
        put(message);
        writes.add(new Write(keyInIndex(message), new byte[0]));
        count(1, message.bytes().remaining());
        if (message.state() == State.WAITS) {
            timed(message.dueMillis());
        }
    }

    /**
     * Its time has come, or its transaction was committed. Returns whether it still waited: else another entry ended it
     * first, or this one is a repetition.
     */
    public boolean take(long ticket, long entryTimeMillis) {
        runMillis = entryTimeMillis;
        Optional<WaitingMessage> message = current(ticket).filter(WaitingMessage::isPending);
        message.ifPresent(found -> {
            if (found.state() == State.HALF) {
                end(found, found.ended(State.COMMITTED, entryTimeMillis));
            } else if (found.isInLog()) {
                settle(found, row -> row.leave(found.ordinal()));
            } else {
                remove(found, found.dueMillis());
                count(-1, -found.bytes().remaining());
            }
        });
        return message.isPresent();
    }

    /** How it ended is remembered for a while. */
    private void end(WaitingMessage message, WaitingMessage ended) {
        if (message.isInLog()) {
            settle(message, row -> row.end(ended));
            return;
        }
        put(ended);
        writes.add(new Write(keyInIndex(message), null));
        writes.add(new Write(Keys.inIndex(Keys.TIME, ended.forgetMillis(), message.ticket()), new byte[0]));
        count(-1, -message.bytes().remaining());
        if (ended.state() == State.WITHDRAWN) {
            timed(ended.forgetMillis()); // That time is over if its transaction was open for more than a day.
        }
    }

    /** It does not wait in the log any more. */
    private void settle(WaitingMessage message, Consumer<HeldEntry> how) {
        HeldEntry row = entries.change(message.logIndex());
        long bytesBefore = row.waitingBytes();
        how.accept(row);
        count(-1, row.waitingBytes() - bytesBefore);
    }

    /**
     * How far a trim may go: it stops before the first entry in which a message still waits.
     *
     * @param trimmedIndex up to here the log is trimmed already
     */
    public long trimmable(long trimmedIndex, long wantedIndex) {
        if (totals.messages == 0) {
            return wantedIndex;
        }
        return entries.firstWaiting(trimmedIndex + 1, wantedIndex + 1).orElse(wantedIndex + 1) - 1;
    }

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(Command.Kind.WITHDRAW, Command.Kind.FORGET, Command.Kind.KEEP);
    }

    @Override
    public Object sequence(Entry entry, ByteBuffer payload, long entryTimeMillis) {
        runMillis = entryTimeMillis;
        Command.Kind kind = Command.kindOf(payload);
        if (kind == Command.Kind.WITHDRAW) {
            return withdraw(Withdraw.decode(payload), entryTimeMillis);
        }
        if (kind == Command.Kind.KEEP) {
            Keep command = Keep.decode(payload);
            command.messages().forEach(this::keep);
            command.batches().forEach(this::keep);
        } else {
            Forget.decode(payload)
                    .tickets()
                    .forEach(ticket -> current(ticket).ifPresent(message -> forgetIfOver(message, entryTimeMillis)));
        }
        return NO_RESULT;
    }

    private void keep(Keep.Batch kept) {
        HeldBatch batch = HeldBatch.of(kept.hold());
        for (int i = 0; i < batch.count(); i++) {
            keep(new Keep.Message(WaitingMessage.ticket(kept.logIndex(), i), batch.tagHash(i), batch.message(i)));
        }
    }

    private void keep(Keep.Message kept) {
        current(kept.ticket()).filter(WaitingMessage::isInLog).ifPresent(message -> {
            // First: a reader that finds the totals at 0 does not look any further.
            add(message.with(kept.tagHash(), kept.bytes()));
            settle(message, row -> row.leave(message.ordinal()));
        });
    }

    /** The ends in the row of an entry are forgotten together, when the last of them may be. */
    private boolean forgetIfOver(WaitingMessage message, long entryTimeMillis) {
        Optional<HeldEntry> row = entries.current(message.logIndex())
                .filter(found -> found.find(message.ordinal()).isPresent());
        boolean over = row.isPresent()
                ? row.get().isOver(entryTimeMillis)
                : !message.isPending() && entryTimeMillis >= message.forgetMillis();
        if (over && row.isPresent()) {
            entries.forget(message.logIndex());
        } else if (over) {
            remove(message, message.forgetMillis());
        }
        return over;
    }

    private Withdrawal withdraw(Withdraw command, long entryTimeMillis) {
        Optional<WaitingMessage> found = current(command.ticket());
        if (found.isEmpty()) {
            return Withdrawal.GONE;
        }
        WaitingMessage message = found.get();
        if (message.topicId() != command.topicId()) {
            return Withdrawal.OTHER_TOPIC;
        }
        if (forgetIfOver(message, entryTimeMillis)) {
            return Withdrawal.GONE;
        }
        if (!message.isPending()) {
            return message.state() == State.COMMITTED ? Withdrawal.COMMITTED : Withdrawal.AGAIN;
        }
        end(message, message.ended(State.WITHDRAWN, message.dueMillis()));
        return Withdrawal.DONE;
    }

    private Optional<WaitingMessage> current(long ticket) {
        return inRow(entries.current(WaitingMessage.logIndexOf(ticket)), ticket).or(() -> {
            Optional<WaitingMessage> known = changed.get(ticket);
            return known == null ? ownRow(ticket) : known;
        });
    }

    private void put(WaitingMessage message) {
        changed.put(message.ticket(), Optional.of(message));
        writes.add(new Write(Keys.ofMessage(message.ticket()), message.encode()));
    }

    private void remove(WaitingMessage message, long timeMillis) {
        changed.put(message.ticket(), Optional.empty());
        writes.add(new Write(Keys.ofMessage(message.ticket()), null));
        writes.add(new Write(Keys.inIndex(Keys.TIME, timeMillis, message.ticket()), null));
    }

    private void timed(long millis) {
        earliestMillis = Math.min(earliestMillis, millis);
    }

    private void count(int messages, long bytes) {
        totals = new Totals(totals.messages + messages, totals.bytes + bytes);
    }

    @Override
    public void index(StateStore.Batch batch) {
        for (Write write : writes) {
            if (write.value == null) {
                batch.delete(Family.META, write.key);
            } else {
                batch.put(Family.META, write.key, write.value);
            }
        }
        entries.index(batch, runMillis, this::timed);
        if (!writes.isEmpty() || entries.isChanged()) {
            batch.put(
                    Family.META,
                    Keys.totals(),
                    ByteBuffer.allocate(16)
                            .putLong(totals.messages)
                            .putLong(totals.bytes)
                            .array());
        }
        writes.clear();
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

    /** Of a message that waits in a row of its own. */
    private static byte[] keyInIndex(WaitingMessage message) {
        return Keys.inIndex(
                message.state() == State.HALF ? Keys.HALF : Keys.TIME, message.dueMillis(), message.ticket());
    }
}
