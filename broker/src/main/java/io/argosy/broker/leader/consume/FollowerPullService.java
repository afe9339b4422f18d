package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BatchReader.Bounds;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.FollowerPullApi;
import io.argosy.broker.api.PullByOffsetApi;
import io.argosy.broker.api.PullByOffsetApi.FollowerPermit;
import io.argosy.broker.api.PullByOffsetApi.PullRequest;
import io.argosy.broker.api.PullByOffsetApi.PullResult;
import io.argosy.broker.leader.core.PerUserLruCache;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.leases.FilterScanner.ScanResult;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.Namespaces;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link FollowerPullApi}. A follower responds only with messages. Every error, skipped deletion and empty
 * response comes from the leader, and so does at least one response per second for each consumer and queue.
 */
final class FollowerPullService implements FollowerPullApi {

    private static final Logger log = LoggerFactory.getLogger(FollowerPullService.class);

    /** Counted from the request that obtained the permit, so that a delayed response cannot extend it. */
    static final long PERMIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long a pull waits here for a message, and how long this follower may take to reach the leader's end of a queue. */
    static final long WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** One timer ends all waits, because a timer for each pull would cost a task on the event loop. */
    static final long RECHECK_NANOS = WAIT_NANOS / 2;

    private static final int CURSORS_MAX = 50_000;

    /**
     * A permit, and the offset at which its consumer continues.
     *
     * @param term this replica's term when it asked for the permit
     */
    private record Cursor(FollowerPermit permit, long term, long askedNanos, long receivedNanos, long nextOffset) {

        Cursor movedTo(long offset) {
            return new Cursor(permit, term, askedNanos, receivedNanos, offset);
        }
    }

    private final ConsumeContext shared;
    private final AppendWaiters waiters;
    private final LongPredicate admitsReadInTerm;
    private final FollowerLagBackoff backoff = new FollowerLagBackoff();
    private final AtomicBoolean recheckScheduled = new AtomicBoolean();

    /** A pull removes its cursor, and only a response with messages stores the next one. */
    private final PerUserLruCache<Cursor> cursors = new PerUserLruCache<>(CURSORS_MAX);

    FollowerPullService(ConsumeContext shared, AppendWaiters waiters, LongPredicate admitsReadInTerm) {
        this.shared = shared;
        this.waiters = waiters;
        this.admitsReadInTerm = admitsReadInTerm;
    }

    @Override
    public void pullLocally(CallContext context, PullRequest request, Completion<PullResult> completion) {
        PerUserLruCache.Key key = cursorKey(context, request);
        Optional<Cursor> cursor = cursors.get(key);
        cursors.remove(key);
        if (cursor.isPresent() && permits(cursor.get(), request)) {
            new LocalPull(context, request, key, cursor.get(), completion).continueOnWorker();
        } else {
            completion.notLeader();
        }
    }

    private boolean permits(Cursor cursor, PullRequest request) {
        return cursor.nextOffset == request.offset()
                && !request.filter().sql()
                && shared.loop().nanoTime() - cursor.askedNanos < PERMIT_NANOS
                && admitsReadInTerm.test(cursor.term);
    }

    @Override
    public void pullFromLeader(
            PullByOffsetApi leader, CallContext context, PullRequest request, Completion<PullResult> completion) {
        if (backoff.isActive(shared.loop().nanoTime())) {
            leader.pull(context, request, completion);
        } else {
            leader.pull(
                    context, request.askingForPermit(), new PermitReceiver(cursorKey(context, request), completion));
        }
    }

    private static PerUserLruCache.Key cursorKey(CallContext context, PullRequest request) {
        return PerUserLruCache.keyOfUser(
                context.identity().user(),
                context.clientId(),
                request.group(),
                request.queue().topic(),
                Integer.toString(request.queue().queueId()));
    }

    private void scheduleRecheck() {
        if (recheckScheduled.compareAndSet(false, true)) {
            EventLoop loop = shared.loop();
            loop.execute(() -> loop.scheduleAt(loop.nanoTime() + RECHECK_NANOS, () -> {
                recheckScheduled.set(false);
                waiters.wakeTopics(any -> true);
            }));
        }
    }

    /** Stores the permit in the leader's response, before the consumer gets that response. */
    private final class PermitReceiver implements Completion<PullResult> {

        private final PerUserLruCache.Key key;
        private final Completion<PullResult> completion;
        private final long term = shared.dependencies().leadership().view().term();
        private final long askedNanos = shared.loop().nanoTime();

        PermitReceiver(PerUserLruCache.Key key, Completion<PullResult> completion) {
            this.key = key;
            this.completion = completion;
        }

        @Override
        public void complete(PullResult result) {
            if (result.permit().isPresent()) {
                long nowNanos = shared.loop().nanoTime();
                cursors.put(key, new Cursor(result.permit().get(), term, askedNanos, nowNanos, result.nextOffset()));
            }
            completion.complete(result);
        }

        @Override
        public void reject(BrokerError error) {
            completion.reject(error);
        }

        @Override
        public void notLeader() {
            completion.notLeader();
        }

        @Override
        public boolean isCancelled() {
            return completion.isCancelled();
        }

        @Override
        public void onCancel(Runnable action) {
            completion.onCancel(action);
        }
    }

