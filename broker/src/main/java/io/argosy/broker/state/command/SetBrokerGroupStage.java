package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * The CONFIGURE command that marks the broker group as serving, being drained or removed. The package documentation
 * specifies the layout.
 *
 * @param verifiedEmptyAtLogIndex for {@link BrokerGroupStage#GONE}: the applied log index at which the broker group was found
 *     empty. The removal takes effect only if this command is the very next entry, because an entry in between may have
 *     stored a message
 */
public record SetBrokerGroupStage(long timestampMillis, BrokerGroupStage stage, long verifiedEmptyAtLogIndex)
        implements Command {
    private static final byte BROKER_GROUP_TARGET_TYPE_CODE = 2;

    /** Returns whether a CONFIGURE payload targets the broker group rather than a topic. */
    public static boolean isEncodedIn(ByteBuffer payload) {
        return payload.remaining() > HEADER_BYTES
                && payload.get(payload.position() + HEADER_BYTES) == BROKER_GROUP_TARGET_TYPE_CODE;
    }

    @Override
    public Kind kind() {
        return Kind.CONFIGURE;
    }

    @Override
    public ByteBuffer encode() {
        return CommandCodec.allocate(this, 1 + 1 + 8)
                .put(BROKER_GROUP_TARGET_TYPE_CODE)
                .put(stage.code())
                .putLong(verifiedEmptyAtLogIndex)
                .flip();
    }

    /**
     * @throws IllegalArgumentException if the bytes are not a CONFIGURE command of the broker group and of a known
     *     version
     */
    public static SetBrokerGroupStage decode(ByteBuffer payload) {
        return CommandCodec.decode(payload, Kind.CONFIGURE, (timestampMillis, rest) -> {
            byte subject = rest.get();
            if (subject != BROKER_GROUP_TARGET_TYPE_CODE) {
                throw new IllegalArgumentException("CONFIGURE command of the subject " + subject);
            }
            return new SetBrokerGroupStage(timestampMillis, BrokerGroupStage.ofCode(rest.get()), rest.getLong());
        });
    }
}
