package io.argosy.broker.state.command;

import io.argosy.wire.batch.CompactBatch;
import java.nio.ByteBuffer;

/**
 * {@link Hold} for a compact batch: message i waits under the ticket of the entry and i.
 *
 * @param user who sent them, empty if that is not known; only his producers are asked how a transaction ended
 * @param topic as their producer calls it: it gets them back when it is asked
 * @param batch one that {@link CompactBatch#waits}, with its topic id
 */
public record HoldCompact(long timestampMillis, String user, String topic, CompactBatch batch) implements Command {

    public HoldCompact {
        if (!batch.waits()) {
            throw new IllegalArgumentException(batch + " has no times");
        }
    }

    public Until until(int ordinal) {
        return Until.ofCode(batch.dueMillis(ordinal));
    }

    @Override
    public Kind kind() {
        return Kind.HOLD_COMPACT;
    }

    @Override
    public ByteBuffer encode() {
        byte[] by = Texts.encode(user);
        byte[] to = Texts.encode(topic);
        ByteBuffer payload = Fixed.begin(this, 2 + by.length + 2 + to.length + batch.sizeBytes());
        Texts.put(payload, by);
        Texts.put(payload, to);
        return payload.put(batch.bytes()).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a HOLD_COMPACT command of a known version */
    public static HoldCompact decode(ByteBuffer payload) {
        return Fixed.decode(
                payload,
                Kind.HOLD_COMPACT,
                (timestampMillis, rest) -> new HoldCompact(
                        timestampMillis, Texts.get(rest), Texts.get(rest), CompactBatch.of(rest.slice())));
    }
}
