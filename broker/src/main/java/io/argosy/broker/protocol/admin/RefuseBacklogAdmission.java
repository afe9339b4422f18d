package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.retention.ByteSizes;
import io.argosy.broker.leader.retention.SendLimits;
import io.argosy.broker.leader.retention.TopicBacklog;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.Offloading;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Checks the admin requests that make stored messages undeletable: the unread ones of a {@code refuse} topic, or all of a
 * compacted topic or a topic whose retention is forever. Beyond the topic's share they take space from all topics, so only a caller that may
 * manage the cluster can exceed it, and none if the messages are offloaded and must return to the replicas. Each method returns the reason to reject the request. Call them on the leader; they
 * may block on the state store.
 *
 * @param backlogs returns the backlogs of all topics
 */
record RefuseBacklogAdmission(
        AdminDependencies dependencies, AdminCaller caller, Supplier<List<TopicBacklog>> backlogs) {

    /** Checks against the current state. */
    RefuseBacklogAdmission(AdminDependencies dependencies, AdminCaller caller) {
        this(dependencies, caller, () -> dependencies.leader().backlogs().measureAll());
    }

    Optional<String> checkTopicChange(TopicView topic, TopicView changed) {
        if (returnsFromStore(topic, changed)) {
            return checkFitsReplicas(
                    dependencies.leader().backlogs().backlogOf(topic).withTopic(changed));
        }
        boolean raises = !topic.keepsAllWhenFull()
                && (changed.keepsAllWhenFull()
                        || !topic.rejectsWhenFull()
                        || changed.reserveBytes() < topic.reserveBytes());
        return raises && appliesTo(changed)
                ? checkBacklogFits(
                        dependencies.leader().backlogs().backlogOf(topic).withTopic(changed),
                        changed.keepsAllWhenFull() ? "Ask" : "Consume messages first, or ask")
                : Optional.empty();
    }

    private boolean returnsFromStore(TopicView topic, TopicView changed) {
        return Offloading.appliesTo(topic)
                && !Offloading.appliesTo(changed)
                && dependencies.state().history().manifest().fileSet().hasOffloaded(topic.topicId());
    }

    /** No caller can exceed this share, because the messages would fill the disks. */
    private Optional<String> checkFitsReplicas(TopicBacklog after) {
        return excessOf(after)
                .map(excess -> excess + ". A compacted topic stays on the replicas, so its offloaded messages must"
                        + " fit them. Truncate the topic first, or raise raft.maxBytes");
    }

    Optional<String> checkOffsetReset(TopicView topic, String group, Map<Integer, Long> offsets) {
        return !topic.keepsAllWhenFull() && appliesTo(topic)
                ? dependencies
                        .leader()
                        .backlogs()
                        .backlogAfterOffsetReset(topic, group, offsets)
                        .flatMap(after -> checkBacklogFits(after, "Choose a later position, or ask"))
                : Optional.empty();
    }

    Optional<String> checkUndelete(TopicView deleted) {
        if (deleted.isCompacted()
                && dependencies.state().history().manifest().offloading().enabled()) {
            return excessOf(dependencies.leader().backlogs().backlogOf(deleted).withTopic(deleted.asRestored()))
                    .map(
                            excess -> excess
                                    + ". A compacted topic stays on the replicas, so it must fit them. Raise raft.maxBytes, or shrink other compacted topics");
        }
        return appliesTo(deleted)
                ? checkBacklogFits(dependencies.leader().backlogs().backlogOf(deleted), "Ask")
                : Optional.empty();
    }

    private boolean appliesTo(TopicView topic) {
        return (topic.whenFull() == FullLogPolicy.REFUSE || topic.keepsAllWhenFull())
                && dependencies.state().features().isOn(Feature.RESERVES)
                && !caller.isAllowed(Action.MANAGE, Resource.CLUSTER, "");
    }

    private Optional<String> checkBacklogFits(TopicBacklog after, String nextStep) {
        return excessOf(after)
                .map(excess -> excess + ". " + nextStep + " a user that may manage the cluster to make this change");
    }

    /** Describes by how much the topic would exceed its share; empty if it fits. */
    private Optional<String> excessOf(TopicBacklog after) {
        TopicView changed = after.topic();
        List<TopicBacklog> others = backlogs.get().stream()
                .filter(other -> other.topic().topicId() != changed.topicId())
                .toList();
        long bytes = (changed.keepsAllWhenFull() ? after.retainedBytes() : after.unreadBytes())
                + after.pendingBytes()
                + dependencies.leader().backlogs().unprotectedCopyBytes(changed, others);
        if (bytes == 0) {
            return Optional.empty();
        }
        List<TopicView> topics = Stream.concat(others.stream().map(TopicBacklog::topic), Stream.of(changed))
                .toList();
        var limits = new SendLimits(dependencies.leader().spaceMonitor().limits(), topics, others);
        long limitBytes = Math.max(0, limits.shareBytes(changed) - limits.chargedBytes(changed));
        return bytes <= limitBytes
                ? Optional.empty()
                : Optional.of("topic " + changed.name() + " would have " + ByteSizes.format(bytes)
                        + (changed.isCompacted()
                                ? " of messages with compaction"
                                : changed.retainsForever()
                                        ? " of messages with --retention forever"
                                        : " of unread messages with --when-full refuse")
                        + ", but its share of the storage of broker group " + dependencies.groupName() + " is "
                        + ByteSizes.format(limitBytes));
    }
}
