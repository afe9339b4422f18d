package io.argosy.broker.simulation.checker;

import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import io.argosy.broker.simulation.checker.NeedModel.Group;
import io.argosy.broker.simulation.checker.NeedModel.Message;
import io.argosy.broker.simulation.checker.NeedModel.Transaction;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;

/** Checks against the {@link NeedModel} that every loss is counted, or is an error that a client sees. */
public final class SilentLossChecker {

    private final LongSupplier now;
    private final NeedModel needs;
    private final SpaceChecker space;

    /** The consumer groups that have expired with nothing to read, and whose consumers have stopped. */
    private final Set<String> removedGroups = new HashSet<>();

    SilentLossChecker(LongSupplier now, NeedModel needs, SpaceChecker space) {
        this.now = now;
        this.needs = needs;
        this.space = space;
    }

    // ---- transactions

    public void onCommitted(String name) {
        Transaction transaction = needs.transaction(name);
        transaction.commit.confirmedMillis = now.getAsLong();
        if (transaction.deletedRecord != null) {
            throw new RuleViolation(
                    Rule.TXN_NOT_CUT,
                    "",
                    name + " commits, although its record " + transaction.deletedRecord + " was deleted before");
        }
    }

    public void onAborted(String name) {
        needs.transaction(name).abortedMillis = now.getAsLong();
    }

    /** The producer learns that the broker has aborted a transaction in the topic. None reaches its timeout. */
    public void onAbortedByBroker(String name, String topic) {
        onAborted(name);
        if (needs.topic(topic).settings.protectsUnread()
                || !space.wasFullOfNeededMessagesSince(needs.transaction(name).begunMillis)) {
            throw new RuleViolation(Rule.TXN_NOT_CUT, "", name + " is aborted, although its records fit");
        }
    }

    // ---- Kafka consumers

    public void onGapsAnnounced(Map<Queue, Long> endOffsets) {
        endOffsets.forEach((queue, end) ->
                needs.queue(queue).retained.headMap(end).values().forEach(needs::onGapAnnouncedAfter));
    }

    /** A fetch without a consumer group has passed the offsets in [from, to) with neither a record nor an error. */
    public void onSkipped(Queue queue, long from, long to) {
        for (Message message : between(queue, from, to)) {
            if (message.isSurelyCommitted() && !message.mayBeCounted) {
                throw new RuleViolation(
                        Rule.NO_SILENT_SKIP,
                        "",
                        "a fetch from " + from + " continues at " + to + ", but nobody has counted " + message
                                + " as lost");
            }
        }
    }

    /** Like {@link #onSkipped}, for a consumer group, which counts the deleted messages. */
    public void onSkippedByGroup(String name, Queue queue, long from, long to) {
        Group group = needs.group(name);
        for (Message message : between(queue, from, to)) {
            if (message.isSurelyUnreadBy(group) && !message.isDeleted() && !message.mayBeLostTo.contains(name)) {
                throw new RuleViolation(Rule.NO_SILENT_SKIP, "", name + " skips " + message + ", which is stored");
            }
        }
    }

    private List<Message> between(Queue queue, long from, long to) {
        return needs.queue(queue).messages.subList((int) from, (int) to);
    }

    /**
     * A consumer group has lost its offsets, or its position is out of range. With {@code auto.offset.reset=latest}, its consumers then
     * skip their whole backlog. Nothing in its topic expires.
     */
    public void onPositionLost(String name, String how) {
        if (!needs.mayBeRemoved(needs.group(name))) {
            throw new RuleViolation(Rule.POSITION_KEPT, "", name + " has unread messages, but " + how);
        }
        removedGroups.add(name);
    }

    // ---- counts

    /** @param count the messages that the broker reports as deleted before the consumer group has read them */
    public void checkCountOfGroup(String name, long count) {
        Group group = needs.group(name);
        if (removedGroups.contains(name) || group.mayBeRecreated) {
            return;
        }
        List<Message> deleted = deletedMessages(group.topic.name);
        checkCount(
                name,
                count,
                deleted.stream()
                        .filter(message -> message.isSurelyUnreadBy(group))
                        .count(),
                deleted.stream()
                                .filter(message -> message.ackOf(group).confirmedMillis >= message.deletedMillis)
                                .count()
                        + group.topic.retained().stream()
                                .filter(message -> message.mayBeLostTo.contains(name)
                                        && !message.ackOf(group).isConfirmed())
                                .count());
    }

    /** @param count the messages that the broker reports as deleted while the topic had no consumer group */
    public void checkCountOfTopic(String name, long count) {
        if (needs.topic(name).groups.isEmpty()) {
            List<Message> deleted = deletedMessages(name);
            checkCount(
                    name,
                    count,
                    deleted.stream().filter(Message::isSurelyCommitted).count(),
                    deleted.size());
        }
    }

    /** An aborted record is no loss. */
    private List<Message> deletedMessages(String topic) {
        return needs.topic(topic).messages().stream()
                .filter(message -> message.isDeleted() && !message.wasAbortedAt(now.getAsLong()))
                .toList();
    }

    private static void checkCount(String owner, long count, long min, long max) {
        if (count < min || count > max) {
            throw new RuleViolation(
                    Rule.COUNTED, "", owner + " counts " + count + " lost messages instead of " + min + " to " + max);
        }
    }

    /** After all faults, every consumer group must finish each message that is still stored. */
    Optional<RuleViolation> findUnfinished() {
        for (Group group : needs.groups()) {
            for (Message message : group.topic.retained()) {
                if (!removedGroups.contains(group.name)
                        && message.isSurelyCommitted()
                        && !message.mayBeLostTo.contains(group.name)
                        && !message.ackOf(group).isSent()) {
                    return Optional.of(
                            new RuleViolation(Rule.AT_LEAST_ONCE, "", group.name + " does not get " + message));
                }
            }
        }
        return Optional.empty();
    }
}
