package io.argosy.raft.node;

import io.argosy.raft.ProposeResult;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * A proposed log entry whose outcome is not known yet. The proposing thread passes it to the event loop, which assigns
 * its index. The applier later reports the outcome to its listener.
 */
final class RaftProposal implements RaftLoopEvent {

    final ByteBuffer payload;
    final int payloadCrc;
    final Consumer<ProposeResult> listener;
    final int sizeBytes;

    // The index and term of the proposed entry. The event loop sets them before it passes the proposal to the applier
    // thread.
    long index;
    long term;

    RaftProposal(ByteBuffer payload, int payloadCrc, Consumer<ProposeResult> listener) {
        this.payload = payload;
        this.payloadCrc = payloadCrc;
        this.listener = listener;
        this.sizeBytes = payload.remaining();
    }
}
