package io.argosy.broker.state.command;

import io.argosy.broker.state.command.UndoWindow.Action;
import java.nio.ByteBuffer;

/**
 * The command that restores or purges a soft-deleted topic or consumer group. Its result is an
 * {@link UndoWindow.Result}.
 *
 * @param kind {@link Kind#DELETED_TOPIC} or {@link Kind#DELETED_GROUP}
 * @param id the id of the topic or consumer group
 * @param restorableUntilMillis a restore deadline. With {@link Action#REPLACE}, the current holder of the name is soft-deleted
 *     until then. With {@link Action#GONE}, it identifies the deletion to purge, so that a late command cannot purge a
 *     newer deletion
 * @param settingsMillisOrNonce for a topic with {@link Action#REPLACE}, the modification time of its settings; see
 *     {@link SettingsTimestamp#changeMillisOfReplacement}. For a consumer group, the lowest nonce (delivery number) of a valid
 *     receipt handle. Older handles may belong to another consumer group that had the name in the meantime
 * @param name the name under which the topic or consumer group is restored
 */
public record RestoreOrPurgeDeleted(
        Kind kind,
        long timestampMillis,
        int id,
        Action action,
        long restorableUntilMillis,
        long settingsMillisOrNonce,
        String name)
        implements Command {

    public static RestoreOrPurgeDeleted ofTopic(
            long timestampMillis, int topicId, Action step, long untilMillis, long changedMillis, String name) {
        return new RestoreOrPurgeDeleted(
                Kind.DELETED_TOPIC, timestampMillis, topicId, step, untilMillis, changedMillis, name);
    }

    public static RestoreOrPurgeDeleted ofGroup(
            long timestampMillis, int groupId, Action step, long untilMillis, long handlesFrom, String name) {
        return new RestoreOrPurgeDeleted(
                Kind.DELETED_GROUP, timestampMillis, groupId, step, untilMillis, handlesFrom, name);
    }

    /** Returns a command that purges a soft-deleted topic if its restore deadline is still the given one. */
    public static RestoreOrPurgeDeleted purgeTopic(long timestampMillis, int topicId, long untilMillis) {
        return ofTopic(timestampMillis, topicId, Action.GONE, untilMillis, 0, "");
    }

    /** Returns a command that purges a soft-deleted consumer group if it still has the given restore deadline. */
    public static RestoreOrPurgeDeleted purgeGroup(long timestampMillis, int groupId, long untilMillis) {
        return ofGroup(timestampMillis, groupId, Action.GONE, untilMillis, 0, "");
    }

    @Override
    public ByteBuffer encode() {
        byte[] nameBytes = CommandStringCodec.encode(name);
        return CommandCodec.allocate(this, 4 + 1 + 8 + 8 + nameBytes.length)
                .putInt(id)
                .put(action.code())
                .putLong(restorableUntilMillis)
                .putLong(settingsMillisOrNonce)
                .put(nameBytes)
                .flip();
    }

    /**
     * @throws IllegalArgumentException if the bytes are not a DELETED_TOPIC or DELETED_GROUP command of a known version
     */
    public static RestoreOrPurgeDeleted decode(ByteBuffer payload) {
        Kind kind = Command.kindOf(payload) == Kind.DELETED_GROUP ? Kind.DELETED_GROUP : Kind.DELETED_TOPIC;
        return CommandCodec.decode(
                payload,
                kind,
                (timestampMillis, rest) -> new RestoreOrPurgeDeleted(
                        kind,
                        timestampMillis,
                        rest.getInt(),
                        Action.ofCode(rest.get()),
                        rest.getLong(),
                        rest.getLong(),
                        CommandStringCodec.get(rest)));
    }
}
