package io.argosy.broker.state.pending;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Hold;
import io.argosy.broker.state.command.HoldCompact;
import io.argosy.broker.state.command.Until;
import io.argosy.wire.batch.CompactBatch;
import java.nio.ByteBuffer;
import java.util.Optional;

/** The messages that one entry of the log brings to wait, all for one queue. A view of its payload; immutable. */
public interface HeldBatch {

    /** @throws IllegalArgumentException if the payload brings no messages that wait */
    static HeldBatch of(ByteBuffer payload) {
        return Command.kindOf(payload) == Command.Kind.HOLD_COMPACT
                ? of(HoldCompact.decode(payload))
                : of(Hold.decode(payload));
    }

    static HeldBatch of(Hold hold) {
        return new HeldSingles(hold);
    }

    static HeldBatch of(HoldCompact hold) {
        return new HeldCompact(hold);
    }

    int topicId();

    int queueId();

    /** Who sent them; empty if that is not known. */
    String user();

    /** 1 to 65535. */
    int count();

    /** Of all messages together, as the entry has them. */
    int sizeBytes();

    /** About what they take as single messages, as the state would have them. */
    default int singlesBytes() {
        return sizeBytes();
    }

    Until until(int ordinal);

    /** As the queue index has it. */
    int tagHash(int ordinal);

    /** The bytes of an apache.rocketmq.v2.Message; may be a view of the payload. */
    ByteBuffer message(int ordinal);

    /** The command that brought them; empty if they came singly. */
    default Optional<HoldCompact> compactCommand() {
        return Optional.empty();
    }

    /** The batch that they came in; empty if they came singly. */
    default Optional<CompactBatch> compact() {
        return compactCommand().map(HoldCompact::batch);
    }
}
