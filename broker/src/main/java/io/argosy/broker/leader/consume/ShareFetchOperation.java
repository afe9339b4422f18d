package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.api.ShareSessionApi.Acknowledgement;
import io.argosy.broker.api.ShareSessionApi.Acquired;
import io.argosy.broker.api.ShareSessionApi.Decision;
import io.argosy.broker.api.ShareSessionApi.Request;
import io.argosy.broker.api.ShareSessionApi.Result;
import io.argosy.broker.api.ShareSessionApi.Sink;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.core.LogWriteMeter;
import io.argosy.broker.leader.leases.DeliverySettingsResolver;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.LeaderSubscriptions.ActiveSubscription;
import io.argosy.broker.leader.leases.LeaseTable;
import io.argosy.broker.leader.leases.ProgressReplicator;
import io.argosy.broker.leader.leases.ShareHolder;
import io.argosy.broker.leader.leases.ShareLeaseAdjuster;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.RaftNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One request of a share consumer. It applies the acknowledgements, and leases and loads further messages while they are committed.
 * A step that must wait for the delivery state of a topic is repeated from its start. Runs on the event loop.
 */
final class ShareFetchOperation {

    /** How often a request tries again if messages are withheld, because no event ends a pause or a memory shortage. */
    private static final long RECHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The wait of a consumer whose next broker group may have messages. */
    private static final Duration WAIT_IN_TURN_MAX = Duration.ofMillis(25);

    private final LeaderShareSession session;
    private final ConsumeContext shared;
    private final LeaderSubscriptions term;
    private final CallContext context;
    private final Request request;
    private final Sink sink;
    private final Completion<Result> completion;
    private final ShareLeaser leaser;
    private final long lastProposalAtArrival;
    private final Map<QueueName, BrokerError> acknowledgementErrors = new HashMap<>();
    private final Map<QueueName, BrokerError> fetchErrors = new HashMap<>();

    /** Completes on the event loop once the acknowledgements are committed, and fails if this replica no longer leads. */
    private final CompletableFuture<Void> committed = new CompletableFuture<>();

    private long waitUntilNanos;
    private @Nullable ShareHolder holder;
    private @Nullable Wait wait;

    ShareFetchOperation(
            LeaderShareSession session,
            CallContext context,
            Request request,
            Sink sink,
            Completion<Result> completion) {
        this.session = session;
        this.shared = session.service.shared();
        this.term = shared.term();
        this.context = context;
        this.request = request;
        this.sink = sink;
        this.completion = completion;
        this.leaser = new ShareLeaser(session, context, request);
        this.lastProposalAtArrival = session.service.leadershipCheck().lastProposal();
        this.waitUntilNanos = ConsumeValidator.pollUntilNanos(
                waitMax(), context, shared.loop().nanoTime());
    }

    private Duration waitMax() {
        boolean isAlone = session.service
                .collaborators()
                .cluster()
                .get()
                .map(BrokerGroupCluster::isAlone)
                .orElse(true);
        if (request.pollsHostsInTurn() && !isAlone && request.waitMax().compareTo(WAIT_IN_TURN_MAX) > 0) {
            return WAIT_IN_TURN_MAX;
        }
        return request.waitMax();
    }

    void start(ShareHolder opened) {
        holder = opened;
        completion.onCancel(() -> shared.loop().execute(this::endWait));
        acknowledge();
    }

    /** Makes the request respond without messages instead of waiting. */
    void endWait() {
        waitUntilNanos = shared.loop().nanoTime();
        if (wait != null) {
            wait.endAndFetch();
        }
    }

    private void acknowledge() {
        Map<QueueName, TopicView> queues = acknowledgedQueues();
        if (!areLoaded(Set.copyOf(queues.values()), this::acknowledge)) {
            return;
        }
        queues.forEach(this::applyAcknowledgements);
        if (queues.isEmpty()) {
            committed.complete(null);
        } else {
            shared.replicator().onCommit(outcome -> onCommit(outcome, queues.keySet()));
        }
        fetch();
    }

    /** Returns the queues whose acknowledgements can be applied, and records the errors of the others. */
    private Map<QueueName, TopicView> acknowledgedQueues() {
        Map<QueueName, TopicView> queues = new LinkedHashMap<>();
        acknowledgementErrors.clear();
        for (QueueName queue : request.acknowledgements().keySet()) {
            try {
                TopicView topic = leaser.authorize(queue.topic());
                if (!topic.hasQueue(queue.queueId())) {
                    throw ShareLeaser.noSuchQueue();
                }
                if (!session.leasedTopicIds.contains(topic.topicId())) {
                    throw notHeld();
                }
                if (shared.replicator().isOverloaded()) {
                    throw ProgressReplicator.overloadError();
                }
                queues.put(queue, topic);
            } catch (BrokerError error) {
                acknowledgementErrors.put(queue, error);
            }
        }
        return queues;
    }

