package io.argosy.broker.leader.consume;

import io.argosy.broker.api.Completion;
import io.argosy.broker.api.Delivery;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.LeaderSubscriptions.ActiveSubscription;
import io.argosy.broker.leader.leases.LeasedBatch;
import io.argosy.broker.leader.leases.LeasedBatch.LeasedRange;
import io.argosy.broker.leader.leases.ReceiptHandle;
import io.argosy.broker.leader.leases.SubscriptionDispatcher;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.history.MissingObjectException;
import io.argosy.broker.state.queue.StoredMessages;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.RaftNode;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.RangeDelivery;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads and sends the messages that a {@link ReceiveOperation} has leased, on worker threads. It undoes the leases of the
 * messages that it cannot send.
 *
 * <p>Messages are sent only after a quorum has confirmed the leadership since the request arrived (design decision D21),
 * so a deposed leader delivers nothing.
 */
final class ReceiveResponder {

    private static final Logger log = LoggerFactory.getLogger(ReceiveResponder.class);

    /** The reason why no message was sent. */
    enum Obstacle {
        NO_MEMORY,
        /** All loaded messages were redriven for another consumer group. */
        ALL_SKIPPED,
        /** Some of the messages were deleted or compacted, or are for another consumer group. */
        SOME_MISSING,
        /** The file of some messages is being downloaded, or the store lacks it. Their queue is paused. */
        DOWNLOAD,
        UNREADABLE
    }

    private final ReceiveOperation operation;
    private final ConsumeContext shared;
    private final String group;
    private final TopicView topic;
    private final Completion<Delivery> completion;
    private final ResponseMemoryReservation memory;
    private ActiveSubscription active;
    private boolean ackPromptly;
    private boolean probe;

    /** Why nothing could be loaded. */
    private Obstacle loadObstacle = Obstacle.UNREADABLE;

    ReceiveResponder(ReceiveOperation operation, ActiveSubscription active) {
        this.operation = operation;
        this.shared = operation.shared;
        this.group = operation.group;
        this.topic = operation.topic;
        this.completion = operation.completion;
        this.memory = operation.memory;
        this.active = active;
    }

    /** Must be called once, on the event loop. */
    void deliver(LeasedBatch delivery) {
        probe = active.backoff.isActive()
                || shared.term().consumerCrashTracker().isTestingSuspectedPoisonMessage(operation.clientId);
        ackPromptly = probe
                || active.subscription.isFifo()
                || active.subscription.stallReason() != SubscriptionDispatcher.StallReason.NONE;
        if (active.subscription.isFifo()) {
            deliverAfterLeasesCommit(delivery);
            return;
        }
        CompletableFuture<Void> confirmed = operation.confirmLeadership(delivery);
        workers().execute(() -> loadAndRespond(delivery, confirmed));
    }

    private Executor workers() {
        return shared.dependencies().workers();
    }

    /**
     * Sends messages of a FIFO topic only after their leases are committed in the Raft log. Otherwise a new leader
     * would not know that they are in flight, and could deliver the next message with the same ordering key to another
     * consumer.
     */
    private void deliverAfterLeasesCommit(LeasedBatch delivery) {
        shared.replicator().onCommit(outcome -> {
            if (outcome.isDone()) {
                // No separate quorum check is needed: the successful commit proves that this replica was still the
                // leader after the request arrived.
                workers().execute(() -> loadAndRespond(delivery, CompletableFuture.completedFuture(null)));
            } else if (outcome.isBusy()) {
                deliverAfterLeasesCommit(delivery);
            } else {
                shared.term().responses().remove(delivery);
                memory.release();
                completion.notLeader();
            }
        });
    }

