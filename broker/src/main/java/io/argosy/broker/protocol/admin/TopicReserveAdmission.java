package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.retention.ByteSizes;
import io.argosy.broker.leader.retention.ReserveAllocator;
import io.argosy.broker.state.command.TopicReserve;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.TopicCommandOutcome.ReserveTooLarge;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.name.ShellQuoting;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Checks the reserve in a request that creates, alters or spreads a topic. */
record TopicReserveAdmission(AdminDependencies parts) {

    /**
     * Returns the permissions that such a request needs. A larger reserve leaves less of the pool for all other topics.
     * It therefore needs the permission to manage the cluster, unless the topic's namespace has a limit for reserves.
     *
     * @param reserveBytes the requested reserve; 0 if the request has none
     */
    List<AccessPermission> permissions(String topic, long reserveBytes) {
        AccessPermission manageTopic = new AccessPermission(Action.MANAGE, Resource.TOPIC, topic, false);
        boolean raises = reserveBytes
                > parts.topics().topic(topic).map(TopicView::reserveBytes).orElse(0L);
        return raises && parts.leading().reserves().namespaces().limitBytes(topic) == TopicReserve.UNLIMITED
                ? List.of(manageTopic, AccessPermission.MANAGE_CLUSTER)
                : List.of(manageTopic);
    }

    /**
     * Passes the requested reserve, with its limits, to {@code then}. Otherwise rejects the request, or forwards it to the
     * leader, whose pool is the one that counts.
     *
     * @param requested whether the request sets a reserve; if not, {@code then} gets an empty value at once
     */
    void admit(String topic, boolean requested, long bytes, AdminCall<?> call, Consumer<Optional<TopicReserve>> then) {
        if (!requested) {
            then.accept(Optional.empty());
        } else if (bytes < 0 || bytes > TopicLimits.RESERVE_BYTES_MAX) {
            call.end(AdminResponses.invalid(
                    "a reserve must be at most " + ByteSizes.format(TopicLimits.RESERVE_BYTES_MAX) + ", not "
                            + Long.toUnsignedString(bytes) + " bytes"));
        } else {
            call.onLeader(() -> {
                if (!call.lacks(Feature.RESERVES)) {
                    ReserveAllocator reserves = parts.leading().reserves();
                    then.accept(Optional.of(new TopicReserve(
                            bytes, reserves.poolBytes(), reserves.namespaces().limitBytes(topic))));
                }
            });
        }
    }

    /** Returns the error for a reserve that does not fit. */
    AdminStatus rejection(ReserveTooLarge problem) {
        boolean pool = problem.namespace().isEmpty();
        String limit = pool
                ? "the reserve pool of broker group " + parts.groupName()
                : "the reserve of namespace " + problem.namespace();
        String raise = pool
                ? "enlarge the log: the pool is 10% of the log limit (raft.maxBytes), up to "
                        + ByteSizes.format(TopicLimits.RESERVE_BYTES_MAX)
                : "run 'argosy namespace alter --reserve SIZE " + ShellQuoting.quoteLast(problem.namespace()) + "'";
        return AdminResponses.failedPrecondition(
                "a reserve of " + ByteSizes.format(problem.reserveBytes()) + " does not fit: "
                        + limit + " is " + ByteSizes.format(problem.limitBytes()) + ", and other topics have reserved "
                        + ByteSizes.format(problem.othersBytes()) + ", which leaves "
                        + ByteSizes.format(Math.max(0, problem.limitBytes() - problem.othersBytes()))
                        + ". Choose a smaller reserve, lower other reserves, or " + raise);
    }
}
