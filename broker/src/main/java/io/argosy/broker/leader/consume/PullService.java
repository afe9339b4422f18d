package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BatchReader.Bounds;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.DeliveredMessage;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.PullByOffsetApi;
import io.argosy.broker.api.ReadLimits;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.leader.group.ConsumerKind;
import io.argosy.broker.leader.group.remoting.RemotingGroupRegistry;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.leases.FilterScanner.ScanResult;
import io.argosy.broker.leader.leases.QueueMessageSource;
import io.argosy.broker.state.command.ConsumerGroupSettings.Pause;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.name.ResourceNames;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link PullByOffsetApi}. A pull reads only committed messages and changes nothing, so it normally needs no
 * quorum check of the leadership. The exception is a pull whose offset is beyond the end of the queue. Long-polling
 * pulls wait on the event loop, and worker threads load the messages.
 */
final class PullService implements PullByOffsetApi {

    private static final Logger log = LoggerFactory.getLogger(PullService.class);

    private static final long PAUSE_RECHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A consumer that gets each message on its own keeps the leader's latency, because a follower applies messages later. */
    private static final int PERMIT_MESSAGES_MIN = 2;

    private final ConsumeContext shared;
    private final RecreatedTopicOffsetGuard offsetGuard;
    private final RestoredOffsetGuard restoreGuard;
    private final RemotingGroupRegistry remotingGroups;

    /** Woken only on the event loop. */
    private final AppendWaiters waiters = new AppendWaiters();

    PullService(
            ConsumeContext shared,
            RecreatedTopicOffsetGuard offsetGuard,
            RestoredOffsetGuard restoreGuard,
            RemotingGroupRegistry remotingGroups) {
        this.shared = shared;
        this.offsetGuard = offsetGuard;
        this.restoreGuard = restoreGuard;
        this.remotingGroups = remotingGroups;
    }

    @Override
    public void pull(CallContext context, PullRequest request, Completion<PullResult> completion) {
        shared.enableAppendNotifications();
        PendingPull pull = new PendingPull(request, context, completion);
        shared.progress().runAsLeader(completion, pull::read);
    }

    AppendWaiters waiters() {
        return waiters;
    }

    private final class PendingPull {

        private final CallContext context;
        private final String group;
        private final TopicView topic;
        private final int queueId;
        private final PulledQueue queue;
        private final MessageFilter filter;
        private final boolean usesRemotingProtocol;
        private final boolean asksForPermit;

        /**
         * The client's last read position in the queue, which is tracked to detect offsets from a deleted topic of the
         * same name. Empty for admin tools and one-off message lookups; these reads also work while the consumer group
         * is paused.
         */
        private final Optional<RecreatedTopicOffsetGuard.ClientPosition> clientPosition;

        private final long requestedOffset;

        /** The next offset to read, which advances past filtered messages. Written by one thread at a time. */
        private volatile long nextOffset;

        private final int messagesMax;
        private final long pollUntilNanos;
        private final long downloadUntilNanos;
        private final Completion<PullResult> completion;
        private final ResponseMemoryReservation memory;
        /** Present while the pull waits for messages. */
        private Optional<EventLoop.Timer> timeout = Optional.empty();

        private Runnable stopWaiting = () -> {};
        /** Whether a quorum has confirmed the leadership since the request arrived. */
        private volatile boolean leaderConfirmed;

        PendingPull(PullRequest request, CallContext context, Completion<PullResult> completion) {
            ConsumeValidator.requireClientId(context);
            this.context = context;
            TopicAccessChecker access = shared.dependencies().topicAccess();
            this.group = access.authorizeGroup(context, request.group());
            this.topic = access.requireAuthorizedTopic(
                    context, Use.READ, request.queue().topic());
            this.queueId = ConsumeValidator.validateQueueId(topic, request.queue());
            this.queue = new PulledQueue(shared, topic.topicId(), queueId);
            this.filter = shared.dependencies().liveness().compile(request.filter());
            this.usesRemotingProtocol = request.mode() == PullMode.REMOTING_CONSUMER;
            this.asksForPermit = usesRemotingProtocol && request.asksForPermit();
            this.requestedOffset = ConsumeValidator.validateOffset(request.offset());
            this.nextOffset = requestedOffset;
            this.clientPosition = request.mode() != PullMode.LOOKUP && !ResourceNames.isToolConsumerGroup(group)
                    ? Optional.of(offsetGuard.clientPosition(context, topic, queueId, usesRemotingProtocol))
                    : Optional.empty();
            if (clientPosition.isPresent()) {
                ConsumerKind kind = usesRemotingProtocol ? ConsumerKind.REMOTING : ConsumerKind.PULL;
                shared.groups().admitToQueue(context, kind, group, topic.name(), queueId);
            }
            this.messagesMax = Math.max(1, Math.min(request.messagesMax(), ReadLimits.MESSAGES_MAX));
            this.pollUntilNanos = ConsumeValidator.pollUntilNanos(
                    request.waitMax(), context, shared.loop().nanoTime());
            long nowNanos = shared.loop().nanoTime();
            this.downloadUntilNanos =
                    nowNanos + Math.max(pollUntilNanos - nowNanos, ReadLimits.DOWNLOAD_WAIT_MIN.toNanos());
            this.completion = completion;
            this.memory = shared.responseMemory(context);
        }