    private void loadAndRespond(LeasedBatch delivery, CompletableFuture<Void> confirmed) {
        var loader = new LeasedMessageLoader(
                shared.queueMessages(), topic.topicId(), delivery, memory, operation.batchBytesMax);
        // A delay must leave most of the invisible duration to the consumer.
        long delayNanosMax = operation.invisibleMillis == 0
                ? Long.MAX_VALUE
                : TimeUnit.MILLISECONDS.toNanos(operation.invisibleMillis) / 10;
        // Inside a stage, a read that throws also reaches onDeliveryFailed.
        CompletableFuture<LeasedMessageLoader> loading = CompletableFuture.completedFuture(loader)
                .thenCompose(LeasedMessageLoader::load)
                .thenCompose(loaded -> shared.afterBacklogDelay(loaded, loaded.allMessages(), delayNanosMax));
        Executor responder = loading.isDone() && confirmed.isDone() ? Runnable::run : workers();
        CompletableFuture<Void> _ = loading.thenAcceptBothAsync(
                        confirmed, (loaded, done) -> respond(delivery, loaded), responder)
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        onDeliveryFailed(delivery, loader.currentQueueId(), failure);
                    }
                });
    }

    private void respond(LeasedBatch delivery, LeasedMessageLoader loaded) {
        if (!loaded.allMessages().allMatch(message -> message.isVisibleTo(group))) {
            // Some of these messages were re-published from a dead-letter queue for another consumer group, and must be
            // skipped. Send nothing yet, and undo the leases (in-flight markers) of the whole batch. Consecutive
            // messages share a lease, so a client that confirms its messages could also confirm skipped ones. After a
            // failover, those could count as in flight, and block their ordering keys until the lease expires.
            memory.release();
            shared.loop().execute(() -> revokeLeases(delivery, Optional.of(loaded), false));
            return;
        }
        List<Delivery.Range> ranges = new ArrayList<>();
        for (int i = 0; i < delivery.ranges().size(); i++) {
            ranges.add(toRange(delivery.ranges().get(i), loaded.messages(i)));
        }
        String clientTopic = Namespaces.stripPrefix(operation.context.namespace(), topic.name());
        List<Long> expiresMillis = loaded.readExpiresMillis();
        boolean delivered = loaded.messageCount() > 0
                && completion.completeUnlessCancelled(new Delivery(
                        clientTopic,
                        ranges,
                        ackPromptly,
                        probe,
                        expiresMillis,
                        batchWaitMillis(delivery, expiresMillis)));
        if (delivered) {
            active.averageMessageBytes = (int) (loaded.bytes() / loaded.messageCount());
            shared.dependencies().liveness().recordReceived(operation.clientId, loaded.messageCount());
            if (operation.autoRenew && !topic.isFifo()) {
                completion.onResponseStalled(() -> shared.loop().execute(() -> redeliver(delivery)));
            }
        }
        memory.release();
        if (!delivered || loaded.messageCount() < delivery.messageCount()) {
            shared.loop().execute(() -> revokeLeases(delivery, Optional.of(loaded), delivered));
        } else {
            shared.term().responses().remove(delivery);
        }
    }

    /** The stalled response may still arrive, so this is not safe for ordered messages. */
    private void redeliver(LeasedBatch delivery) {
        ActiveSubscription opened = active;
        if (!opened.closed()) {
            opened.subscription.leases.pushLeases.endLeasesOfStalledResponse(delivery, shared.nowMillis());
            opened.wake();
        }
    }

    /** Limits the wait of urgent messages, and leaves the listener half of the remaining time to live. */
    private OptionalLong batchWaitMillis(LeasedBatch delivery, List<Long> expiresMillis) {
        if (operation.batchBytesMax == 0) {
            return OptionalLong.empty();
        }
        boolean urgent = delivery.isUrgent()
                || (topic.isPriority()
                        && delivery.ranges().stream()
                                .anyMatch(range -> range.queue().key.queueId() == topic.queueCount() - 1));
        long waitMillis = urgent ? RangeDelivery.URGENT_BATCH_WAIT_MILLIS : Long.MAX_VALUE;
        long nowMillis = shared.nowMillis();
        for (long deadline : expiresMillis) {
            if (deadline != 0) {
                waitMillis = Math.min(waitMillis, Math.max(0, deadline - nowMillis) / 2);
            }
        }
        return waitMillis == Long.MAX_VALUE ? OptionalLong.empty() : OptionalLong.of(waitMillis);
    }

    private Delivery.Range toRange(LeasedRange slice, List<StoredMessages> messages) {
        long groupHash = active.subscription.leases.consumerGroupHash();
        LongFunction<String> handles = offset -> ReceiptHandle.of(slice.queue().key, groupHash, offset, slice.lease())
                .encode(shared.brokerGroup());
        return new Delivery.Range(slice.queue().key.queueId(), slice.lease().attempt(), handles, messages);
    }

    /** Releases the leased messages that were never sent. Then retries or fails the request if it is unanswered. */
    private void revokeLeases(LeasedBatch delivery, Optional<LeasedMessageLoader> loading, boolean answered) {
        ActiveSubscription opened = active;
        if (opened.closed()) {
            reloadSubscription(() -> revokeLeases(delivery, loading, answered), () -> {
                shared.term().responses().remove(delivery);
                if (!answered && !completion.isCancelled()) {
                    completion.notLeader();
                }
            });
            return;
        }
        boolean lost = false;
        boolean skipped = false;
        boolean undone = shared.term().responses().remove(delivery);
        for (int i = 0; i < delivery.ranges().size(); i++) {
            LeasedRange slice = delivery.ranges().get(i);
            int queueId = slice.queue().key.queueId();
            List<StoredMessages> loaded = loading.isPresent() ? loading.get().messages(i) : List.of();
            List<StoredMessages> sent = answered ? loaded : List.of();
            long min = shared.queueMessages().minOffset(topic.topicId(), queueId);
            for (StoredMessages message : loaded) {
                if (!message.isVisibleTo(group)) {
                    opened.subscription.leases.skip(queueId, message.offset());
                    skipped = true;
                }
            }
            if (undone || answered) {
                long offset = slice.firstOffset();
                for (StoredMessages message : sent) {
                    releaseOmittedMessages(opened, slice, offset, message.offset(), undone);
                    offset = message.offset() + message.count();
                }
                releaseOmittedMessages(opened, slice, offset, slice.firstOffset() + slice.count(), undone);
            }
            if (min > slice.firstOffset()) {
                lost = true;
                opened.subscription.leases.dropBelow(queueId, min);
            }
        }
        Optional<LeasedMessageLoader.Gaps> gaps = loading.flatMap(LeasedMessageLoader::gaps);
        if (gaps.isPresent()) {
            lost = true;
            opened.subscription.leases.skipGaps(gaps.get().queueId(), gaps.get().intervals());
        }
        if (answered || completion.isCancelled()) {
            opened.wake();
        } else if (loading.isPresent() && loading.get().memoryExhausted()) {
            operation.onNothingSent(opened, Obstacle.NO_MEMORY);
        } else if (skipped && loading.orElseThrow().allMessages().noneMatch(message -> message.isVisibleTo(group))) {
            operation.onNothingSent(opened, Obstacle.ALL_SKIPPED);
        } else {
            operation.onNothingSent(opened, lost || skipped ? Obstacle.SOME_MISSING : loadObstacle);
        }
    }

    /**
     * Reloads the consumer group's in-memory delivery state and runs the action on it. This is needed when an offset
     * reset or a topic change has discarded the state that this request was using. The messages that were leased to
     * this request remain leased to it.
     */
    private void reloadSubscription(Runnable action, Runnable notLeader) {
        LeaderSubscriptions term = shared.term();
        if (shared.dependencies().topics().topic(topic.topicId()).isEmpty()) {
            notLeader.run();
            return;
        }
        Consumer<ActiveSubscription> entered = opened -> {
            active = opened;
            action.run();
        };
        term.whenLeading(() -> term.withSubscription(group, topic, entered, notLeader), notLeader);
    }

    /**
     * Releases messages that were reserved (leased) for a response but not included in it. Normally they become
     * available again immediately. If the client has retried its request, however, the response to the retry may have
     * delivered them. In that case their leases are only shortened.
     */
    private void releaseOmittedMessages(
            ActiveSubscription opened, LeasedRange slice, long from, long to, boolean undone) {
        if (undone) {
            undoLeases(opened, slice, from, to);
        } else if (from < to) {
            opened.subscription.leases.pushLeases.shortenLeasesOfOmittedMessages(
                    new LeasedRange(slice.queue(), from, (int) (to - from), slice.lease()), shared.nowMillis());
        }
    }

    private static void undoLeases(ActiveSubscription opened, LeasedRange slice, long from, long to) {
        if (from < to) {
            opened.subscription.leases.undoLeases(slice.queue().key.queueId(), from, (int) (to - from), slice.lease());
        }
    }

    private void onDeliveryFailed(LeasedBatch delivery, int queueId, Throwable failure) {
        memory.release();
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        switch (cause) {
            case RaftNode.NotLeaderException _ -> {
                completion.notLeader();
                // The leadership could not be confirmed, but this replica may still be the leader. Make the unsent
                // messages available to other consumers again.
                shared.loop().execute(() -> revokeLeasesOfUnsentMessages(delivery));
            }
            case FileNotCachedException miss ->
                shared.loop().execute(() -> {
                    loadObstacle = Obstacle.DOWNLOAD;
                    if (!active.closed()) {
                        active.awaitDownload(queueId, miss);
                    }
                    revokeLeases(delivery, Optional.empty(), false);
                });
            case MissingObjectException missing ->
                shared.loop().execute(() -> {
                    loadObstacle = Obstacle.DOWNLOAD;
                    operation.failUnlessOtherQueuesHaveMessages(missing);
                    if (!active.closed()) {
                        active.pauseAtMissingObject(queueId);
                    }
                    revokeLeases(delivery, Optional.empty(), false);
                });
            default -> {
                log.error("cannot deliver group={} topic={}", group, topic.name(), cause);
                shared.loop().execute(() -> revokeLeases(delivery, Optional.empty(), false));
            }
        }
    }

    private void revokeLeasesOfUnsentMessages(LeasedBatch delivery) {
        ActiveSubscription opened = active;
        if (shared.term().responses().remove(delivery) && !opened.closed()) {
            for (LeasedRange slice : delivery.ranges()) {
                undoLeases(opened, slice, slice.firstOffset(), slice.firstOffset() + slice.count());
            }
            opened.wake();
        }
    }
}
