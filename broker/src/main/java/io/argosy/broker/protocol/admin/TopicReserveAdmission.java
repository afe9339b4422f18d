package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.access.NamespaceReserves;
import io.argosy.broker.leader.retention.ByteSizes;
import io.argosy.broker.state.command.TopicReserve;
import io.argosy.broker.state.topic.TopicCommandOutcome.ReserveTooLarge;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.name.ShellQuoting;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Checks the reserve in a request that creates, alters or spreads a topic.
 *
 * @param reserveBytesByTopic returns the sums of the reserves, as {@link TopicTable#reservedBytesByNamespacePrefix} does
 */
record TopicReserveAdmission(
        AdminDependencies dependencies,
        Supplier<NamespaceReserves> namespaceReserves,
        Supplier<Map<String, Long>> reserveBytesByTopic) {

    /** Checks against the current state. */
    TopicReserveAdmission(AdminDependencies dependencies) {
        this(
                dependencies,
                () -> dependencies.leader().spaceMonitor().namespaces(),
                () -> dependencies.topics().reservedBytesByNamespacePrefix());
    }

    /**
     * Returns the permissions that such a request needs. A larger reserve leaves less space for all other topics.
     * It therefore needs the permission to manage the cluster, unless the topic's namespace has a limit for reserves.
     *
     * @param reserveBytes the requested reserve; 0 if the request has none
     */
    List<AccessPermission> requiredPermissions(String topic, long reserveBytes) {
        AccessPermission manageTopic = new AccessPermission(Action.MANAGE, Resource.TOPIC, topic, false);
        boolean raises = reserveBytes
                > dependencies
                        .topics()
                        .topic(topic)
                        .map(TopicView::reserveBytes)
                        .orElse(0L);
        return raises && namespaceReserves.get().limitBytes(topic) == TopicReserve.UNLIMITED
                ? List.of(manageTopic, AccessPermission.MANAGE_CLUSTER)
                : List.of(manageTopic);
    }

    /** A broker group that gets partitions also gets the topic's reserve, which counts as raising it. */
    List<AccessPermission> requiredPermissions(AlterTopicRequest request) {
        long reserved = dependencies
                .topics()
                .topic(request.getName())
                .map(TopicView::reserveBytes)
                .orElse(0L);
        boolean addsGroups =
                request.getPartitionGroupsCount() > 0 || request.getPreview().getPartitionGroupsCount() > 0;
        return requiredPermissions(
                request.getName(), reserved > 0 && addsGroups ? Long.MAX_VALUE : request.getReserveBytes());
    }

    /** Returns why the caller may not have a reserve that needs these permissions. The one for the topic has been checked with the request. */
    static Optional<String> denialText(List<AccessPermission> permissions, AdminCaller caller) {
        AccessPermission needed = AccessPermission.MANAGE_CLUSTER;
        if (!permissions.contains(needed)) {
            return Optional.empty();
        }
        return caller.missingPermission(needed.action(), needed.resource(), needed.name())
                .map(missing -> "the topic's namespace has no reserve, and " + caller.denialText(missing));
    }

    /** The state machine adds up the reserves as they are set, so their limit is extended by the parts without effect. */
    TopicReserve reserveWithLimits(String topic, long bytes) {
        return new TopicReserve(
                bytes,
                dependencies.leader().spaceMonitor().limits().poolBytes() + reservedBytesAboveNamespaceLimits(),
                namespaceReserves.get().limitBytes(topic));
    }

    private long reservedBytesAboveNamespaceLimits() {
        Map<String, Long> sums = reserveBytesByTopic.get();
        return namespaceReserves.get().limits().entrySet().stream()
                .mapToLong(limit -> Math.max(0, sums.getOrDefault(limit.getKey(), 0L) - limit.getValue()))
                .sum();
    }

    /** Returns the error that a change of the topic's reserve would get from the state machine. */
    Optional<String> insufficientCapacityReason(String topic, long currentBytes, long bytes) {
        return TopicTable.validateReserveBytes(
                        topic, currentBytes, reserveWithLimits(topic, bytes), reserveBytesByTopic)
                .map(tooLarge -> toRejectionStatus(tooLarge).getMessage());
    }

    /**
     * Returns why the caller cannot restore the deleted topic with its reserve under the given name. A caller that may
     * manage the cluster always can, so that a limit never makes messages unrecoverable. Call it on the leader.
     */
    Optional<String> checkUndelete(TopicView deleted, String name) {
        if (deleted.reserveBytes() == 0 || AdminCaller.current().isAllowed(Action.MANAGE, Resource.CLUSTER, "")) {
            return Optional.empty();
        }
        TopicReserve wanted = reserveWithLimits(name, deleted.reserveBytes());
        boolean leavesLimit = wanted.namespaceLimitBytes() == TopicReserve.UNLIMITED
                && namespaceReserves.get().limitBytes(deleted.name()) != TopicReserve.UNLIMITED;
        Optional<String> problem = leavesLimit
                ? Optional.of(
                        "the new name would take its reserve out of its namespace. Choose a name in that namespace")
                : dependencies
                        .topics()
                        .validateReserveBytes(name, wanted)
                        .map(tooLarge -> formatReserveTooLarge(tooLarge) + ". Lower other reserves");
        return problem.map(text -> "topic " + deleted.name() + " cannot be restored, because " + text
                + ", or ask a user that may manage the cluster to restore the topic");
    }

    private String formatReserveTooLarge(ReserveTooLarge problem) {
        boolean isGroupLimit = problem.namespace().isEmpty();
        long withoutEffect = isGroupLimit ? reservedBytesAboveNamespaceLimits() : 0;
        String limit = isGroupLimit
                ? "the limit for all reserves of broker group " + dependencies.groupName()
                : "the reserve of namespace " + problem.namespace();
        return "a reserve of " + ByteSizes.formatAsOption(problem.reserveBytes()) + " does not fit: " + limit + " is "
                + ByteSizes.formatAsOption(problem.limitBytes() - withoutEffect) + ", and other topics have reserved "
                + ByteSizes.formatAsOption(Math.max(0, problem.bytesReservedByOtherTopics() - withoutEffect))
                + ", which leaves "
                + ByteSizes.formatAsOption(Math.max(0, problem.limitBytes() - problem.bytesReservedByOtherTopics()));
    }

    AdminStatus toRejectionStatus(ReserveTooLarge problem) {
        String raise = problem.namespace().isEmpty()
                ? "raise "
                        + dependencies
                                .leader()
                                .spaceMonitor()
                                .lastLimits()
                                .setting()
                                .text() + ": all reserves must fit into 10% of the storage limit, up to "
                        + ByteSizes.formatAsOption(TopicLimits.RESERVE_BYTES_MAX)
                : "run 'argosy namespace alter --reserve SIZE " + ShellQuoting.quoteLastArgument(problem.namespace())
                        + "'";
        return AdminResponses.failedPrecondition(
                formatReserveTooLarge(problem) + ". Choose a smaller reserve, lower other reserves, or " + raise);
    }
}