    private void applyAcknowledgements(QueueName queue, TopicView topic) {
        ActiveSubscription active = leaser.subscriptionOf(topic).orElseThrow();
        DeliverySettingsResolver settings = shared.deliverySettings();
        var timing = new ShareLeaseAdjuster.Timing(
                shared.nowMillis(),
                settings.lockDuration(session.group).toMillis(),
                attempt -> settings.retryDelayMillis(session.group, attempt, 0, /* node= */ true));
        LeaseTable leases = active.subscription.leases;
        leases.expire(timing.nowMillis());
        long renewals = 0;
        for (Acknowledgement each :
                Objects.requireNonNull(request.acknowledgements().get(queue))) {
            if (!leases.shareLeases.acknowledge(Objects.requireNonNull(holder), queue.queueId(), each, timing)) {
                acknowledgementErrors.put(queue, notHeld());
            }
            renewals += each.decision() == Decision.RENEW ? 1 : 0;
        }
        if (renewals > 0) {
            long bytes =
                    LogWriteMeter.entryBytes(session.group + session.clientId) + renewals * LogWriteMeter.CHANGE_BYTES;
            shared.dependencies()
                    .topicAccess()
                    .logWrites()
                    .charge(context.identity().user(), LogWriteMeter.Kind.PROGRESS, bytes);
        }
        active.wake();
    }

    private static BrokerError notHeld() {
        return new BrokerError(
                ErrorCode.INVALID_RECEIPT_HANDLE,
                "the session does not hold all these records: their lock has expired, the leader has changed, or the offsets were reset");
    }

    private void onCommit(Outcome<?> outcome, Set<QueueName> queues) {
        if (outcome.isBusy()) {
            queues.forEach(queue ->
                    acknowledgementErrors.put(queue, BrokerError.retryLater("the log accepts no entries now")));
        }
        if (outcome.isDone() || outcome.isBusy()) {
            committed.complete(null);
        } else {
            committed.completeExceptionally(new RaftNode.NotLeaderException("its term is over"));
        }
    }

    private void fetch() {
        if (completion.isCancelled()) {
            return;
        }
        boolean isTimeUp = shared.loop().nanoTime() - waitUntilNanos >= 0;
        if (request.recordsMax() == 0 && isTimeUp) {
            respond(Map.of());
            return;
        }
        List<TopicView> topics = leaser.readableTopics(fetchErrors);
        if (!areLoaded(topics, this::fetch)) {
            return;
        }
        List<ShareLeaser.Leased> leased = leaser.lease(topics, sink.bytesMax());
        if (!leased.isEmpty()) {
            deliver(leased);
        } else if (isTimeUp || !fetchErrors.isEmpty()) {
            respond(Map.of());
        } else {
            wait = new Wait(topics, topics.size() < request.queues().size());
        }
        // This sets the timer for the new leases.
        topics.forEach(topic -> leaser.subscriptionOf(topic).ifPresent(ActiveSubscription::wake));
    }

    /** Returns whether the delivery state of all topics is in memory. Otherwise, loads it and then repeats the step. */
    private boolean areLoaded(Collection<TopicView> topics, Runnable step) {
        List<CompletableFuture<?>> loads = new ArrayList<>();
        for (TopicView topic : topics) {
            if (leaser.subscriptionOf(topic).isEmpty()) {
                loads.add(load(topic));
            }
        }
        if (!loads.isEmpty()) {
            var _ = CompletableFuture.allOf(loads.toArray(CompletableFuture<?>[]::new))
                    .thenRun(() -> continueWith(step));
        }
        return loads.isEmpty();
    }

    /** The coordinator has stored the start before it assigned the topic, so a part without one is newer than the subscription. */
    private CompletableFuture<?> load(TopicView topic) {
        var ended = new CompletableFuture<Void>();
        Runnable end = () -> ended.complete(null);
        var _ = session.service.host().start(session.group, topic, 0).thenAccept(isStored -> {
            if (isStored) {
                term.whenLeading(() -> term.withSubscription(session.group, topic, active -> end.run(), end), end);
            } else {
                shared.loop().scheduleAt(shared.loop().nanoTime() + RECHECK_NANOS, end);
            }
        });
        return ended;
    }

