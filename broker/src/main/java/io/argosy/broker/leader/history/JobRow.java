package io.argosy.broker.leader.history;

import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.MessageEntry;
import java.nio.ByteBuffer;

/** A range that a job writes, with the command that publishes its messages. A gap has no bytes. */
record JobRow(SelectedRange selected, MessagePayload payload) {

    private static final MessagePayload NO_MESSAGES = new MessagePayload(ByteBuffer.allocate(0), 0);

    static JobRow ofGap(SelectedRange gap) {
        return new JobRow(gap, NO_MESSAGES);
    }

    /** Returns the row that replaces aborted records. Every gap is followed by a message, so that each reader reaches the end of the queue. */
    static JobRow ofAborted(SelectedRange aborted, long stableOffset) {
        ConsecutiveMessageRange range = aborted.range();
        return range.endOffset() < stableOffset
                ? ofGap(aborted.with(range.toGap()))
                : new JobRow(
                        aborted.with(range.toAlwaysAborted()),
                        MessageEntry.SKIPPED.slice(range, aborted.topic().name()));
    }

    boolean isGap() {
        return selected.range().isGap();
    }
}
