package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * Changes the stage of the broker group, as a CONFIGURE command. Layout: see the package.
 *
 * @param emptyAtIndex for {@link Stage#GONE}: the last entry that was applied when nothing was found to be left.
 *     Nothing changes unless this is the very next entry, because another one may have brought a message
 */
public record ConfigureBrokerGroup(long timestampMillis, Stage stage, long emptyAtIndex) implements Command {
    private static final byte SUBJECT = 2;

    /** Whether a CONFIGURE command is about the broker group. */
    public static boolean isIn(ByteBuffer payload) {
        return payload.remaining() > HEADER_BYTES && payload.get(payload.position() + HEADER_BYTES) == SUBJECT;
    }

    @Override
    public Kind kind() {
        return Kind.CONFIGURE;
    }

    @Override
    public ByteBuffer encode() {
        return Fixed.begin(this, 1 + 1 + 8)
                .put(SUBJECT)
                .put(stage.code())
                .putLong(emptyAtIndex)
                .flip();
    }

    /**
     * @throws IllegalArgumentException if the bytes are not a CONFIGURE command of the broker group and of a known
     *     version
     */
    public static ConfigureBrokerGroup decode(ByteBuffer payload) {
        return Fixed.decode(payload, Kind.CONFIGURE, (timestampMillis, rest) -> {
            byte subject = rest.get();
            if (subject != SUBJECT) {
                throw new IllegalArgumentException("CONFIGURE command of the subject " + subject);
            }
            return new ConfigureBrokerGroup(timestampMillis, Stage.ofCode(rest.get()), rest.getLong());
        });
    }
}
