package io.argosy.broker.leader.cluster;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.offsetcopy.HostedOffsets;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.wire.access.AuthenticationResult;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Requests that the coordinator of Kafka consumer groups sends to the broker group that hosts their topics.
 *
 * @param hostTerm the only Raft term in which the host may execute the batch
 */
public record ForwardedBatch(Stamp stamp, UUID host, long hostTerm, List<Operation> operations) {

    /** Returns the only batch that a host sends to the coordinator: an operator is about to change the consumer group's offsets. */
    public static ForwardedBatch changeNotice(Listing coordinator, UUID host, String group) {
        var caller = new ForwardedCaller("", "", "");
        var notice = new Operation(Kind.CHANGE_NOTICE, caller, group, Map.of(), GroupGeneration.NONE);
        return new ForwardedBatch(new Stamp(coordinator.uuid(), coordinator.epoch(), 0, 0), host, 0, List.of(notice));
    }

    public boolean isChangeNotice() {
        return operations.size() == 1 && operations.get(0).kind == Kind.CHANGE_NOTICE;
    }

    /** The position of a batch among all batches: the coordinator's epoch, its Raft term, and a counter. */
    public record Stamp(UUID coordinator, long epoch, long term, long sequence) {

        /** Orders epochs as the directory does. */
        public static final Comparator<Stamp> BY_SENDER = Comparator.comparingLong(Stamp::epoch)
                .thenComparing(Stamp::coordinator)
                .thenComparingLong(Stamp::term);

        public boolean isAfter(Stamp other) {
            return BY_SENDER.thenComparingLong(Stamp::sequence).compare(this, other) > 0;
        }
    }

    /** The kinds of {@link Operation}. Their names are sent between brokers. */
    public enum Kind {
        /** Checks that Kafka consumers may subscribe to the topics of the queues. */
        ADMIT,
        COMMIT,
        /** Adds offsets to a branch. Without that branch, the host joins the transaction and rejects the operation as temporary. */
        STAGE,
        LOOK_UP,
        LOOK_UP_ALL,
        /** Replaces the host's copy of the members that subscribe to its topics. */
        SET_MEMBERS,
        /** Reads the page of the offset copy that follows the consumer group's name. Needs feature level 23. */
        COPY,
        /** See {@link ForwardedBatch#changeNotice}. Needs feature level 23. */
        CHANGE_NOTICE,
        /**
         * Checks that share consumers may read the topics of the queues. The result has an offset for each topic in which the
         * consumer group has a position, or is {@code NOT_FOUND} if it does not exist. The offset is 1 if only resets have set the
         * position, and otherwise 0. Needs feature level 23.
         */
        SHARE_CHECK,
        /**
         * Stores the consumer group's settings, and its start in each topic without a position. The offset of a queue is the time
         * of that start, in epoch milliseconds. Also marks it as a share group. Needs feature level 23.
         */
        SHARE_START,
        /** Removes the mark of a share group. Needs feature level 23. */
        SHARE_END;

        public boolean isLookup() {
            return this == LOOK_UP || this == LOOK_UP_ALL;
        }
    }

    /**
     * @param queues the host translates these partitions with its own map. Their offsets matter only in COMMIT and STAGE
     * @param join for STAGE, the join of the transaction, with its begin index if it is open
     * @param topicUuids for COMMIT, the UUIDs that topics must have. A host below feature level 23 may ignore them
     * @param settings for SHARE_START, the coordinator's copy of the consumer group's settings
     */
    public record Operation(
            Kind kind,
            ForwardedCaller caller,
            String group,
            Map<PartitionName, CommittedOffset> queues,
            GroupGeneration members,
            Optional<BranchCommand> join,
            Map<String, UUID> topicUuids,
            ConsumerGroupSettings settings) {

        public Operation(
                Kind kind,
                ForwardedCaller caller,
                String group,
                Map<PartitionName, CommittedOffset> queues,
                GroupGeneration members,
                Optional<BranchCommand> join,
                Map<String, UUID> topicUuids) {
            this(kind, caller, group, queues, members, join, topicUuids, ConsumerGroupSettings.NONE);
        }

        public Operation(
                Kind kind,
                ForwardedCaller caller,
                String group,
                Map<PartitionName, CommittedOffset> queues,
                GroupGeneration members) {
            this(kind, caller, group, queues, members, Optional.empty(), Map.of());
        }

        /** Returns this operation for some of its queues. */
        public Operation withQueues(Map<PartitionName, CommittedOffset> part) {
            Map<String, UUID> partUuids = new HashMap<>();
            for (PartitionName queue : part.keySet()) {
                partUuids.computeIfAbsent(queue.topic(), topicUuids::get);
            }
            return new Operation(kind, caller, group, part, members, join, partUuids, settings);
        }

        /** Returns a result in which each queue has the error. */
        public Result failedWith(BrokerError error) {
            return Result.of(
                    Map.of(), queues.keySet().stream().collect(Collectors.toMap(queue -> queue, queue -> error)));
        }
    }

