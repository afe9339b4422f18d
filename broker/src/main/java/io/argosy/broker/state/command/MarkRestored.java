package io.argosy.broker.state.command;

import io.argosy.broker.state.command.Command.Kind;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.UUID;

/**
 * The first command after the log entries that were restored from a backup (docs/adr/0055) or kept by a forced
 * recovery (docs/adr/0080). The restored broker group
 * reuses offsets and log indexes that the original had assigned to other messages. This command therefore invalidates
 * the original's receipt handles and tickets. A ticket identifies a delayed or transactional message by its log index.
 * The package documentation specifies the layout.
 *
 * @param pendingMessageTicketShift the amount that is added to the log index in new tickets, so that they differ from the original's
 * @param continuedTimeline the backup timeline that this broker group continues; empty for an independent copy, whose
 *     backup is turned off
 * @param forcedRecovery if true, the backup is left as it is. Needs feature level 21
 * @param lossless whether the restore completes a hand-over, so that Kafka transactions continue. Older versions ignore it
 */
public record MarkRestored(
        long timestampMillis,
        long pendingMessageTicketShift,
        Optional<UUID> continuedTimeline,
        boolean forcedRecovery,
        boolean lossless)
        implements Command {

    /** The shift must be random, so that two restores of one backup do not issue the same tickets. */
    public static final long TICKET_SHIFT_MIN = 1L << 30;

    /** RocketMQ's message IDs have 42 bits for the index, which allows for about 900 successive restores. */
    public static final long TICKET_SHIFT_MAX = 1L << 33;

    public MarkRestored(long timestampMillis, long pendingMessageTicketShift, Optional<UUID> continuedTimeline) {
        this(timestampMillis, pendingMessageTicketShift, continuedTimeline, false);
    }

    public MarkRestored(
            long timestampMillis,
            long pendingMessageTicketShift,
            Optional<UUID> continuedTimeline,
            boolean forcedRecovery) {
        this(timestampMillis, pendingMessageTicketShift, continuedTimeline, forcedRecovery, false);
    }

    @Override
    public Kind kind() {
        return Kind.RESTORED;
    }

    @Override
    public ByteBuffer encode() {
        ByteBuffer payload = CommandCodec.allocate(
                this, 8 + (continuedTimeline.isPresent() ? 16 : 0) + (forcedRecovery || lossless ? 1 : 0));
        payload.putLong(pendingMessageTicketShift);
        continuedTimeline.ifPresent(
                id -> payload.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits()));
        if (forcedRecovery || lossless) {
            payload.put((byte) (forcedRecovery ? 1 : 2));
        }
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
                        rest.remaining() > 1 ? Optional.of(new UUID(rest.getLong(), rest.getLong())) : Optional.empty(),
                        rest.hasRemaining() && rest.get(rest.position()) == 1,
                        rest.hasRemaining() && rest.get() == 2));
    }
}
