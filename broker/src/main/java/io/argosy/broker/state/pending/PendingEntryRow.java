package io.argosy.broker.state.pending;

import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.pending.PendingMessage.State;
import io.argosy.broker.state.pending.PendingMessageTable.DueTicket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The state store row that tracks the delayed or transactional messages of one log entry. It records which messages
 * still wait to be enqueued, and which were committed or canceled. An instance is a view of the stored bytes, whose
 * layout the package documentation specifies. Only the applier thread modifies a row, and only a {@link #copy} that
 * readers cannot see yet.
 */
final class PendingEntryRow {

    /** Messages share a row only within this span, or the leader would reread a large entry for each one. */
    static final int DUE_TIME_SPREAD_LIMIT_MILLIS = 1000;

    private static final byte VERSION = 1;

    private static final int HALF_MESSAGE_FLAG_POS = 1;
    private static final int TOPIC_POS = 2;
    private static final int QUEUE_POS = 6;
    private static final int BASE_DUE_TIME_POS = 10;
    private static final int EXPIRY_POS = 18;
    private static final int SIZE_POS = 26;
    private static final int COUNT_POS = 30;
    private static final int PENDING_COUNT_POS = 32;
    private static final int USER_LENGTH_POS = 34;
    private static final int STATUSES_POS = 36;

    // The possible statuses of each delayed or transactional message in the row. The codes are persisted.
    private static final byte STATUS_PENDING = 0;
    private static final byte STATUS_CANCELLED = 1;
    private static final byte STATUS_COMMITTED = 2;
    /** The message was enqueued at its delivery time, or copied to a separate row of the state store. */
    private static final byte STATUS_UNTRACKED = 3;

    private final long logIndex;
    private final ByteBuffer row;
    private final String user;

    private PendingEntryRow(long logIndex, byte[] value) {
        this.logIndex = logIndex;
        this.row = ByteBuffer.wrap(value);
        int userLength = row.getShort(USER_LENGTH_POS) & 0xffff;
        this.user = new String(value, value.length - userLength, userLength, StandardCharsets.UTF_8);
    }

    /**
     * Creates the row for a new log entry, with all its messages marked as waiting. The messages can share a row only
     * if all are transactional, or all are delayed and due within {@link #DUE_TIME_SPREAD_LIMIT_MILLIS} of each other. Otherwise
     * returns empty.
     */
    static Optional<PendingEntryRow> of(long logIndex, PendingMessageBatch batch, long entryTimeMillis) {
        int count = batch.count();
        LongSummaryStatistics times = new LongSummaryStatistics();
        for (int i = 0; i < count; i++) {
            if (batch.releaseCondition(i) instanceof PendingReleaseCondition.Time time) {
                times.accept(time.millis());
            }
        }
        boolean halves = times.getCount() == 0;
        boolean together = times.getCount() == count
                && times.getMin() > 0
                && times.getMax() - times.getMin() < DUE_TIME_SPREAD_LIMIT_MILLIS;
        if (!halves && !together) {
            return Optional.empty();
        }
        byte[] user = (halves ? batch.user() : "").getBytes(StandardCharsets.UTF_8);
        ByteBuffer row = ByteBuffer.allocate(STATUSES_POS + (halves ? count : 3 * count) + user.length)
                .put(VERSION)
                .put((byte) (halves ? 1 : 0))
                .putInt(batch.topicId())
                .putInt(batch.queueId())
                .putLong(halves ? entryTimeMillis : times.getMin())
                .putLong(0)
                .putInt(batch.expandedBytes())
                .putShort((short) count)
                .putShort((short) count)
                .putShort((short) user.length)
                .position(STATUSES_POS + count);
        for (int i = 0; !halves && i < count; i++) {
            row.putShort((short) (batch.releaseCondition(i).code() - times.getMin()));
        }
        return Optional.of(new PendingEntryRow(logIndex, row.put(user).array()));
    }

    static PendingEntryRow decode(long logIndex, byte[] value) {
        if (value.length < STATUSES_POS || value[0] != VERSION) {
            throw new IllegalStateException(
                    "the waiting messages of entry " + logIndex + " are stored in an unknown layout");
        }
        return new PendingEntryRow(logIndex, value);
    }

    /** Returns the backing array, which the caller must not modify. */
    byte[] encode() {
        return row.array();
    }

    PendingEntryRow copy() {
        return new PendingEntryRow(logIndex, row.array().clone());
    }

    long logIndex() {
        return logIndex;
    }

    int count() {
        return row.getShort(COUNT_POS) & 0xffff;
    }

    /** Excludes the messages that were copied to separate rows. */
    int pendingCount() {
        return row.getShort(PENDING_COUNT_POS) & 0xffff;
    }

    /** An estimate from the average message size, because the row has no per-message sizes. */
    long pendingBytes() {
        return (long) row.getInt(SIZE_POS) * pendingCount() / count();
    }

    boolean hasOpenTransactions() {
        return isTransactional() && pendingCount() > 0;
    }

    /** True once no message is pending and the time for remembering commits and cancellations has passed. */
    boolean isExpired(long nowMillis) {
        return pendingCount() == 0 && nowMillis >= row.getLong(EXPIRY_POS);
    }

    /** Returns the message without its bytes; empty if this row does not track it. */
    Optional<PendingMessage> find(int ordinal) {
        if (ordinal >= count() || status(ordinal) == STATUS_UNTRACKED) {
            return Optional.empty();
        }
        State state = switch (status(ordinal)) {
            case STATUS_CANCELLED -> State.WITHDRAWN;
            case STATUS_COMMITTED -> State.COMMITTED;
            default -> isTransactional() ? State.HALF : State.DELAYED;
        };
        return Optional.of(new PendingMessage(
                PendingMessage.ticket(logIndex, ordinal),
                row.getLong(BASE_DUE_TIME_POS) + dueDeltaMillis(ordinal),
                row.getInt(TOPIC_POS),
                row.getInt(QUEUE_POS),
                0,
                state,
                user,
                PendingMessage.NO_BYTES));
    }

    /** Records a commit or cancellation, and extends the row's lifetime so that a retry can learn the outcome. */
    void recordOutcome(PendingMessage ended) {
        setStatus(ended.ordinal(), ended.state() == State.COMMITTED ? STATUS_COMMITTED : STATUS_CANCELLED);
        row.putLong(EXPIRY_POS, Math.max(row.getLong(EXPIRY_POS), ended.expiryMillis()));
    }

    /** Stops tracking a message that was enqueued or copied to a separate row. */
    void stopTrackingMessage(int ordinal) {
        setStatus(ordinal, STATUS_UNTRACKED);
    }

    private void setStatus(int ordinal, byte fate) {
        row.put(STATUSES_POS + ordinal, fate).putShort(PENDING_COUNT_POS, (short) (pendingCount() - 1));
    }

    /** Returns the earliest pending delivery time (arrival time, if transactional), or else the row's expiry. */
    long nextDueMillis() {
        if (pendingCount() == 0) {
            return row.getLong(EXPIRY_POS);
        }
        int earliest = isTransactional() ? 0 : DUE_TIME_SPREAD_LIMIT_MILLIS;
        for (int i = 0; i < count() && earliest > 0; i++) {
            earliest = status(i) == STATUS_PENDING ? Math.min(earliest, dueDeltaMillis(i)) : earliest;
        }
        return row.getLong(BASE_DUE_TIME_POS) + earliest;
    }

    /**
     * Returns the ID and time of each waiting message, in time order. The time is the delivery time of a delayed
     * message, or the arrival time of a transactional one.
     *
     * <p>If no message is waiting, the result still has one element, so that the leader deletes the row when it
     * expires. That element has the row's expiry time, and the ID of one of its committed or canceled messages.
     */
    Iterator<DueTicket> dueTickets() {
        if (pendingCount() == 0) {
            int ended = IntStream.range(0, count())
                    .filter(ordinal -> status(ordinal) != STATUS_UNTRACKED)
                    .findFirst()
                    .orElseThrow();
            return List.of(new DueTicket(nextDueMillis(), PendingMessage.ticket(logIndex, ended)))
                    .iterator();
        }
        // A scan may hold iterators for many log entries at once. To save memory, pack each message's time and position
        // into an int, and create the result objects lazily.
        int[] order = new int[pendingCount()];
        for (int i = 0, found = 0; found < order.length; i++) {
            if (status(i) == STATUS_PENDING) {
                order[found++] = dueDeltaMillis(i) << 16 | i;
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
            public DueTicket next() {
                int both = order[next++];
                return new DueTicket(
                        row.getLong(BASE_DUE_TIME_POS) + (both >>> 16), PendingMessage.ticket(logIndex, both & 0xffff));
            }
        };
    }

    private boolean isTransactional() {
        return row.get(HALF_MESSAGE_FLAG_POS) == 1;
    }

    private byte status(int ordinal) {
        return row.get(STATUSES_POS + ordinal);
    }

    /** Returns the due time relative to the entry's earliest one; 0 for a transactional message. */
    private int dueDeltaMillis(int ordinal) {
        return isTransactional() ? 0 : row.getShort(STATUSES_POS + count() + 2 * ordinal);
    }
}
