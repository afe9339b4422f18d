package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * The command that records an operator action in the audit log before the action runs, or records its outcome
 * afterwards. The package documentation specifies the layout.
 *
 * @param eventNumber the number of the audit event whose outcome is recorded; {@link #NEW_EVENT_NUMBER} to record a new event
 * @param retentionBucket the category of a new event, each of which has its own retention limit; empty in layout version 1
 * @param bucketCapacity the number of events that the category retains
 * @param content the serialized event or outcome, from position to limit; opaque to the state machine
 */
public record RecordAuditEvent(
        long timestampMillis, long eventNumber, String retentionBucket, int bucketCapacity, ByteBuffer content)
        implements Command {

    public static final long NEW_EVENT_NUMBER = 0;

    /** The event number that stands for the most recently recorded event, from feature level 15 on. */
    public static final long LATEST_EVENT_NUMBER = -1;

    private static final byte VERSION = 1;
    private static final byte VERSION_WITH_BUCKET = 2;

    public RecordAuditEvent {
        content = content.asReadOnlyBuffer();
        if (!retentionBucket.isEmpty() && (eventNumber != NEW_EVENT_NUMBER || bucketCapacity < 1)) {
            throw new IllegalArgumentException("change " + eventNumber + " with bucket capacity " + bucketCapacity);
        }
    }

    /** Creates the command in layout version 1, without a bucket. Every version with an audit log can apply it. */
    public RecordAuditEvent(long timestampMillis, long eventNumber, ByteBuffer content) {
        this(timestampMillis, eventNumber, "", 0, content);
    }

    @Override
    public Kind kind() {
        return Kind.NOTE_CHANGE;
    }

    @Override
    public ByteBuffer encode() {
        byte[] name = CommandStringCodec.encode(retentionBucket);
        int roomBytes = retentionBucket.isEmpty() ? 0 : name.length + 4;
        ByteBuffer payload = CommandCodec.allocate(
                this,
                retentionBucket.isEmpty() ? VERSION : VERSION_WITH_BUCKET,
                8 + roomBytes + 4 + content.remaining());
        payload.putLong(eventNumber);
        if (!retentionBucket.isEmpty()) {
            payload.put(name).putInt(bucketCapacity);
        }
        return payload.putInt(content.remaining()).put(content.duplicate()).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a NOTE_CHANGE command of a known version */
    public static RecordAuditEvent decode(ByteBuffer payload) {
        boolean hasRoom = payload.remaining() >= HEADER_BYTES && Command.versionOf(payload) == VERSION_WITH_BUCKET;
        return CommandCodec.decode(
                payload, Kind.NOTE_CHANGE, hasRoom ? VERSION_WITH_BUCKET : VERSION, (timestampMillis, rest) -> {
                    long about = rest.getLong();
                    String room = hasRoom ? CommandStringCodec.get(rest) : "";
                    int kept = hasRoom ? rest.getInt() : 0;
                    int length = rest.getInt();
                    if (length < 0 || length > rest.remaining()) {
                        throw new IllegalArgumentException(
                                "NOTE_CHANGE command with a content of " + length + " bytes");
                    }
                    byte[] content = new byte[length];
                    rest.get(content);
                    return new RecordAuditEvent(timestampMillis, about, room, kept, ByteBuffer.wrap(content));
                });
    }
}