        /** Continues after new messages have arrived, the topic was deleted or the term has ended. */
        private void onWoken() {
            TopicAccessChecker access = shared.dependencies().topicAccess();
            if (access.topics().topic(topic.topicId()).isEmpty()) {
                unpark();
                completion.reject(TopicAccessChecker.notFound(topic.name()));
            } else if (hasMessages()) {
                unpark();
                access.readErrorAfterWait(context, topic.name(), group).ifPresentOrElse(completion::reject, this::read);
            } else {
                shared.term().whenLeading(this::awaitAppend, () -> {
                    unpark();
                    completion.notLeader();
                });
            }
        }

        private boolean hasMessages() {
            return shared.queueMessages().stableOffset(topic.topicId(), queueId) > nextOffset;
        }

        private void awaitAppend() {
            stopWaiting = waiters.add(topic.topicId(), queueId, this::onWoken);
        }

        void read() {
            shared.dependencies().workers().execute(() -> {
                try {
                    load();
                } catch (RuntimeException failure) {
                    onFailure(failure);
                }
            });
        }

        /** Learns from the requested offset how far a follower has served the consumer. */
        private void recordReturnFromFollower() {
            if (usesRemotingProtocol
                    && clientPosition.isPresent()
                    && clientPosition.get().recordReturnFromFollower(requestedOffset)) {
                remotingGroups.onPulled(new GroupQueueKey(group, topic.topicId(), queueId), requestedOffset);
            }
        }

        private void load() {
            recordReturnFromFollower();
            Optional<Pause> pause = clientPosition.isPresent() ? shared.pauseOf(group) : Optional.empty();
            if (pause.isPresent()) {
                memory.release();
                respondPaused(pause.get());
                return;
            }
            Bounds bounds = bounds();
            long min = bounds.minOffset();
            if (requestedOffset > min
                    && clientPosition
                            .filter(position -> position.isOfDeletedTopic(requestedOffset))
                            .isPresent()) {
                completeWithout(
                        usesRemotingProtocol ? ErrorCode.OFFSET_NOT_FOUND : ErrorCode.PRECONDITION_FAILED,
                        RecreatedTopicOffsetGuard.topicRecreatedErrorText(
                                Namespaces.stripPrefix(context.namespace(), topic.name()), requestedOffset, min),
                        min);
                return;
            }
            OptionalLong validOffset = offsetAfterRestore();
            if (validOffset.isPresent()) {
                completeWithout(
                        ErrorCode.PRECONDITION_FAILED,
                        RestoredOffsetGuard.errorText(requestedOffset),
                        validOffset.getAsLong());
                return;
            }
            // Tools get the error, so that an export is not silently incomplete.
            if (nextOffset < min
                    && shared.queueMessages().isCountedCutFrom(topic.topicId(), queueId, nextOffset)
                    && !ResourceNames.isToolConsumerGroup(group)) {
                nextOffset = min;
            }
            clientPosition.ifPresent(position -> position.recordRead(requestedOffset, nextOffset));
            if (nextOffset > bounds.maxOffset() && !leaderConfirmed) {
                // The requested offset is past the end of the queue. Confirm the leadership before reporting that,
                // because a deposed leader may lack the newest messages and would wrongly make the client rewind.
                shared.progress().runAfterLeadershipConfirmed(completion, () -> {
                    leaderConfirmed = true;
                    load();
                });
            } else if (!bounds.contains(nextOffset)) {
                completeWithout(
                        ErrorCode.OFFSET_NOT_FOUND, bounds.outOfRangeText(nextOffset), bounds.nearest(nextOffset));
            } else if (nextOffset >= bounds.stableOffset()) {
                memory.release();
                shared.loop().execute(this::park);
            } else if (!memory.reserve()) {
                shared.loop().execute(this::awaitMemory);
            } else {
                CompletableFuture<Void> _ = scanQueue(bounds.stableOffset())
                        .thenCompose(scan -> shared.afterBacklogDelay(scan, scan.matches().stream(), Long.MAX_VALUE))
                        .thenAcceptAsync(this::onScanned, shared.dependencies().workers())
                        .whenComplete((done, failure) -> {
                            if (failure != null) {
                                onFailure(failure);
                            }
                        });
            }
        }

