package io.argosy.broker.leader.history;

import io.argosy.broker.state.command.MessagePayload;
import java.nio.ByteBuffer;

/** A range that a job writes, with the command that publishes its messages. A gap has no bytes. */
record JobRow(SelectedRange selected, MessagePayload payload) {

    private static final MessagePayload NO_MESSAGES = new MessagePayload(ByteBuffer.allocate(0), 0);

    static JobRow ofGap(SelectedRange gap) {
        return new JobRow(gap, NO_MESSAGES);
    }

    boolean isGap() {
        return selected.range().isGap();
    }
}
