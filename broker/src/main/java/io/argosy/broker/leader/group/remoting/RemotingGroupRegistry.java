package io.argosy.broker.leader.group.remoting;

import static io.argosy.server.remoting.RemotingProperties.RETRY_TOPIC;
import static java.util.stream.Collectors.toSet;

import io.argosy.broker.api.CallContext;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.log.EditableMessage;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.proto.v1.ConsumerMode;
import io.argosy.proto.v1.FilterSummary;
import io.argosy.proto.v1.MemberConflict;
import io.argosy.server.session.ClientKey;
import io.argosy.wire.name.Namespaces;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/**
 * The leader's in-memory view of the consumer groups whose members use RocketMQ's remoting protocol.
 * {@link RemotingGroupCoordinator} updates it. Thread-safe.
 *
 * <p>Members of one consumer group may filter the same topic differently, for example by different tags. Members whose
 * filters do not overlap form separate sets ({@link QueueSharingMembers}). Each set reads every queue at its own pace
 * and picks out its own messages.
 *
 * <p>The log stores only one offset per consumer group and queue. That is the lowest offset of any set, so no set skips
 * messages after a restart. Each set's own offset is cached here. The cache is kept for a while after the last member
 * has left, in case it returns.
 */
public final class RemotingGroupRegistry {

    /**
     * How long each consumer's offset commit is cached. Members of a consumer group that have different filters may
     * read the same queue at different speeds. The cache is needed to store the lowest of their offsets as the group's
     * offset. Running clients commit every 5 seconds.
     */
    static final Duration COMMIT_RETENTION = Duration.ofMinutes(10);

    /** How long running consumers may need to apply an offset reset. A Java client commits its old offsets for 10 s. */
    static final Duration OFFSET_RESET_PROPAGATION_TIME = Duration.ofSeconds(15);

    private record OffsetCommit(QueueSharingMembers queueSharingMembers, long offset, long atNanos) {}

    /** @param resumedMemberIds the members that have queried the queue's offset since the reset */
    private record OffsetReset(long offset, long atNanos, Set<String> resumedMemberIds) {

        /** Replaces a committed offset that dates from before the reset, and would undo it. */
        long offsetToStore(String memberId, long committed) {
            return resumedMemberIds.contains(memberId) ? Math.max(offset, committed) : offset;
        }
    }

    private static final class Group {
        volatile GroupMembership membership = GroupMembership.EMPTY;

        /**
         * The latest offset commits per queue, newest first. Members with non-overlapping filters form sets that each
         * read the queue at their own pace, and there is one commit per set. A queue that only one set reads is not
         * included.
         */
        final Map<GroupQueueKey, List<OffsetCommit>> commits = new ConcurrentHashMap<>();

        final Map<GroupQueueKey, Long> pulledOffsets = new ConcurrentHashMap<>();

        /** The last offset reset of each queue while the consumer group had members. */
        final Map<GroupQueueKey, OffsetReset> resets = new ConcurrentHashMap<>();

        final MemberFilterCombiner peerFilters = new MemberFilterCombiner();

        /** Removes this consumer group some time after its last member has left. Used only on the timer thread. */
        MonotonicScheduler.Handle expiryTimer = () -> {};

        Optional<String> memberIdOf(CallContext caller) {
            return membership.memberIdOf(caller.uniqueClientKey());
        }

        Optional<QueueSharingMembers> queueSharingMembersOf(CallContext caller) {
            GroupMembership now = membership;
            return now.memberIdOf(caller.uniqueClientKey()).flatMap(now::queueSharingMembersOf);
        }
    }

    private final Map<String, Group> groups = new ConcurrentHashMap<>();
    private final MonotonicScheduler timers;

    public RemotingGroupRegistry(MonotonicScheduler timers) {
        this.timers = timers;
    }

