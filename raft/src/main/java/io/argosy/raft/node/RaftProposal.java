package io.argosy.raft.node;

import io.argosy.raft.ProposeResult;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/** A proposal in flight. It passes from the caller to the event loop, which assigns its index, and to the applier. */
final class RaftProposal implements RaftLoopEvent {

    final ByteBuffer payload;
    final int payloadCrc;
    final Consumer<ProposeResult> listener;
    final int sizeBytes;

    // Set by the event loop before the applier sees the proposal.
    long index;
    long term;

    RaftProposal(ByteBuffer payload, int payloadCrc, Consumer<ProposeResult> listener) {
        this.payload = payload;
        this.payloadCrc = payloadCrc;
        this.listener = listener;
        this.sizeBytes = payload.remaining();
    }
}