        /** A lookup of one message also finds an unacknowledged message between gaps. */
        private Bounds bounds() {
            QueueMessageSource queues = shared.queueMessages();
            Bounds bounds = queue.bounds();
            boolean findsOne = clientPosition.isEmpty()
                    && messagesMax == 1
                    && nextOffset < bounds.minOffset()
                    && nextOffset >= queues.minOffset(topic.topicId(), queueId)
                    && queues.gaps(topic.topicId(), queueId, nextOffset).stream()
                            .noneMatch(gap -> gap.from() == nextOffset);
            return findsOne ? new Bounds(nextOffset, bounds.stableOffset(), bounds.maxOffset()) : bounds;
        }

        private OptionalLong offsetAfterRestore() {
            return usesRemotingProtocol && clientPosition.isPresent()
                    ? restoreGuard.admitPull(
                            context, new GroupQueueKey(group, topic.topicId(), queueId), requestedOffset)
                    : OptionalLong.empty();
        }

        /** Runs on the event loop. */
        private void awaitDownload(FileNotCachedException miss) {
            EventLoop loop = shared.loop();
            if (completion.isCancelled()) {
                return;
            }
            if (loop.nanoTime() - downloadUntilNanos >= 0) {
                completion.reject(ErrorCode.INTERNAL_ERROR, ReadFailures.textOf(miss));
                return;
            }
            CompletableFuture<Boolean> download = miss.download();
            EventLoop.Timer deadline = loop.scheduleAt(downloadUntilNanos, () -> download.complete(false));
            var _ = download.thenRunAsync(
                    () -> {
                        deadline.cancel();
                        shared.dependencies()
                                .topicAccess()
                                .readErrorAfterWait(context, topic.name(), group)
                                .ifPresentOrElse(completion::reject, this::read);
                    },
                    loop::execute);
        }

        private void onFailure(Throwable failure) {
            memory.release();
            Optional<FileNotCachedException> miss = FileNotCachedException.in(failure);
            if (miss.isPresent()) {
                shared.loop().execute(() -> awaitDownload(miss.get()));
                return;
            }
            log.error("cannot read topic={} queueId={} offset={}", topic.name(), queueId, nextOffset, failure);
            completion.reject(ErrorCode.INTERNAL_ERROR, ReadFailures.textOf(failure));
        }

        /**
         * Responds to a pull while an operator has paused the consumer group. A RocketMQ remoting consumer gets an
         * error, which it logs before it retries. Other pull consumers get an empty response, because their client
         * libraries would pass an error on to the application.
         */
        private void respondPaused(Pause pause) {
            if (usesRemotingProtocol) {
                completion.reject(ErrorCode.FORBIDDEN, EmptyReceiveExplainer.pausedText(pause));
                return;
            }
            EventLoop loop = shared.loop();
            loop.execute(() -> loop.scheduleAt(
                    loop.nanoTime() + Math.min(PAUSE_RECHECK_NANOS, pollUntilNanos - loop.nanoTime()),
                    this::completeEmpty));
        }

        private CompletableFuture<ScanResult> scanQueue(long max) {
            MessageFilter applied =
                    usesRemotingProtocol ? remotingGroups.filterOfPull(context, group, topic.name(), filter) : filter;
            return queue.scan(applied, nextOffset, max, messagesMax, memory.loadBytesMax());
        }

