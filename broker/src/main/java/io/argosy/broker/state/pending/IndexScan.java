package io.argosy.broker.state.pending;

import io.argosy.broker.state.pending.WaitingMessages.Due;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.Iterator;
import java.util.PriorityQueue;
import java.util.function.Predicate;

/**
 * Scans a time index of pending messages in time order. A log entry appears in the index only once, at the time of its
 * next message, so the scan merges the entry's later messages with the following keys.
 */
final class IndexScan {

    private record Open(Due next, Iterator<Due> rest) {}

    private final Due from;
    private final Predicate<Due> visitor;
    private final PriorityQueue<Open> open = new PriorityQueue<>(Comparator.comparing(Open::next));
    private boolean wanted = true;

    private IndexScan(Due from, Predicate<Due> visitor) {
        this.from = from;
        this.visitor = visitor;
    }

    /** Scans the given index as {@link WaitingMessages#scan(Due, long, Predicate)} describes. */
    static void run(StateStore store, byte index, Due from, long toMillis, Predicate<Due> visitor) {
        IndexScan scan = new IndexScan(from, visitor);
        long firstOfEntry = WaitingMessage.ticket(WaitingMessage.logIndexOf(from.ticket()), 0);
        store.scan(
                Family.META,
                Keys.inIndex(index, from.millis(), firstOfEntry),
                Keys.inIndex(index, toMillis, 0),
                scan::found);
        scan.showBefore(new Due(toMillis, 0));
    }

    private boolean found(byte[] key, byte[] value) {
        ByteBuffer source = ByteBuffer.wrap(key, 1, 16);
        Due at = new Due(source.getLong(), source.getLong());
        showBefore(at);
        if (Keys.isEntryInIndex(key)) {
            goOn(HeldEntry.decode(WaitingMessage.logIndexOf(at.ticket()), value).dues());
        } else {
            show(at);
        }
        return wanted;
    }

    private void showBefore(Due end) {
        while (wanted && !open.isEmpty() && open.element().next.compareTo(end) < 0) {
            Open first = open.remove();
            show(first.next);
            goOn(first.rest);
        }
    }

    private void goOn(Iterator<Due> dues) {
        if (dues.hasNext()) {
            open.add(new Open(dues.next(), dues));
        }
    }

    private void show(Due due) {
        if (wanted && due.compareTo(from) >= 0) {
            wanted = visitor.test(due);
        }
    }
}
