package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * The command that records an operator action in the audit log before it runs, or records its outcome afterwards. The
 * package documentation specifies the layout.
 *
 * @param about the number of the audit event whose outcome this is; {@link #NEW} for a new event
 * @param room the bucket that retains the new event; empty for the first layout, which has no buckets
 * @param kept the capacity of that bucket
 * @param content the serialized event or outcome, from position to limit; opaque to the state machine
 */
public record NoteChange(long timestampMillis, long about, String room, int kept, ByteBuffer content)
        implements Command {

    public static final long NEW = 0;

    private static final byte VERSION = 1;
    private static final byte VERSION_WITH_ROOM = 2;

    public NoteChange {
        content = content.asReadOnlyBuffer();
        if (!room.isEmpty() && (about != NEW || kept < 1)) {
            throw new IllegalArgumentException("change " + about + " and a room for " + kept);
        }
    }

    /**
     * Creates the command in the first layout, without a bucket, which every broker version with an audit log can
     * apply.
     */
    public NoteChange(long timestampMillis, long about, ByteBuffer content) {
        this(timestampMillis, about, "", 0, content);
    }

    @Override
    public Kind kind() {
        return Kind.NOTE_CHANGE;
    }

    @Override
    public ByteBuffer encode() {
        byte[] name = Texts.encode(room);
        int roomBytes = room.isEmpty() ? 0 : name.length + 4;
        ByteBuffer payload = Fixed.begin(
                this, room.isEmpty() ? VERSION : VERSION_WITH_ROOM, 8 + roomBytes + 4 + content.remaining());
        payload.putLong(about);
        if (!room.isEmpty()) {
            payload.put(name).putInt(kept);
        }
        return payload.putInt(content.remaining()).put(content.duplicate()).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a NOTE_CHANGE command of a known version */
    public static NoteChange decode(ByteBuffer payload) {
        boolean hasRoom = payload.remaining() >= HEADER_BYTES && Command.versionOf(payload) == VERSION_WITH_ROOM;
        return Fixed.decode(
                payload, Kind.NOTE_CHANGE, hasRoom ? VERSION_WITH_ROOM : VERSION, (timestampMillis, rest) -> {
                    long about = rest.getLong();
                    String room = hasRoom ? Texts.get(rest) : "";
                    int kept = hasRoom ? rest.getInt() : 0;
                    int length = rest.getInt();
                    if (length < 0 || length > rest.remaining()) {
                        throw new IllegalArgumentException(
                                "NOTE_CHANGE command with a content of " + length + " bytes");
                    }
                    byte[] content = new byte[length];
                    rest.get(content);
                    return new NoteChange(timestampMillis, about, room, kept, ByteBuffer.wrap(content));
                });
    }
}
