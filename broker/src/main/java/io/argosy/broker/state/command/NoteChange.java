package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * An operator is about to change something, or a change has ended. Layout: see the package.
 *
 * @param about the change whose outcome this is; {@link #NEW} for a new one
 * @param room in which the new one is kept, beside others of its kind; empty for the one room of the first layout
 * @param kept how many that room holds
 * @param content for those that show it; position to limit is the whole of it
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

    /** In the layout that every program with this command knows. */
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
        int roomBytes = room.isEmpty() ? 0 : 2 + name.length + 4;
        ByteBuffer payload = Fixed.begin(
                this, room.isEmpty() ? VERSION : VERSION_WITH_ROOM, 8 + roomBytes + 4 + content.remaining());
        payload.putLong(about);
        if (!room.isEmpty()) {
            Texts.put(payload, name);
            payload.putInt(kept);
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
