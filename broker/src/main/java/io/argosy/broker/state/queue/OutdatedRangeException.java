package io.argosy.broker.state.queue;

/** A compaction has replaced a range since it was located. The reader must locate its offsets again. */
public final class OutdatedRangeException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    OutdatedRangeException(ConsecutiveMessageRange range) {
        super(range + " was compacted meanwhile", null, false, false);
    }
}
