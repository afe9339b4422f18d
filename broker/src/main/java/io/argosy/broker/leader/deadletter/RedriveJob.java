package io.argosy.broker.leader.deadletter;

import static io.argosy.wire.name.DeadLetterProperties.ORIGIN_TOPIC;
import static io.argosy.wire.name.DeadLetterProperties.RETRY_TOPIC;

import io.argosy.broker.leader.deadletter.DeadLetterMover.MoveMode;
import io.argosy.broker.leader.deadletter.DeadLetterMover.MoveOutcome;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.DeadLetterPage;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.DeadLetterRef;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveOptions;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveResult;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.LeaderSubscriptions.ActiveSubscription;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.log.EditableMessage;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.DeadLetterProperties;
import io.argosy.wire.name.ResourceNames;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Redrives dead-letter messages, which means re-publishing them to their original topics. Runs on the event loop.
 *
 * <p>The job reads the dead-letter topic as an internal consumer group. One log entry both re-publishes a message and
 * acknowledges it in the dead-letter topic. Each message is therefore moved exactly once, even if the job is
 * interrupted.
 *
 * <p>The messages of one origin queue are moved one at a time, so that they keep their order whatever their protocol uses
 * as a key. If one fails, the later ones stay in the dead-letter queue, and the next redrive continues the order.
 */
public final class RedriveJob {

    private static final long LEASE_MILLIS = 60_000;

    private static final Comparator<DeadLetterRef> BY_ORIGIN = Comparator.comparing(DeadLetterRef::originTopic)
            .thenComparingInt(DeadLetterRef::originQueue)
            .thenComparingLong(DeadLetterRef::originOffset);

    private record OriginQueue(String topic, int queueId) {}

    private final DeadLetterMover deadLetters;
    private final LeaderSubscriptions term;

    private final String dlqOwnerGroup;

    private final RedriveOptions options;
    private final Consumer<RedriveResult> callback;
    private int remainingCount;
    private int movedCount;
    private String problem = "";

    public RedriveJob(
            DeadLetterMover deadLetters,
            String dlqOwnerGroup,
            RedriveOptions options,
            Consumer<RedriveResult> callback) {
        this.deadLetters = deadLetters;
        this.term = deadLetters.term;
        this.dlqOwnerGroup = dlqOwnerGroup;
        this.options = options;
        this.callback = callback;
    }

    /** Starts re-publishing the listed dead-letter messages to their original topics. Can be called on any thread. */
    public void start(List<DeadLetterRef> letters) {
        Optional<TopicView> topic = deadLetters.leases.topics().topic(ResourceNames.DEAD_LETTER_PREFIX + dlqOwnerGroup);
        // The guard comes first, so that the error reveals nothing about a topic that the operator may not use.
        Optional<String> rejection = letters.stream()
                .map(DeadLetterRef::originTopic)
                .distinct()
                .filter(origin ->
                        options.guard().problem(origin, options.onlyThisGroup()).isEmpty())
                .flatMap(origin -> compactionProblem(origin).stream())
                .findFirst();
        if (topic.isEmpty() || letters.isEmpty() || rejection.isPresent()) {
            callback.accept(new RedriveResult(true, 0, rejection.orElse("")));
        } else {
            term.executeAsLeader(() -> openSubscription(topic.get(), letters), this::failAsNotLeader);
        }
    }

    /** Redrives up to {@code max} dead-letter messages that match the filter. Callable from any thread. */
    public void start(MessageFilter filter, int max) {
        collectDeadLetters(new DeadLetterLister(deadLetters, dlqOwnerGroup, filter), max, new ArrayList<>(), 0, 0);
    }

    private void collectDeadLetters(DeadLetterLister list, int max, List<DeadLetterRef> found, int queueId, long from) {
        list.list(queueId, from, page -> {
            found.addAll(page.deadLetters());
            boolean atItsEnd = isLastPageOfQueue(page, queueId);
            if (!page.servedByLeader()) {
                failAsNotLeader();
            } else if (!page.problem().isEmpty()) {
                callback.accept(new RedriveResult(true, 0, page.problem()));
            } else if (found.size() >= max
                    || (atItsEnd && queueId + 1 >= page.endOffsets().size())) {
                found.sort(BY_ORIGIN);
                start(List.copyOf(found.subList(0, Math.min(max, found.size()))));
            } else {
                collectDeadLetters(
                        list, max, found, atItsEnd ? queueId + 1 : queueId, atItsEnd ? 0 : page.nextOffset());
            }
        });
    }

