package io.argosy.broker.state.pending;

import io.argosy.broker.state.pending.PendingMessageTable.DueTicket;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.Iterator;
import java.util.PriorityQueue;
import java.util.function.Predicate;

/**
 * Iterates over delayed or transactional messages in time order, using an index in the state store. A log entry may
 * hold several such messages with different times. It has only one index key, at the time of its earliest waiting
 * message. The scan therefore merges the entry's other messages into the order of the index.
 */
final class PendingIndexScan {

    private record EntryCursor(DueTicket next, Iterator<DueTicket> rest) {}

    private final DueTicket from;
    private final Predicate<DueTicket> visitor;
    private final PriorityQueue<EntryCursor> openCursors = new PriorityQueue<>(Comparator.comparing(EntryCursor::next));
    private boolean shouldContinue = true;

    private PendingIndexScan(DueTicket from, Predicate<DueTicket> visitor) {
        this.from = from;
        this.visitor = visitor;
    }

    /** Visits the messages of a time index in [from, toMillis) in order, until the visitor returns false. */
    static void run(StateStore store, KeyRange index, DueTicket from, long toMillis, Predicate<DueTicket> visitor) {
        PendingIndexScan scan = new PendingIndexScan(from, visitor);
        long firstOfEntry = PendingMessage.ticket(PendingMessage.logIndexOf(from.ticket()), 0);
        byte[] startKey = PendingMessageKeys.indexKey(index, from.millis(), firstOfEntry);
        store.scan(Family.META, startKey, PendingMessageKeys.indexKey(index, toMillis, 0), scan::onIndexRow);
        scan.visitBefore(new DueTicket(toMillis, 0));
    }

    private boolean onIndexRow(byte[] key, byte[] value) {
        ByteBuffer source = ByteBuffer.wrap(key, 1, 16);
        DueTicket at = new DueTicket(source.getLong(), source.getLong());
        visitBefore(at);
        if (PendingMessageKeys.isEntryIndexKey(key)) {
            advance(PendingEntryRow.decode(PendingMessage.logIndexOf(at.ticket()), value)
                    .dueTickets());
        } else {
            visit(at);
        }
        return shouldContinue;
    }

    private void visitBefore(DueTicket end) {
        while (shouldContinue
                && !openCursors.isEmpty()
                && openCursors.element().next.compareTo(end) < 0) {
            EntryCursor first = openCursors.remove();
            visit(first.next);
            advance(first.rest);
        }
    }

    private void advance(Iterator<DueTicket> dues) {
        if (dues.hasNext()) {
            openCursors.add(new EntryCursor(dues.next(), dues));
        }
    }

    private void visit(DueTicket due) {
        if (shouldContinue && due.compareTo(from) >= 0) {
            shouldContinue = visitor.test(due);
        }
    }
}
