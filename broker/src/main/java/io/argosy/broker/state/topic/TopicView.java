package io.argosy.broker.state.topic;

import io.argosy.broker.state.command.OldRetention;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.command.WhenFull;
import io.argosy.wire.batch.GroupQueues;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A topic as applied here; immutable.
 *
 * @param topicId assigned at creation, never reused in the group
 * @param retention how long messages are kept at least
 * @param whenFull what happens when the log is full and some of them are unread
 * @param groupQueues how many queues message groups are spread over, 0 for all: a group never moves to a queue that was
 *     added, because its older messages would then be overtaken
 * @param changedMillis of {@link #shared}, see {@link io.argosy.broker.state.command.ChangeTime}
 * @param oldRetention counts in place of the retention for a while after that was shortened
 * @param deletedUntilMillis it is deleted, and can come back until then; 0 if it is not
 */
public record TopicView(
        String name,
        int topicId,
        int queueCount,
        Duration retention,
        WhenFull whenFull,
        TopicType type,
        TopicPermission permission,
        int groupQueues,
        long changedMillis,
        OldRetention oldRetention,
        long deletedUntilMillis) {

    /** Of a topic that was never changed. */
    public TopicView(
            String name,
            int topicId,
            int queueCount,
            Duration retention,
            WhenFull whenFull,
            TopicType type,
            TopicPermission permission,
            int groupQueues) {
        this(name, topicId, queueCount, retention, whenFull, type, permission, groupQueues, 0, OldRetention.NONE, 0);
    }

    /** Of a topic without settings of its own. */
    public TopicView(String name, int topicId, int queueCount, Duration retention) {
        this(name, topicId, queueCount, retention, WhenFull.DELETE_OLDEST);
    }

    public TopicView(String name, int topicId, int queueCount, Duration retention, WhenFull whenFull) {
        this(name, topicId, queueCount, retention, whenFull, TopicType.NORMAL, TopicPermission.READ_WRITE, 0);
    }

    /** What is the same in all broker groups that have the topic. */
    public TopicSettings shared() {
        return new TopicSettings(
                Optional.of(whenFull),
                Optional.of(retention),
                Optional.empty(),
                Optional.of(permission),
                OptionalInt.empty(),
                OptionalInt.empty(),
                changedMillis);
    }

    /** The one that counts at that time. */
    public Duration retentionAt(long millis) {
        return millis < oldRetention.untilMillis() ? oldRetention.retention() : retention;
    }

    /** What counts before the retention of these settings does, if they are applied at that time. */
    OldRetention oldRetentionAfter(TopicSettings change, long entryTimeMillis) {
        Duration wanted = change.retention().orElse(retention);
        Duration counts = retentionAt(entryTimeMillis);
        long untilMillis = change.oldRetention().untilMillis();
        if (change.retention().isEmpty() || (untilMillis != 0 && wanted.equals(retention))) {
            return oldRetention; // A command that is repeated does not begin the hour again.
        }
        return untilMillis != 0 && wanted.compareTo(counts) < 0
                ? new OldRetention(untilMillis, counts)
                : OldRetention.NONE;
    }

    public boolean isDeleted() {
        return deletedUntilMillis != 0;
    }

    TopicView deletedUntil(long millis) {
        return with(name, changedMillis, millis);
    }

    TopicView backAs(String newName, long newChangedMillis) {
        return with(newName, newChangedMillis, 0);
    }

    private TopicView with(String newName, long changed, long deletedUntil) {
        return new TopicView(
                newName,
                topicId,
                queueCount,
                retention,
                whenFull,
                type,
                permission,
                groupQueues,
                changed,
                oldRetention,
                deletedUntil);
    }

    public boolean hasQueue(int queueId) {
        return queueId >= 0 && queueId < queueCount;
    }

    /** Messages of a group come in order. */
    public boolean isFifo() {
        return type == TopicType.FIFO;
    }

    /** Where all messages of a group go. */
    public int queueOfGroup(int groupHash) {
        return GroupQueues.queueOf(groupHash, queuesOfGroups());
    }

    /** Over how many queues message groups are spread. */
    public int queuesOfGroups() {
        return groupQueues == 0 ? queueCount : groupQueues;
    }
}