        private void onScanned(ScanResult scan) {
            // The scan passes over messages that were deleted meanwhile, which the consumer may have to be told.
            if (PulledQueue.omitsOffsets(scan, nextOffset) && bounds().minOffset() > nextOffset) {
                load();
                return;
            }
            LongPredicate isSkippedRetry = skippedRetries();
            List<StoredMessage> messages = ResourceNames.isToolConsumerGroup(group)
                    ? scan.matches().stream()
                            .filter(message -> !message.isLost())
                            .toList()
                    : scan.matches().stream()
                            .filter(message -> message.isVisibleTo(group) && !isRetryForOtherMembers(message))
                            .filter(message -> !isSkippedRetry.test(message.offset()))
                            .toList();
            if (messages.isEmpty()) {
                // Skip the scanned offsets, because none of their messages is for this consumer. Each one failed the
                // filter, or was re-published from a dead-letter queue for another consumer group.
                nextOffset = Math.max(nextOffset, scan.endOffset());
                if (shared.loop().nanoTime() - pollUntilNanos >= 0) {
                    clientPosition.ifPresent(position -> position.recordRead(requestedOffset, nextOffset));
                    completeEmpty();
                } else {
                    load();
                }
                return;
            }
            if (!memory.growTo(PulledQueue.sizeBytes(messages))) {
                memory.release();
                shared.loop().execute(this::awaitMemory);
                return;
            }
            List<DeliveredMessage> delivered =
                    queue.toDelivered(messages, Namespaces.stripPrefix(context.namespace(), topic.name()));
            if (usesRemotingProtocol) {
                remotingGroups.onPulled(new GroupQueueKey(group, topic.topicId(), queueId), scan.endOffset());
            }
            clientPosition.ifPresent(position -> position.recordRead(requestedOffset, scan.endOffset()));
            completion.complete(
                    new PullResult(delivered, scan.endOffset(), Optional.empty(), grantPermit(delivered.size())));
            memory.release();
        }

        /** Only the leader knows the other members, on whom an SQL filter and the messages of a retry topic depend. */
        private Optional<FollowerPermit> grantPermit(int deliveredCount) {
            boolean followerCanServe = asksForPermit
                    && deliveredCount >= PERMIT_MESSAGES_MIN
                    && !filter.isSqlFilter()
                    && !isRetryTopic()
                    && clientPosition.isPresent()
                    && !clientPosition.get().remembersDeletedTopic();
            if (!followerCanServe) {
                return Optional.empty();
            }
            clientPosition.orElseThrow().recordReadsAtFollower(requestedOffset);
            shared.dependencies().raft().recordFollowerRead();
            return Optional.of(
                    new FollowerPermit(topic.topicId(), queue.bounds().maxOffset()));
        }

        private boolean isRetryTopic() {
            return topic.name().startsWith(ResourceNames.RETRY_PREFIX);
        }

        /** A forward offset reset acknowledges single messages in the retry topic. */
        private LongPredicate skippedRetries() {
            if (!usesRemotingProtocol || !isRetryTopic()) {
                return offset -> false;
            }
            return shared.dependencies()
                    .groupTable()
                    .copyProgress(new GroupQueueKey(group, topic.topicId(), queueId))
                    .orElseGet(QueueProgress::new)::isAcked;
        }

        private boolean isRetryForOtherMembers(StoredMessage message) {
            return usesRemotingProtocol
                    && isRetryTopic()
                    && remotingGroups.isRetryForOtherMembers(context, group, message);
        }

        private void awaitMemory() {
            memory.await(
                    shared.loop(),
                    pollUntilNanos,
                    completion,
                    this::read,
                    () -> completion.reject(ErrorCode.TOO_MANY_REQUESTS, ResponseMemoryReservation.EXHAUSTED_TEXT));
        }

        private void park() {
            shared.term().whenLeading(this::parkWhileLeading, completion::notLeader);
        }

        private void parkWhileLeading() {
            if (hasMessages()) {
                read();
                return;
            }
            if (shared.loop().nanoTime() - pollUntilNanos >= 0) {
                completeEmpty();
                return;
            }
            if (waiters.count(topic.topicId(), queueId) >= shared.config().longPollsPerSubscriptionMax()
                    || !shared.longPollSlots(context).tryReserve(1)) {
                completion.reject(ErrorCode.TOO_MANY_REQUESTS, "too many pull requests are waiting for messages");
                return;
            }
            awaitAppend();
            timeout = Optional.of(shared.loop().scheduleAt(pollUntilNanos, () -> {
                unpark();
                completeEmpty();
            }));
            completion.onCancel(() -> shared.loop().execute(this::unpark));
        }

        private void completeEmpty() {
            completeWithout(ErrorCode.MESSAGE_NOT_FOUND, "no message arrived within the polling time", nextOffset);
        }

        private void completeWithout(ErrorCode code, String text, long continueAt) {
            memory.release();
            completion.complete(PullResult.empty(code, text, continueAt));
        }

        private void unpark() {
            timeout.ifPresent(timer -> {
                timer.cancel();
                stopWaiting.run();
                shared.longPollSlots(context).release(1);
            });
            timeout = Optional.empty();
        }
    }
}
