package io.argosy.broker.state.pending;

import io.argosy.broker.state.command.Until;
import io.argosy.broker.state.pending.WaitingMessage.State;
import io.argosy.broker.state.pending.WaitingMessages.Due;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The row of an entry whose messages wait in the log: which of them still do, and how the others ended. A view of the
 * stored bytes; layout: see the package. Only the applier changes one, and only a {@link #copy} that no reader has yet.
 */
final class HeldEntry {

    /**
     * The times of an entry's messages lie closer together. Else the leader would read a large entry again for each
     * single message.
     */
    static final int SPREAD_MILLIS = 1000;

    private static final byte VERSION = 1;

    private static final int HALVES = 1;
    private static final int TOPIC = 2;
    private static final int QUEUE = 6;
    private static final int TIME = 10;
    private static final int REMEMBERED = 18;
    private static final int SIZE = 26;
    private static final int COUNT = 30;
    private static final int WAITING = 32;
    private static final int USER_LENGTH = 34;
    private static final int FATES = 36;

    // What became of a message. Codes are stored.
    private static final byte WAITS = 0;
    private static final byte WITHDRAWN = 1;
    private static final byte COMMITTED = 2;
    /** It was delivered at its time, or has a row of its own now. */
    private static final byte LEFT = 3;

    private final long logIndex;
    private final ByteBuffer row;
    private final String user;

    private HeldEntry(long logIndex, byte[] value) {
        this.logIndex = logIndex;
        this.row = ByteBuffer.wrap(value);
        int userLength = row.getShort(USER_LENGTH) & 0xffff;
        this.user = new String(value, value.length - userLength, userLength, StandardCharsets.UTF_8);
    }

    /** With all messages waiting; empty unless all are half messages, or all are due at about the same time. */
    static Optional<HeldEntry> of(long logIndex, HeldBatch batch, long entryTimeMillis) {
        int count = batch.count();
        LongSummaryStatistics times = new LongSummaryStatistics();
        for (int i = 0; i < count; i++) {
            if (batch.until(i) instanceof Until.Time time) {
                times.accept(time.millis());
            }
        }
        boolean halves = times.getCount() == 0;
        boolean together =
                times.getCount() == count && times.getMin() > 0 && times.getMax() - times.getMin() < SPREAD_MILLIS;
        if (!halves && !together) {
            return Optional.empty();
        }
        byte[] user = (halves ? batch.user() : "").getBytes(StandardCharsets.UTF_8);
        ByteBuffer row = ByteBuffer.allocate(FATES + (halves ? count : 3 * count) + user.length)
                .put(VERSION)
                .put((byte) (halves ? 1 : 0))
                .putInt(batch.topicId())
                .putInt(batch.queueId())
                .putLong(halves ? entryTimeMillis : times.getMin())
                .putLong(0)
                .putInt(batch.singlesBytes())
                .putShort((short) count)
                .putShort((short) count)
                .putShort((short) user.length)
                .position(FATES + count);
        for (int i = 0; !halves && i < count; i++) {
            row.putShort((short) (batch.until(i).code() - times.getMin()));
        }
        return Optional.of(new HeldEntry(logIndex, row.put(user).array()));
    }

    static HeldEntry decode(long logIndex, byte[] value) {
        if (value.length < FATES || value[0] != VERSION) {
            throw new IllegalStateException(
                    "the waiting messages of entry " + logIndex + " are stored in an unknown layout");
        }
        return new HeldEntry(logIndex, value);
    }

    /** Not to be changed. */
    byte[] encode() {
        return row.array();
    }

    HeldEntry copy() {
        return new HeldEntry(logIndex, row.array().clone());
    }

    long logIndex() {
        return logIndex;
    }

    int count() {
        return row.getShort(COUNT) & 0xffff;
    }

    /** How many still wait in the log. */
    int waiting() {
        return row.getShort(WAITING) & 0xffff;
    }

    /** Their share of the entry's bytes: the row does not know the size of each. */
    long waitingBytes() {
        return (long) row.getInt(SIZE) * waiting() / count();
    }

    boolean hasOpenTransactions() {
        return isOfHalves() && waiting() > 0;
    }

    /** Nothing waits, and no end is remembered beyond that time. */
    boolean isOver(long nowMillis) {
        return waiting() == 0 && nowMillis >= row.getLong(REMEMBERED);
    }

    /** Without its bytes; empty if the row knows nothing of it. */
    Optional<WaitingMessage> find(int ordinal) {
        if (ordinal >= count() || fate(ordinal) == LEFT) {
            return Optional.empty();
        }
        State state = switch (fate(ordinal)) {
            case WITHDRAWN -> State.WITHDRAWN;
            case COMMITTED -> State.COMMITTED;
            default -> isOfHalves() ? State.HALF : State.WAITS;
        };
        return Optional.of(new WaitingMessage(
                WaitingMessage.ticket(logIndex, ordinal),
                row.getLong(TIME) + laterMillis(ordinal),
                row.getInt(TOPIC),
                row.getInt(QUEUE),
                0,
                state,
                user,
                WaitingMessage.NO_BYTES));
    }

    /** A message that waited has ended so; the row stays at least as long as that must be remembered. */
    void end(WaitingMessage ended) {
        settle(ended.ordinal(), ended.state() == State.COMMITTED ? COMMITTED : WITHDRAWN);
        row.putLong(REMEMBERED, Math.max(row.getLong(REMEMBERED), ended.forgetMillis()));
    }

    /** A message that waited is no matter of this row any more. */
    void leave(int ordinal) {
        settle(ordinal, LEFT);
    }

    private void settle(int ordinal, byte fate) {
        row.put(FATES + ordinal, fate).putShort(WAITING, (short) (waiting() - 1));
    }

    /** The time of the first of {@link #dues}. */
    long nextMillis() {
        if (waiting() == 0) {
            return row.getLong(REMEMBERED);
        }
        int earliest = isOfHalves() ? 0 : SPREAD_MILLIS;
        for (int i = 0; i < count() && earliest > 0; i++) {
            earliest = fate(i) == WAITS ? Math.min(earliest, laterMillis(i)) : earliest;
        }
        return row.getLong(TIME) + earliest;
    }

    /** Ascending: the messages that wait. If there are none, one that has ended stands for the row to be forgotten. */
    Iterator<Due> dues() {
        if (waiting() == 0) {
            int ended = IntStream.range(0, count())
                    .filter(ordinal -> fate(ordinal) != LEFT)
                    .findFirst()
                    .orElseThrow();
            return List.of(new Due(nextMillis(), WaitingMessage.ticket(logIndex, ended)))
                    .iterator();
        }
        // A scan may have many entries open at once: four bytes for each message, and an object only when it is asked.
        int[] order = new int[waiting()];
        for (int i = 0, found = 0; found < order.length; i++) {
            if (fate(i) == WAITS) {
                order[found++] = laterMillis(i) << 16 | i;
            }
        }
        Arrays.sort(order);
        return new Iterator<>() {
            private int next;

            @Override
            public boolean hasNext() {
                return next < order.length;
            }

            @Override
            public Due next() {
                int both = order[next++];
                return new Due(row.getLong(TIME) + (both >>> 16), WaitingMessage.ticket(logIndex, both & 0xffff));
            }
        };
    }

    private boolean isOfHalves() {
        return row.get(HALVES) == 1;
    }

    private byte fate(int ordinal) {
        return row.get(FATES + ordinal);
    }

    /** Than the time of the row. */
    private int laterMillis(int ordinal) {
        return isOfHalves() ? 0 : row.getShort(FATES + count() + 2 * ordinal);
    }
}