    /** The client whose permissions and quotas apply. The user is empty for an anonymous client. */
    public record ForwardedCaller(String user, String clientId, String address) implements Caller {

        public static ForwardedCaller of(Caller caller) {
            return new ForwardedCaller(caller.identity().user(), caller.clientId(), caller.address());
        }

        @Override
        public AuthenticationResult identity() {
            return user.isEmpty() ? AuthenticationResult.NONE : new AuthenticationResult(user, "");
        }
    }

    /**
     * Consecutive consumer groups of a host.
     *
     * @param groups sorted by name
     * @param more whether others follow
     */
    public record OffsetPage(List<HostedOffsets> groups, boolean more) {

        /** Returns the name after which the next page begins; empty for the last page. */
        public Optional<String> lastBeforeNext() {
            return more ? Optional.of(groups.get(groups.size() - 1).group()) : Optional.empty();
        }
    }

    /**
     * @param errors in a lookup, one queue stands for its whole topic
     * @param rejection the error of the whole operation
     * @param conflict explains that the consumer group reads a topic with another protocol
     * @param unstable in a lookup, the partitions for which an open transaction has staged an offset
     * @param page the response to COPY
     */
    public record Result(
            Map<PartitionName, CommittedOffset> offsets,
            Map<PartitionName, BrokerError> errors,
            Optional<BrokerError> rejection,
            Optional<String> conflict,
            Set<PartitionName> unstable,
            Optional<OffsetPage> page) {

        public static final Result EMPTY = of(Map.of(), Map.of());

        public Result(
                Map<PartitionName, CommittedOffset> offsets,
                Map<PartitionName, BrokerError> errors,
                Optional<BrokerError> rejection,
                Optional<String> conflict,
                Set<PartitionName> unstable) {
            this(offsets, errors, rejection, conflict, unstable, Optional.empty());
        }

        public static Result of(OffsetPage page) {
            return new Result(Map.of(), Map.of(), Optional.empty(), Optional.empty(), Set.of(), Optional.of(page));
        }

        public static Result of(Map<PartitionName, CommittedOffset> offsets, Map<PartitionName, BrokerError> errors) {
            return new Result(offsets, errors, Optional.empty(), Optional.empty(), Set.of());
        }

        public static Result rejected(BrokerError error) {
            return new Result(Map.of(), Map.of(), Optional.of(error), Optional.empty(), Set.of());
        }

        public static Result ofConflict(String explanation) {
            return new Result(Map.of(), Map.of(), Optional.empty(), Optional.of(explanation), Set.of());
        }

        /** Throws the error of the whole operation, if there is one. */
        public void throwIfRejected() {
            if (rejection.isPresent()) {
                throw rejection.get();
            }
        }

        /** Returns the offsets that the host has stored, if this is the result of the commit. */
        public Map<PartitionName, CommittedOffset> acceptedOf(Operation commit) {
            if (rejection.isPresent() || conflict.isPresent()) {
                return Map.of();
            }
            Map<PartitionName, CommittedOffset> accepted = new LinkedHashMap<>(commit.queues);
            accepted.keySet().removeAll(errors.keySet());
            return accepted;
        }
    }
}