    /** Runs on one worker at a time. It waits only briefly, so it needs no cancellation. */
    private final class LocalPull {

        private final CallContext context;
        private final PullRequest request;
        private final PerUserLruCache.Key key;
        private final Cursor cursor;
        private final Completion<PullResult> completion;
        private final PulledQueue queue;
        private final ResponseMemoryReservation memory;
        private final long waitUntilNanos;

        /** Advances past the messages that are not for this consumer. */
        private long nextOffset;

        LocalPull(
                CallContext context,
                PullRequest request,
                PerUserLruCache.Key key,
                Cursor cursor,
                Completion<PullResult> completion) {
            this.context = context;
            this.request = request;
            this.key = key;
            this.cursor = cursor;
            this.completion = completion;
            this.queue = new PulledQueue(
                    shared, cursor.permit.topicId(), request.queue().queueId());
            this.memory = shared.responseMemory(context);
            boolean mayWait = request.waitMax().toNanos() >= WAIT_NANOS + RECHECK_NANOS;
            this.waitUntilNanos = shared.loop().nanoTime() + (mayWait ? WAIT_NANOS : 0);
            this.nextOffset = request.offset();
        }

        void continueOnWorker() {
            shared.dependencies().workers().execute(() -> run(this::load));
        }

        private void run(Runnable step) {
            try {
                step.run();
            } catch (RuntimeException failure) {
                log.debug("a follower cannot serve a pull queue={} offset={}", request.queue(), nextOffset, failure);
                leaveToLeader();
            }
        }

        private void load() {
            if (shared.dependencies().topics().topic(queue.topicId()).isEmpty()) {
                leaveToLeader();
                return;
            }
            Bounds bounds = queue.bounds();
            long nowNanos = shared.loop().nanoTime();
            if (bounds.maxOffset() < cursor.permit.endOffset() && nowNanos - cursor.receivedNanos >= WAIT_NANOS) {
                backoff.onLag(nowNanos);
                leaveToLeader();
            } else if (nextOffset >= bounds.stableOffset()) {
                awaitMessages();
            } else if (nextOffset < bounds.minOffset() || !memory.reserve()) {
                leaveToLeader();
            } else {
                scan(bounds.stableOffset());
            }
        }

        private void scan(long stableOffset) {
            MessageFilter filter = shared.dependencies().liveness().compile(request.filter());
            CompletableFuture<ScanResult> scan =
                    queue.scan(filter, nextOffset, stableOffset, request.messagesMax(), memory.loadBytesMax());
            if (scan.isDone()) {
                onScanned(scan.join());
            } else {
                CompletableFuture<ScanResult> _ = scan.whenCompleteAsync(
                        (result, failure) -> run(() -> onScanned(scan.join())),
                        shared.dependencies().workers());
            }
        }

        private void onScanned(ScanResult scan) {
            boolean mayOmitDeleted =
                    PulledQueue.omitsOffsets(scan, nextOffset) && queue.bounds().minOffset() > nextOffset;
            if (scan.endOffset() <= nextOffset || mayOmitDeleted || !isStillAllowed()) {
                leaveToLeader();
                return;
            }
            List<StoredMessage> messages = scan.matches().stream()
                    .filter(message -> message.isVisibleTo(request.group()))
                    .toList();
            if (messages.isEmpty()) {
                nextOffset = scan.endOffset();
                awaitMessages();
            } else if (memory.growTo(PulledQueue.sizeBytes(messages))) {
                respond(messages, scan.endOffset());
            } else {
                leaveToLeader();
            }
        }

        /**
         * Runs after the read, so that no message is delivered that follows a pause or a revocation in the log.
         *
         * @throws BrokerError if the consumer has lost its permission for the topic
         */
        private boolean isStillAllowed() {
            TopicAccessChecker access = shared.dependencies().topicAccess();
            TopicView topic = access.requireAuthorizedTopic(
                    context, Use.READ, request.queue().topic());
            return topic.topicId() == queue.topicId()
                    && access.revokedPermission(context, topic.name(), request.group())
                            .isEmpty()
                    && shared.pauseOf(request.group()).isEmpty();
        }

        private void respond(List<StoredMessage> messages, long endOffset) {
            String clientTopic =
                    Namespaces.stripPrefix(context.namespace(), request.queue().topic());
            cursors.put(key, cursor.movedTo(endOffset));
            completion.complete(new PullResult(queue.toDelivered(messages, clientTopic), endOffset, Optional.empty()));
            memory.release();
        }

        private void awaitMessages() {
            if (shared.loop().nanoTime() - waitUntilNanos >= 0) {
                leaveToLeader();
                return;
            }
            memory.release();
            long offset = nextOffset;
            waiters.add(queue.topicId(), queue.queueId(), this::continueOnWorker);
            scheduleRecheck();
            // A message may have arrived before the waiter was added.
            long stableOffset = shared.queueMessages().stableOffset(queue.topicId(), queue.queueId());
            if (stableOffset > offset) {
                waiters.onAppended(queue.topicId(), queue.queueId(), stableOffset);
            }
        }

        private void leaveToLeader() {
            memory.release();
            completion.notLeader();
        }
    }
}