    /** Runs the step as a task of its own, unless the session's leases have ended by then. Thread-safe. */
    private void continueWith(Runnable step) {
        term.executeAsLeader(
                () -> {
                    if (term.shareHolders().isOpen(Objects.requireNonNull(holder))) {
                        step.run();
                    } else {
                        completion.notLeader();
                    }
                },
                completion::notLeader);
    }

    private void deliver(List<ShareLeaser.Leased> leased) {
        var loader = new ShareRecordLoader(session, context, leased, sink);
        List<CompletableFuture<?>> steps = new ArrayList<>(List.of(committed, loader.load()));
        DeliveryLeadershipCheck leadership = session.service.leadershipCheck();
        if (committed.isDone()) {
            leased.forEach(each -> steps.add(leadership.confirm(each.batch(), lastProposalAtArrival)));
        } else {
            steps.add(leadership.confirmDuring(committed));
        }
        var _ = CompletableFuture.allOf(steps.toArray(CompletableFuture<?>[]::new))
                .whenCompleteAsync((done, failure) -> onLoaded(loader, failure == null), shared.loop()::execute);
    }

    private void onLoaded(ShareRecordLoader loader, boolean isLeader) {
        boolean isSent =
                isLeader && !completion.isCancelled() && term.shareHolders().isOpen(Objects.requireNonNull(holder));
        loader.undoUnsentLeases(isSent);
        fetchErrors.putAll(loader.errors());
        if (!isSent) {
            completion.notLeader();
        } else if (!loader.acquired().isEmpty()
                || !fetchErrors.isEmpty()
                || shared.loop().nanoTime() - waitUntilNanos >= 0) {
            respond(loader.acquired());
        } else if (loader.lacksMemory()) {
            wait = new Wait(List.of(), true);
        } else {
            continueWith(this::fetch); // All leased offsets were without a message.
        }
    }

    private void respond(Map<QueueName, List<Acquired>> acquired) {
        var _ = committed.whenComplete((done, failure) -> {
            if (failure == null) {
                Duration lock = shared.deliverySettings().lockDuration(session.group);
                completion.complete(new Result(acknowledgementErrors, fetchErrors, acquired, lock));
            } else {
                completion.notLeader();
            }
        });
    }

    /** One wait for messages in any of the topics. */
    private final class Wait {

        private final List<TopicWaiter> waiters = new ArrayList<>();
        private EventLoop.Timer timer;
        private boolean rechecks;

        /** @param isWithheld whether the request has further topics that it cannot read now */
        Wait(List<TopicView> topics, boolean isWithheld) {
            timer = shared.loop().scheduleAt(waitUntilNanos, this::endAndFetch);
            for (TopicView topic : topics) {
                var waiter = new TopicWaiter(topic, leaser.subscriptionOf(topic).orElseThrow());
                waiter.active.waiters.addLast(waiter);
                waiters.add(waiter);
            }
            if (isWithheld) {
                recheckSoon();
            }
        }

        private void recheckSoon() {
            long dueNanos = shared.loop().nanoTime() + RECHECK_NANOS;
            if (!rechecks && dueNanos - waitUntilNanos < 0) {
                rechecks = true;
                timer.cancel();
                timer = shared.loop().scheduleAt(dueNanos, this::endAndFetch);
            }
        }

        void endAndFetch() {
            if (wait == this) {
                end();
                continueWith(ShareFetchOperation.this::fetch);
            }
        }

        /** Leaves the wait lists later, because the caller may be iterating over one. */
        private void end() {
            wait = null;
            timer.cancel();
            shared.loop().execute(() -> waiters.forEach(waiter -> waiter.active.waiters.remove(waiter)));
        }

        private final class TopicWaiter implements LeaderSubscriptions.WaitingRequest {

            private final TopicView topic;
            private final ActiveSubscription active;

            TopicWaiter(TopicView topic, ActiveSubscription active) {
                this.topic = topic;
                this.active = active;
            }

            @Override
            public boolean tryDeliver() {
                if (wait != Wait.this) {
                    return true;
                }
                if (!leaser.isStillReadable(topic) || !term.shareHolders().isOpen(Objects.requireNonNull(holder))) {
                    endAndFetch();
                    return true;
                }
                List<ShareLeaser.Leased> leased = leaser.lease(List.of(topic), sink.bytesMax());
                if (leased.isEmpty()) {
                    if (active.subscription.hasMessages()) {
                        recheckSoon();
                    }
                    return false;
                }
                end();
                deliver(leased);
                return true;
            }

            @Override
            public boolean isSelective() {
                return true;
            }

            /** A seek or a change of the topic also discards the delivery state. */
            @Override
            public void notLeader() {
                endAndFetch();
            }

            @Override
            public void onTopicDeleted() {
                endAndFetch();
            }
        }
    }
}
