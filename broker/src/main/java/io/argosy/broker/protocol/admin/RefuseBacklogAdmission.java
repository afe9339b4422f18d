package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.retention.ByteSizes;
import io.argosy.broker.leader.retention.SendLimits;
import io.argosy.broker.leader.retention.TopicBacklog;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Checks the admin requests that raise a {@code refuse} topic's unread bytes beyond its reserve. A backlog that cannot be
 * saved blocks the trim for all topics, so only a caller that may manage the cluster can create one. Each method returns
 * the reason to reject the request. Call them on the leader; they may block on the state store.
 *
 * @param backlogs returns the backlogs of all topics
 */
record RefuseBacklogAdmission(
        AdminDependencies dependencies, AdminCaller caller, Supplier<List<TopicBacklog>> backlogs) {

    /** Checks against the current state. */
    RefuseBacklogAdmission(AdminDependencies dependencies, AdminCaller caller) {
        this(dependencies, caller, () -> dependencies.leader().backlogs().measureAll());
    }

    /** The arguments after the topic are its settings after the change. */
    Optional<String> checkTopicChange(TopicView topic, FullLogPolicy whenFull, long reserveBytes) {
        boolean raises = !topic.rejectsWhenFull() || reserveBytes < topic.reserveBytes();
        return raises && appliesTo(whenFull)
                ? checkBacklogFits(
                        dependencies.leader().backlogs().backlogOf(topic),
                        reserveBytes,
                        "Consume or skip messages first, or ask")
                : Optional.empty();
    }

    Optional<String> checkOffsetReset(TopicView topic, String group, Map<Integer, Long> offsets) {
        return appliesTo(topic.whenFull())
                ? dependencies
                        .leader()
                        .backlogs()
                        .backlogAfterOffsetReset(topic, group, offsets)
                        .flatMap(after ->
                                checkBacklogFits(after, topic.reserveBytes(), "Choose a later position, or ask"))
                : Optional.empty();
    }

    Optional<String> checkUndelete(TopicView deleted) {
        return appliesTo(deleted.whenFull())
                ? checkBacklogFits(dependencies.leader().backlogs().backlogOf(deleted), deleted.reserveBytes(), "Ask")
                : Optional.empty();
    }

    private boolean appliesTo(FullLogPolicy whenFull) {
        return whenFull == FullLogPolicy.REFUSE
                && dependencies.state().features().isOn(Feature.RESERVES)
                && !caller.isAllowed(Action.MANAGE, Resource.CLUSTER, "");
    }

    private Optional<String> checkBacklogFits(TopicBacklog after, long reserveBytes, String nextStep) {
        if (after.unreadBytes() == 0) {
            return Optional.empty();
        }
        TopicView changed =
                after.topic().withStorageSettings(after.topic().queueCount(), FullLogPolicy.REFUSE, reserveBytes);
        List<TopicBacklog> others = backlogs.get().stream()
                .filter(other -> other.topic().topicId() != changed.topicId())
                .toList();
        List<TopicView> topics = Stream.concat(others.stream().map(TopicBacklog::topic), Stream.of(changed))
                .toList();
        long limitBytes = new SendLimits(dependencies.leader().reserves().limits(), topics, others).shareBytes(changed);
        return after.unreadBytes() <= limitBytes
                ? Optional.empty()
                : Optional.of("topic " + after.topic().name() + " would have " + ByteSizes.format(after.unreadBytes())
                        + " of unread messages with --when-full refuse, but broker group " + dependencies.groupName()
                        + " can keep only " + ByteSizes.format(limitBytes) + " of them without blocking other topics. "
                        + nextStep + " a user that may manage the cluster to make this change");
    }
}
