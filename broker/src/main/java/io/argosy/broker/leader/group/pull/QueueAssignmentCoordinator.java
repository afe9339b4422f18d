package io.argosy.broker.leader.group.pull;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.api.QueueAssignmentApi;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import java.time.Duration;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Coordinates queue assignment on the leader, with one {@link QueueRebalancer} per consumer group and topic. Everything
 * except {@link #assign} runs on the timer thread. A topic that does not exist has no queues, so its consumers wait
 * until it is created.
 *
 * <p>The assignments are only in memory and are lost on a leader change. A new leader therefore waits for members to
 * report their queues before it assigns any. It skips this wait for a topic or consumer group that was created in its
 * own term. No earlier leader can have assigned those queues, because the creation is committed before any assignment.
 */
public final class QueueAssignmentCoordinator implements QueueAssignmentApi {

    /** Maximum number of members per consumer group and topic. Most additional members would get no queue. */
    static final int MEMBERS_MAX = 1_000;

    /** Maximum number of members of all consumer groups together. Each takes about 1 KB. */
    static final int TOTAL_MEMBERS_MAX = 10_000;

    private static final int MEMBER_CHARS_MAX = 1_024;

    private static final long RESPONSE_MARGIN_NANOS = Duration.ofMillis(500).toNanos();

    /**
     * Lists and creates the consumer groups in the replicated state.
     *
     * @param knowsAllPreviouslyAssignedGroups whether every consumer group to which an earlier leader assigned queues is guaranteed to be
     *     in the replicated state; depends on the cluster's feature level
     */
    public record ConsumerGroupAccess(
            Supplier<List<String>> names, BooleanSupplier knowsAllPreviouslyAssignedGroups, GroupCreator creator) {}

    /** Creates a consumer group unless it exists. */
    public interface GroupCreator {

        /** Creates the consumer group if necessary and runs the action on any thread, or else fails the request. */
        void ensureGroupThenRun(String group, PendingRequest completion, Runnable action);
    }

    private record GroupTopicName(String group, String topic) {}

    private final TopicCatalog topics;
    private final ConsumerGroupAccess groups;
    private final TopicAccessChecker topicAccess;
    private final LeadershipView leadership;
    private final MonotonicScheduler timers;
    private final int membersMax;
    private final int totalMembersMax;

    private final Map<GroupTopicName, QueueRebalancer> rebalancers = new HashMap<>();
    private boolean leading;
    private long term;
    /** Tests whether a consumer group's live members may still own queues that an earlier leader assigned. */
    private BiPredicate<String, TopicView> mayHavePreviousQueueOwners = (group, topic) -> false;

    public QueueAssignmentCoordinator(
            TopicCatalog topics,
            ConsumerGroupAccess groups,
            TopicAccessChecker topicAccess,
            LeadershipView leadership,
            MonotonicScheduler timers) {
        this(topics, groups, topicAccess, leadership, timers, MEMBERS_MAX, TOTAL_MEMBERS_MAX);
    }

    QueueAssignmentCoordinator(
            TopicCatalog topics,
            ConsumerGroupAccess groups,
            TopicAccessChecker topicAccess,
            LeadershipView leadership,
            MonotonicScheduler timers,
            int membersMax,
            int totalMembersMax) {
        this.membersMax = membersMax;
        this.totalMembersMax = totalMembersMax;
        this.topics = topics;
        this.groups = groups;
        this.topicAccess = topicAccess;
        this.leadership = leadership;
        this.timers = timers;
        leadership.onChange(() -> runOnTimer(this::syncLeadership));
        topics.onChange(change -> runOnTimer(() -> onTopicChanged(nameOf(change))));
    }

    private static String nameOf(TopicCatalog.Change change) {
        if (change instanceof TopicCatalog.Change.Deleted deleted) {
            return deleted.name();
        }
        return change instanceof TopicCatalog.Change.Created created
                ? created.topic().name()
                : ((TopicCatalog.Change.Altered) change).topic().name();
    }

    private void runOnTimer(Runnable action) {
        var _ = timers.schedule(0, action);
    }

    @Override
    public void assign(CallContext context, AssignmentRequest request, Completion<BitSet> completion) {
        topicAccess.authorizeGroup(context, request.group());
        topicAccess.findAuthorizedTopic(context, Use.READ, request.topic());
        if (request.member().isBlank() || request.member().length() > MEMBER_CHARS_MAX) {
            throw new BrokerError(
                    ErrorCode.BAD_REQUEST, "the member needs a name of 1 to " + MEMBER_CHARS_MAX + " characters");
        }
        Runnable serve = () -> runOnTimer(() -> serve(context, request, completion));
        if (request.leaving()) {
            serve.run();
        } else {
            groups.creator.ensureGroupThenRun(request.group(), completion, serve);
        }
    }

    /** The queues of one topic that a member of a consumer group reads. */
    public record Assignment(String topic, String member, BitSet queues) {}

    /** Lists the assignments of a consumer group, sorted by topic and member. Any thread may call it. */
    public CompletableFuture<List<Assignment>> assignments(String group) {
        return CompletableFuture.supplyAsync(
                () -> rebalancers.entrySet().stream()
                        .filter(entry -> entry.getKey().group.equals(group))
                        .flatMap(entry -> entry.getValue().queuesByMember().entrySet().stream()
                                .map(member ->
                                        new Assignment(entry.getKey().topic, member.getKey(), member.getValue())))
                        .sorted(Comparator.comparing(Assignment::topic))
                        .toList(),
                this::runOnTimer);
    }

    private void serve(CallContext context, AssignmentRequest request, Completion<BitSet> completion) {
        syncLeadership();
        GroupTopicName key = new GroupTopicName(request.group(), request.topic());
        if (!leading) {
            completion.notLeader();
        } else if (request.leaving()) {
            Optional.ofNullable(rebalancers.get(key))
                    .ifPresent(sharing -> sharing.leave(request.member(), request.sequence()));
            completion.complete(new BitSet());
        } else {
            handleRequest(context, key, request, completion);
        }
    }

    private void handleRequest(
            CallContext context, GroupTopicName key, AssignmentRequest request, Completion<BitSet> completion) {
        Optional<TopicView> topic = topics.topic(key.topic);
        QueueRebalancer known = rebalancers.get(key);
        String user = context.identity().user();
        if (known == null || !known.hasMember(request.member())) {
            Optional<String> full = limitError(key, user, known == null ? 0 : known.memberCount());
            if (full.isPresent()) {
                completion.reject(ErrorCode.TOO_MANY_REQUESTS, full.get());
                return;
            }
        }
        QueueRebalancer sharing = known == null ? createRebalancer(key, topic) : known;
        int queueCount = topic.map(TopicView::queueCount).orElse(0);
        BitSet held = new BitSet();
        request.ownedQueues().stream()
                .filter(queue -> queue >= 0 && queue < queueCount)
                .forEach(held::set);

        sharing.poll(
                new QueueRebalancer.MemberRequest(
                        request.member(),
                        user,
                        request.sequence(),
                        request.strategy(),
                        held,
                        pollTimeout(context, request)),
                completion);
        completion.onCancel(() -> runOnTimer(() -> sharing.cancelRequest(completion)));
    }

    private Optional<String> limitError(GroupTopicName key, String user, int readers) {
        if (readers >= membersMax) {
            return Optional.of("group " + key.group + " has " + membersMax + " consumers in topic " + key.topic
                    + " already, which is the limit: close some");
        }
        int all = rebalancers.values().stream()
                .mapToInt(QueueRebalancer::memberCount)
                .sum();
        int free = totalMembersMax - all;
        if (free <= 0) {
            return Optional.of("the broker group has " + totalMembersMax
                    + " consumers that share topics already, which is the limit: close some");
        }
        // Keep one user from taking all consumer slots. Once half of the slots are used, a user may add a consumer only
        // while it has fewer consumers than there are free slots.
        if (!user.isEmpty()
                && all >= free
                && rebalancers.values().stream()
                                .mapToInt(sharing -> sharing.memberCountOf(user))
                                .sum()
                        >= free) {
            return Optional.of("user '" + user + "' has used up its share of the " + totalMembersMax
                    + " consumers that can share topics in this broker group: close some");
        }
        return Optional.empty();
    }

    private QueueRebalancer createRebalancer(GroupTopicName key, Optional<TopicView> topic) {
        boolean settled = topic.map(view -> !mayHavePreviousQueueOwners.test(key.group, view))
                .orElse(true);
        QueueRebalancer sharing = new QueueRebalancer(
                timers, topic.map(TopicView::queueCount).orElse(0), settled, () -> rebalancers.remove(key));
        rebalancers.put(key, sharing);
        return sharing;
    }

    /** Returns how long the request may wait, so that the response is sent before its deadline. */
    private Duration pollTimeout(CallContext context, AssignmentRequest request) {
        long leftNanos = context.deadlineNanos() - timers.nanoTime() - RESPONSE_MARGIN_NANOS;
        long askedNanos = request.waitMax().toNanos();
        return Duration.ofNanos(Math.max(
                0, Math.min(leftNanos, Math.min(askedNanos, QueueRebalancer.WAIT_MAX.toNanos()))));
    }

    private void onTopicChanged(String topic) {
        int queueCount = topics.topic(topic).map(TopicView::queueCount).orElse(0);
        List.copyOf(rebalancers.entrySet()).stream()
                .filter(entry -> entry.getKey().topic.equals(topic))
                .forEach(entry -> entry.getValue().setQueueCount(queueCount));
    }

    private void syncLeadership() {
        LeadershipView.View view = leadership.view();
        if (view.isLeader() == leading && (!leading || view.term() == term)) {
            return;
        }
        rebalancers.values().forEach(QueueRebalancer::close);
        rebalancers.clear();
        leading = view.isLeader();
        term = view.term();
        if (leading) {
            Set<Integer> topicIds =
                    topics.all().stream().map(TopicView::topicId).collect(Collectors.toSet());
            Predicate<String> wasThere = groups.knowsAllPreviouslyAssignedGroups.getAsBoolean()
                    ? Set.copyOf(groups.names.get())::contains
                    : any -> true;
            mayHavePreviousQueueOwners = (group, topic) -> topicIds.contains(topic.topicId()) && wasThere.test(group);
            long delayNanos = QueueRebalancer.SESSION_TIMEOUT.toNanos();
            MonotonicScheduler.Handle _ = timers.schedule(delayNanos, () -> endGracePeriod(view.term()));
        }
    }

    /** Stops waiting for reports of earlier leaders' assignments. By now consumers have reported or timed out. */
    private void endGracePeriod(long since) {
        if (leading && term == since) {
            mayHavePreviousQueueOwners = (group, topic) -> false;
            rebalancers.values().forEach(QueueRebalancer::endGracePeriod);
        }
    }
}