    /** Replaces the membership of a consumer group. Runs on the timer thread. */
    void setMembership(String name, GroupMembership membership) {
        Group group = groups.computeIfAbsent(name, first -> new Group());
        group.membership = membership;
        group.peerFilters.retainFiltersOf(membership);
        group.expiryTimer.cancel();
        if (!membership.members().isEmpty()) {
            return;
        }
        group.pulledOffsets.clear();
        group.resets.clear();
        if (group.commits.isEmpty()) {
            groups.remove(name);
        } else {
            // Keep the cached offset commits for a while, so that restarting members resume at their own offset. The
            // consumer group's stored offset may be lower, because members with another subscription may be slower.
            group.expiryTimer = timers.schedule(COMMIT_RETENTION.toNanos(), () -> groups.remove(name, group));
        }
    }

    void clear() {
        groups.clear();
    }

    private Optional<Group> group(String name) {
        return Optional.ofNullable(groups.get(name));
    }

    GroupMembership membership(String name) {
        return group(name).map(group -> group.membership).orElse(GroupMembership.EMPTY);
    }

    /** Returns the names of the consumer groups that currently have remoting consumers. */
    public Set<String> names() {
        return groups.keySet().stream()
                .filter(name -> !membership(name).members().isEmpty())
                .collect(toSet());
    }

    /** Returns the user of one of the consumer group's remoting clients; empty if none has contacted this leader. */
    public Optional<String> user(String name) {
        return membership(name).members().stream()
                .filter(member -> !member.isPlaceholder())
                .findFirst()
                .map(member -> ClientKey.user(member.client()));
    }

    public boolean isConsuming(String name, String topic) {
        return membership(name).subscribesTo(topic);
    }

    /** Returns the topics to which the consumer group's remoting clients subscribe. */
    public Set<String> topics(String name) {
        return membership(name).topics();
    }

    /** Returns the distinct filters that the consumer group's remoting clients use for the topic. */
    public List<FilterSummary> filters(String name, String topic) {
        return membership(name).members().stream()
                .flatMap(member ->
                        Stream.ofNullable(member.subscription().filters().get(topic)))
                .distinct()
                .toList();
    }

    /** Returns the configuration conflicts among the consumer group's remoting clients. */
    public List<MemberConflict> conflicts(String name) {
        return GroupMisconfigDetector.findConflicts(membership(name));
    }

    /** Returns the settings of one of the consumer group's remoting clients; empty if it has none. */
    public Optional<ConsumerMode> mode(String name) {
        return membership(name).members().stream()
                .map(RemotingGroupMember::mode)
                .findFirst();
    }

    /** Returns the offset after the last message that was pulled from the queue; 0 if there is none. */
    public long pulledOffset(GroupQueueKey queue) {
        return group(queue.group()).map(group -> group.pulledOffsets.get(queue)).orElse(0L);
    }

    /** Discards the cached offset commits for a queue, because an operator has reset the consumer group's offset. */
    public void onOffsetReset(GroupQueueKey queue, long offset) {
        group(queue.group()).ifPresent(group -> {
            group.commits.remove(queue);
            group.pulledOffsets.remove(queue);
            if (!group.membership.members().isEmpty()) {
                group.resets.put(queue, new OffsetReset(offset, timers.nanoTime(), ConcurrentHashMap.newKeySet()));
            }
        });
    }

    /** Discards a consumer group's cached commits for topics in which an operator has deleted its offsets. */
    public void discardCommits(String name, IntPredicate topicIds) {
        group(name).ifPresent(group -> group.commits.keySet().removeIf(queue -> topicIds.test(queue.topicId())));
    }

    /** Records that a consumer has pulled the queue's messages up to, but not including, {@code nextOffset}. */
    public void onPulled(GroupQueueKey queue, long nextOffset) {
        group(queue.group()).ifPresent(group -> group.pulledOffsets.put(queue, nextOffset));
    }

    /** Records one consumer's offset commit, and returns the offset to store for its whole consumer group. */
    public long commit(CallContext caller, GroupQueueKey queue, long offset) {
        Group group = groups.get(queue.group());
        if (group == null) {
            return offset;
        }
        long toStore = recentReset(group, queue)
                .flatMap(reset -> group.memberIdOf(caller).map(id -> reset.offsetToStore(id, offset)))
                .orElse(offset);
        return lowestCommittedOffset(group, caller, queue, toStore);
    }

