package io.argosy.broker.state.command;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.UUID;

/**
 * The command that follows the last entry which a broker group restored from a backup. The original group used later
 * offsets and log indexes for other messages, so this command invalidates the receipt handles and tickets that refer to
 * them (docs/adr/0055). The package documentation specifies the layout.
 *
 * @param ticketShift the number of log indexes that the tickets given to clients skip from now on
 * @param continuedTimeline the backup timeline that this group continues; empty for a copy, whose backup is turned off
 */
public record MarkRestored(long timestampMillis, long ticketShift, Optional<UUID> continuedTimeline)
        implements Command {

    @Override
    public Kind kind() {
        return Kind.RESTORED;
    }

    @Override
    public ByteBuffer encode() {
        ByteBuffer payload = CommandCodec.begin(this, 8 + (continuedTimeline.isPresent() ? 16 : 0));
        payload.putLong(ticketShift);
        continuedTimeline.ifPresent(
                id -> payload.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits()));
        return payload.flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a RESTORED command of a known version */
    public static MarkRestored decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload,
                Kind.RESTORED,
                (timestampMillis, rest) -> new MarkRestored(
                        timestampMillis,
                        rest.getLong(),
                        rest.hasRemaining()
                                ? Optional.of(new UUID(rest.getLong(), rest.getLong()))
                                : Optional.empty()));
    }
}