    /**
     * Returns the topic to which a dead-letter message is re-published, or an empty string if the message has no
     * dead-letter properties. This is the topic that the broker recorded when it dead-lettered the message; a client
     * cannot choose it.
     *
     * @param group the consumer group that owns the dead-letter queue
     */
    static String destination(String group, EditableMessage deadLetter) {
        String retries = ResourceNames.RETRY_PREFIX + group;
        return retries.equals(deadLetter.property(RETRY_TOPIC, "")) ? retries : deadLetter.property(ORIGIN_TOPIC, "");
    }

    /** Is checked again for each message, because a request can name another origin than the message has. */
    private Optional<String> compactionProblem(String origin) {
        return deadLetters
                .leases
                .topics()
                .topic(origin)
                .filter(TopicView::isCompacted)
                .map(topic -> DeadLetterProperties.compactedOriginText(origin));
    }

    private static boolean isLastPageOfQueue(DeadLetterPage page, int queueId) {
        return queueId >= page.endOffsets().size()
                || page.nextOffset() >= page.endOffsets().get(queueId);
    }

    private void openSubscription(TopicView topic, List<DeadLetterRef> deadLetters) {
        String group = ResourceNames.REDRIVE_PREFIX + dlqOwnerGroup;
        term.ensureGroup(group);
        term.withSubscription(
                group, topic, active -> onSubscriptionReady(active, topic, deadLetters), this::failAsNotLeader);
    }

    private void failAsNotLeader() {
        callback.accept(new RedriveResult(false, 0, ""));
    }

    private void onSubscriptionReady(ActiveSubscription active, TopicView topic, List<DeadLetterRef> letters) {
        remainingCount = letters.size();
        active.subscription.leases.expire(deadLetters.leases.clock().millis());
        Map<OriginQueue, Deque<DeadLetterRef>> lanes = new LinkedHashMap<>();
        for (DeadLetterRef deadLetter : letters) {
            // One entry now commits all leases, so that each move waits only for its own entry.
            var _ = lease(active, topic, deadLetter);
            var origin = new OriginQueue(deadLetter.originTopic(), deadLetter.originQueue());
            lanes.computeIfAbsent(origin, first -> new ArrayDeque<>()).addLast(deadLetter);
        }
        lanes.values().forEach(lane -> redriveNext(active, topic, lane));
        active.wake();
    }

    /** Skips messages already moved. {@code lane} holds one origin queue, which moves one message at a time. */
    private void redriveNext(ActiveSubscription active, TopicView topic, Deque<DeadLetterRef> lane) {
        while (!lane.isEmpty()) {
            DeadLetterRef deadLetter = lane.removeFirst();
            Optional<Lease> lease = lease(active, topic, deadLetter);
            if (lease.isPresent()) {
                deadLetters.add(new DeadLetterMover.MoveRequest(
                        active,
                        new GroupQueueKey(active.key.group(), topic.topicId(), deadLetter.queueId()),
                        deadLetter.offset(),
                        lease.get(),
                        "",
                        options.onlyThisGroup() ? MoveMode.REDRIVE_TO_GROUP : MoveMode.REDRIVE,
                        (origin, isForOneGroup) ->
                                options.guard().problem(origin, isForOneGroup).or(() -> compactionProblem(origin)),
                        outcome -> onMoveDone(active, topic, lane, outcome)));
                return;
            }
            remainingCount--;
        }
        if (remainingCount == 0) {
            callback.accept(new RedriveResult(!active.closed(), movedCount, problem));
        }
    }

    private Optional<Lease> lease(ActiveSubscription active, TopicView topic, DeadLetterRef deadLetter) {
        LeaseContext leases = deadLetters.leases;
        boolean exists = !active.closed()
                && deadLetter.queueId() >= 0
                && deadLetter.queueId() < topic.queueCount()
                && deadLetter.offset() >= 0
                && deadLetter.offset() < leases.queueMessages().maxOffset(topic.topicId(), deadLetter.queueId());
        long untilMillis = leases.clock().millis() + LEASE_MILLIS;
        return exists
                ? active.subscription.leases.forceLeaseForDlqMove(
                        deadLetter.queueId(), deadLetter.offset(), untilMillis, term.nextUniqueLeaseNonce())
                : Optional.empty();
    }

    private void onMoveDone(
            ActiveSubscription active, TopicView topic, Deque<DeadLetterRef> lane, MoveOutcome outcome) {
        remainingCount--;
        if (outcome.isMoved()) {
            movedCount++;
        } else if (!outcome.isConcurrentChange()) {
            problem = outcome.problem();
            remainingCount -= lane.size();
            lane.clear();
        }
        redriveNext(active, topic, lane);
    }
}