    private Optional<OffsetReset> recentReset(Group group, GroupQueueKey queue) {
        return Optional.ofNullable(group.resets.get(queue))
                .filter(reset -> timers.nanoTime() - reset.atNanos < OFFSET_RESET_PROPAGATION_TIME.toNanos());
    }

    private long lowestCommittedOffset(Group group, CallContext caller, GroupQueueKey queue, long offset) {
        if (!group.membership.hasMultipleMemberSets() && !group.commits.containsKey(queue)) {
            return offset;
        }
        long nowNanos = timers.nanoTime();
        Optional<OffsetCommit> own =
                group.queueSharingMembersOf(caller).map(set -> new OffsetCommit(set, offset, nowNanos));
        List<OffsetCommit> commits = group.commits.compute(queue, (same, before) -> {
            List<OffsetCommit> others = unexpiredCommits(before == null ? List.of() : before)
                    .filter(commit ->
                            own.isEmpty() || !commit.queueSharingMembers.overlaps(own.get().queueSharingMembers))
                    .limit(GroupMembership.SUBSCRIPTIONS_MAX)
                    .toList();
            return others.isEmpty() && !group.membership.hasMultipleMemberSets()
                    ? null
                    : Stream.concat(own.stream(), others.stream()).toList();
        });
        return commits == null
                ? offset
                : commits.stream().mapToLong(OffsetCommit::offset).reduce(offset, Math::min);
    }

    private Stream<OffsetCommit> unexpiredCommits(List<OffsetCommit> commits) {
        long nowNanos = timers.nanoTime();
        return commits.stream().filter(commit -> nowNanos - commit.atNanos < COMMIT_RETENTION.toNanos());
    }

    /**
     * Records that a consumer has asked where to resume, and returns its own offset, if any. It resumes at the higher of
     * this and the committed offset.
     */
    public OptionalLong onOffsetQuery(CallContext caller, GroupQueueKey queue) {
        Group group = groups.get(queue.group());
        if (group == null) {
            return OptionalLong.empty();
        }
        recentReset(group, queue).ifPresent(reset -> group.memberIdOf(caller).ifPresent(reset.resumedMemberIds::add));
        Optional<QueueSharingMembers> own = group.queueSharingMembersOf(caller);
        return unexpiredCommits(group.commits.getOrDefault(queue, List.of()))
                .filter(commit ->
                        own.filter(commit.queueSharingMembers::overlaps).isPresent())
                .mapToLong(OffsetCommit::offset)
                .min();
    }

    /** Returns the filter to apply to a pull, which can match more messages than the consumer's own. */
    public MessageFilter filterOfPull(CallContext caller, String name, String topic, MessageFilter own) {
        Group group = groups.get(name);
        return group == null
                ? own
                : group.peerFilters.filterOfPull(group.membership, caller.uniqueClientKey(), topic, own);
    }

    /**
     * Returns whether a message in the consumer group's retry topic is meant only for members with another
     * subscription. The broker must filter these out, because all members share one retry topic and clients do not
     * filter it.
     */
    public boolean isRetryForOtherMembers(CallContext caller, String name, StoredMessage stored) {
        GroupMembership membership = membership(name);
        Optional<QueueSharingMembers> own =
                membership.memberIdOf(caller.uniqueClientKey()).flatMap(membership::queueSharingMembersOf);
        if (!membership.hasMultipleMemberSets() || own.isEmpty()) {
            return false;
        }
        try {
            EditableMessage message = EditableMessage.parse(stored.bytes().duplicate());
            String topic = Namespaces.join(caller.namespace(), message.remotingProperty(RETRY_TOPIC));
            String tag = message.tag();
            return !own.get().mayMatch(topic, tag)
                    && membership.queueSharingSets().stream().anyMatch(set -> set.mayMatch(topic, tag));
        } catch (IOException noRetryOfARemotingConsumer) {
            return false;
        }
    }
}
