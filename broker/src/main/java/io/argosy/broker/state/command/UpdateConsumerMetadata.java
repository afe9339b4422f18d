package io.argosy.broker.state.command;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * The command that sets or deletes consumer metadata records. They hold information that must survive a leader change,
 * such as which consumer groups have connected pull consumers (docs/adr/0035). The command needs feature level 14. The
 * package documentation specifies the layout.
 */
public record UpdateConsumerMetadata(long timestampMillis, List<Change> changes) implements Command {

    public static final int CHANGES_MAX = 1000;

    /**
     * An update or deletion of one consumer metadata record.
     *
     * @param owningUser the user that the record counts against. When the record table is full, a record of the user with
     *     the most records is evicted.
     * @param value the new value; 0 deletes the record regardless of its owner
     */
    public record Change(String owningUser, UUID keyDigest, long value) {}

    public UpdateConsumerMetadata {
        if (changes.size() > CHANGES_MAX) {
            throw new IllegalArgumentException(changes.size() + " changes of consumer records in one command");
        }
        changes = List.copyOf(changes);
    }

    @Override
    public Kind kind() {
        return Kind.RECORD_CONSUMERS;
    }

    @Override
    public ByteBuffer encode() {
        int changesBytes = changes.stream()
                .mapToInt(change -> CommandStringCodec.encode(change.owningUser).length + 16 + 8)
                .sum();
        ByteBuffer payload = CommandCodec.allocate(this, 2 + changesBytes).putShort((short) changes.size());
        for (Change change : changes) {
            payload.put(CommandStringCodec.encode(change.owningUser))
                    .putLong(change.keyDigest.getMostSignificantBits())
                    .putLong(change.keyDigest.getLeastSignificantBits())
                    .putLong(change.value);
        }
        return payload.flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a RECORD_CONSUMERS command of a known version */
    public static UpdateConsumerMetadata decode(ByteBuffer payload) {
        return CommandCodec.decode(payload, Kind.RECORD_CONSUMERS, (timestampMillis, rest) -> {
            List<Change> changes = new ArrayList<>();
            for (int left = rest.getShort(); left > 0; left--) {
                changes.add(new Change(
                        CommandStringCodec.get(rest), new UUID(rest.getLong(), rest.getLong()), rest.getLong()));
            }
            return new UpdateConsumerMetadata(timestampMillis, changes);
        });
    }
}
