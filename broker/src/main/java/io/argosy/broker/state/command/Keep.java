package io.argosy.broker.state.command;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Messages that wait in a part of the log that is about to be trimmed move into the state. Applies to those that still
 * wait in the log; they keep their tickets and their times.
 */
public record Keep(long timestampMillis, List<Message> messages, List<Batch> batches) implements Command {

    /** What the entry has of each message, beside its bytes. */
    public static final int MESSAGE_OVERHEAD_BYTES = 16;

    /**
     * What only the log knew of a message.
     *
     * @param tagHash as the queue index has it
     */
    public record Message(long ticket, int tagHash, ByteBuffer bytes) {}

    /** A whole entry again: as single ones, small messages would take several times the room that a trim frees. */
    public record Batch(long logIndex, HoldCompact hold) {}

    public Keep {
        messages = List.copyOf(messages);
        batches = List.copyOf(batches);
    }

    public Keep(long timestampMillis, List<Message> messages) {
        this(timestampMillis, messages, List.of());
    }

    /** Of messages, with all those in the batches. */
    public int count() {
        return messages.size()
                + batches.stream().mapToInt(each -> each.hold.batch().count()).sum();
    }

    @Override
    public Kind kind() {
        return Kind.KEEP;
    }

    @Override
    public ByteBuffer encode() {
        int sizeBytes = messages.stream()
                .mapToInt(message -> MESSAGE_OVERHEAD_BYTES + message.bytes.remaining())
                .sum();
        List<ByteBuffer> holds =
                batches.stream().map(each -> each.hold.encode()).toList();
        int batchesBytes =
                holds.stream().mapToInt(hold -> 12 + hold.remaining()).sum();
        ByteBuffer payload = Fixed.begin(this, 4 + sizeBytes + 4 + batchesBytes).putInt(messages.size());
        for (Message message : messages) {
            payload.putLong(message.ticket)
                    .putInt(message.tagHash)
                    .putInt(message.bytes.remaining())
                    .put(message.bytes.duplicate());
        }
        payload.putInt(batches.size());
        for (int i = 0; i < batches.size(); i++) {
            payload.putLong(batches.get(i).logIndex)
                    .putInt(holds.get(i).remaining())
                    .put(holds.get(i));
        }
        return payload.flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a KEEP command of a known version */
    public static Keep decode(ByteBuffer payload) {
        return Fixed.decode(payload, Kind.KEEP, (timestampMillis, rest) -> {
            List<Message> messages = new ArrayList<>();
            for (int left = rest.getInt(); left > 0; left--) {
                messages.add(new Message(rest.getLong(), rest.getInt(), sized(rest)));
            }
            List<Batch> batches = new ArrayList<>();
            for (int left = rest.getInt(); left > 0; left--) {
                batches.add(new Batch(rest.getLong(), HoldCompact.decode(sized(rest))));
            }
            if (rest.hasRemaining()) {
                throw new IllegalArgumentException("KEEP command with " + rest.remaining() + " bytes too many");
            }
            return new Keep(timestampMillis, messages, batches);
        });
    }

    /** Takes a length, and so many bytes. */
    private static ByteBuffer sized(ByteBuffer rest) {
        int length = rest.getInt();
        ByteBuffer bytes = rest.slice(rest.position(), length);
        rest.position(rest.position() + length);
        return bytes;
    }
}
