package io.argosy.client;

import static io.argosy.proto.v2.ClientType.PULL_CONSUMER;

import io.argosy.client.internal.BrokerSessions;
import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.CallbackDeadlockGuard;
import io.argosy.client.internal.ClusterLink;
import io.argosy.client.internal.RequestHeaderSigner;
import io.argosy.client.internal.queues.AssignedTopicRouteWatcher;
import io.argosy.client.internal.queues.OffsetClient;
import io.argosy.client.internal.queues.QueueAssignmentPoller;
import io.argosy.client.internal.queues.TopicSubscriptions;
import io.argosy.proto.v1.FetchRequest;
import io.argosy.proto.v1.ShareStrategy;
import io.argosy.proto.v2.QueryOffsetPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Reads queues in order from offsets that the application controls, for replay and stream processing. The application
 * either {@link #assign assigns} queues itself, or {@link #subscribe subscribes} to a topic whose queues are then
 * divided among the consumers of the group.
 *
 * <p>Messages are not acknowledged individually; {@link #commit} stores the offsets. The consumer prefetches into a
 * bounded buffer. It is thread-safe, but only one thread may call {@link #poll}.
 *
 * <p>When a broker group is restored from a backup, its later offsets are used again for other messages. The consumer
 * then goes back to the committed offsets of that broker group, or to the beginning of a queue that has none. A
 * commit of an offset from before the restore fails with {@link ArgosyException.Refused}; continue to poll.
 */
public final class PullConsumer implements AutoCloseable {

    private final ArgosyClient client;
    private final ClusterLink link;
    private final String group;
    private final Filter filter;
    private final OffsetClient offsets;
    private final PrefetchBuffer buffer;
    private final TopicSubscriptions subscriptions;
    private final AssignedTopicRouteWatcher routeWatcher;
    private final BrokerSessions sessions;
    private final AtomicBoolean closed = new AtomicBoolean();

    private PullConsumer(Builder builder) {
        this.client = builder.client;
        this.link = client.link();
        this.group = builder.group;
        this.filter = builder.filter;
        RequestHeaderSigner signer = client.newSigner();
        this.offsets = new OffsetClient(link, signer, group);
        var bufferLimits = new PrefetchBuffer.Limits(builder.batchMax, builder.bufferBytesMax, builder.longPolling);
        var fetch = builder.fetchDefaults.build();
        this.buffer = new PrefetchBuffer(link, signer, group, filter, bufferLimits, fetch, offsets::resumeOffset);
        this.sessions = new BrokerSessions(
                link,
                signer,
                new ConsumerSessionDescriptor(
                        PULL_CONSUMER, signer.namespace(), group, this::topics, Optional.of(builder.longPolling)));
        this.subscriptions = new TopicSubscriptions(
                link,
                signer,
                new QueueAssignmentPoller.Member(
                        signer.clientId(), group, builder.assignmentStrategy.strategy, new AtomicLong()),
                offsets,
                builder.rebalanceListener,
                buffer,
                sessions::ensureSession);
        this.routeWatcher = new AssignedTopicRouteWatcher(
                link, offsets::resumeOffset, this::startReadingAddedQueue, buffer::stopQueue);
        client.registerResource(this);
    }

    private Map<String, Filter> topics() {
        Map<String, Filter> topics = new HashMap<>();
        assigned().forEach(queue -> topics.put(queue.topic(), filter));
        subscriptions.topics().forEach(topic -> topics.put(topic, filter));
        return topics;
    }

    /**
     * Subscribes to a topic. The cluster divides the topic's queues among the subscribed consumers of the group, and
     * rebalances when a consumer joins or leaves or the topic gains queues. Each queue is read from its committed
     * offset, or from the beginning if there is none.
     *
     * <p>When a queue moves to another consumer, the messages that {@link #poll} returned from it are committed. Call
     * {@link #commit} periodically, so that few messages are read twice after a consumer crashes.
     *
     * @throws ArgosyException if a server rejects the subscription, for example because it is too old to assign queues
     * @throws IllegalStateException if queues of the topic were assigned with {@link #assign}
     */
    public void subscribe(String topic) {
        CallbackDeadlockGuard.checkMayBlock();
        ArgosyClient.await(subscribeAsync(topic));
    }

    CompletableFuture<Void> subscribeAsync(String topic) {
        if (closed.get()) {
            throw new ArgosyException.Closed("the consumer is closed");
        }
        if (!subscriptions.topics().contains(topic)
                && assigned().stream().anyMatch(queue -> queue.topic().equals(topic))) {
            throw new IllegalStateException("queues of topic " + topic + " are assigned: unassign them first");
        }
        return subscriptions.subscribe(ArgumentChecks.requireValidTopic(topic));
    }

    /**
     * Ends the subscription to a topic, and hands its queues over to the other members of the consumer group. Offsets
     * are committed in the same way as by {@link #close}.
     */
    public void unsubscribe(String topic) {
        subscriptions.unsubscribe(topic);
    }

    /**
     * Assigns all queues of the topic. Each is read from its committed offset, or from the beginning if there is none.
     * Queues that are added later are assigned within 30 seconds.
     *
     * <p>If a broker group leaves the cluster or is down for minutes, its queues are unassigned. If it returns, reading
     * resumes where it stopped.
     */
    public void assignTopic(String topic) {
        List<QueueRef> queues = client.queues(topic);
        for (QueueRef queue : queues) {
            assign(queue, committed(queue).orElseGet(() -> beginningOffset(queue)));
        }
        routeWatcher.add(topic, queues);
    }

    /**
     * Assigns a queue to this consumer and starts reading at the given offset.
     *
     * @throws IllegalStateException if this consumer has subscribed to the queue's topic
     */
    public void assign(QueueRef queue, long offset) {
        subscriptions.requireUnsubscribed(queue.topic());
        requireQueueInRoute(queue);
        startReading(queue, offset);
    }

    /**
     * Starts reading a queue that was added to a topic assigned with {@code assignTopic}. Does nothing if the
     * application has meanwhile assigned that queue itself, unassigned all queues of the topic, or subscribed to the
     * topic.
     */
    private void startReadingAddedQueue(QueueRef queue, long offset) {
        Set<QueueRef> assigned = assigned();
        if (!subscriptions.topics().contains(queue.topic())
                && !assigned.contains(queue)
                && assigned.stream().anyMatch(other -> other.topic().equals(queue.topic()))) {
            startReading(queue, offset);
        }
    }

    private void startReading(QueueRef queue, long offset) {
        buffer.startQueue(queue, offset);
        sessions.ensureSession(queue.group());
    }

    /** Stops reading an assigned queue, without committing its position. */
    public void unassign(QueueRef queue) {
        subscriptions.requireUnsubscribed(queue.topic());
        var _ = buffer.stopQueue(queue);
    }

    /** Returns a snapshot of the queues that this consumer reads, whether assigned or from a subscription. */
    public Set<QueueRef> assigned() {
        return Set.copyOf(buffer.positions().keySet());
    }

    /**
     * Moves the position of an assigned queue to the given offset, and discards its prefetched messages.
     *
     * @throws IllegalStateException if the queue is not assigned
     */
    public void seek(QueueRef queue, long offset) {
        buffer.seek(queue, offset);
    }

    /** Moves the position to the oldest retained message. */
    public void seekToBeginning(QueueRef queue) {
        seek(queue, beginningOffset(queue));
    }

    /** Moves the position to the end of the queue, so that only new messages are read. */
    public void seekToEnd(QueueRef queue) {
        seek(queue, endOffset(queue));
    }

    /** Moves the position to the first message stored at or after the given time. */
    public void seekToTime(QueueRef queue, Instant time) {
        seek(queue, offsetAt(queue, time));
    }

    /**
     * Returns the offset of the next message that {@link #poll} will return from the queue.
     *
     * @throws IllegalStateException if the queue is not assigned
     */
    public long position(QueueRef queue) {
        return buffer.position(queue);
    }

    /**
     * Returns the next messages of the assigned queues, in order within each queue. Blocks until a message is available
     * or the timeout expires. Queues of subscribed topics are assigned and revoked inside this call; the messages that
     * earlier calls returned then count as processed.
     *
     * @return the messages, or an empty list if none arrived in time
     * @throws ArgosyException if a queue cannot be read; polling again continues with the other queues
     */
    public List<ReceivedMessage> poll(Duration timeout) {
        CallbackDeadlockGuard.checkMayBlock();
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        subscriptions.onPollStarted();
        try {
            List<ReceivedMessage> messages;
            do {
                subscriptions.rebalance();
                messages = buffer.poll(deadlineNanos, subscriptions::needsRebalance);
            } while (messages.isEmpty() && subscriptions.needsRebalance());
            subscriptions.onPolled(messages);
            return messages;
        } catch (CallFailure e) {
            throw ArgosyException.of(e);
        } finally {
            subscriptions.onPollFinished();
        }
    }

    /**
     * Commits the {@link #position} of every assigned queue for the consumer group, and blocks until that is durable.
     *
     * @throws ArgosyException if a commit fails, for example because its queue has meanwhile moved to another consumer
     */
    public void commit() {
        commitAsync().forEach(ArgosyClient::await);
        subscriptions.onCommitted();
    }

    List<CompletableFuture<?>> commitAsync() {
        List<CompletableFuture<?>> responses = new ArrayList<>();
        buffer.committablePositions()
                .forEach((queue, position) ->
                        responses.add(subscriptions.commit(queue, position.offset(), position.brokerGroupUuid())));
        return responses;
    }

    /**
     * Commits an offset for the consumer group, and blocks until that is durable.
     *
     * @param offset the offset of the next message to read
     * @throws IllegalStateException if the queue has moved to another consumer
     */
    public void commit(QueueRef queue, long offset) {
        requireQueueInRoute(queue);
        if (subscriptions.topics().contains(queue.topic()) && !assigned().contains(queue)) {
            throw new IllegalStateException("another consumer of the group now reads " + queue);
        }
        ArgosyClient.await(subscriptions.commit(queue, offset, buffer.groupUuid(queue)));
    }

    /** Returns the consumer group's committed offset, or empty if the group has never committed one for this queue. */
    public OptionalLong committed(QueueRef queue) {
        requireQueueInRoute(queue);
        return ArgosyClient.await(offsets.committedOffset(queue));
    }

    /** Returns the offset of the oldest retained message. */
    public long beginningOffset(QueueRef queue) {
        return queryOffset(queue, QueryOffsetPolicy.BEGINNING, Instant.EPOCH);
    }

    /** Returns the offset that the next stored message will get, or the first offset of an open Kafka transaction, where consumers stop. */
    public long endOffset(QueueRef queue) {
        return queryOffset(queue, QueryOffsetPolicy.END, Instant.EPOCH);
    }

    /**
     * Like {@link #beginningOffset}, but includes the unacknowledged messages that remain where a full storage has deleted acknowledged
     * ones. Only the consumer groups that still need those messages receive them.
     *
     * @throws ArgosyException.Refused if the broker is too old for this lookup
     */
    public long oldestStoredOffset(QueueRef queue) {
        requireQueueInRoute(queue);
        return ArgosyClient.await(offsets.oldestStoredOffset(queue));
    }

    /**
     * Like {@link #endOffset}, but includes the committed messages that an open Kafka transaction holds back. If thousands of batches
     * are held back, the result can include uncommitted ones.
     *
     * @throws ArgosyException.Refused if the broker is too old for this lookup
     */
    public long endOffsetWithHeldBack(QueueRef queue) {
        requireQueueInRoute(queue);
        return ArgosyClient.await(offsets.committedEndOffset(queue));
    }

    /** Returns the offset of the first message stored at or after the time, or the end offset if there is none. */
    public long offsetAt(QueueRef queue, Instant time) {
        return queryOffset(queue, QueryOffsetPolicy.TIMESTAMP, time);
    }

    private long queryOffset(QueueRef queue, QueryOffsetPolicy policy, Instant time) {
        requireQueueInRoute(queue);
        return ArgosyClient.await(offsets.queryOffset(queue, policy, time));
    }

    /**
     * Closes the consumer. The other consumers of the group immediately take over the queues of subscribed topics. The
     * offsets of those queues are committed first. That commit leaves out the messages of the last {@code poll},
     * because they may not have been processed. Call {@link #commit} before closing to include them.
     */
    @Override
    public void close() {
        if (closed.getAndSet(true)) {
            return;
        }
        routeWatcher.close();
        try {
            subscriptions.close();
        } finally {
            buffer.close();
            sessions.close();
            client.unregisterResource(this);
        }
    }

    /**
     * Throws if the queue's broker group does not host the topic, according to the topic's route. Called before a
     * request about the queue is sent.
     */
    private void requireQueueInRoute(QueueRef queue) {
        Collection<String> groups = client.route(queue.topic()).brokerGroups();
        if (!groups.contains(queue.group())) {
            throw new ArgosyException.Refused("topic " + queue.topic() + " has no queue in group " + queue.group(), 0);
        }
    }

    /**
     * The strategy that divides a topic's queues among the members of a consumer group. If the members ask for
     * different strategies, {@link #STICKY} is used.
     */
    public enum AssignmentStrategy {
        /** Balances the queues, and moves as few as possible when a consumer joins or leaves. */
        STICKY(ShareStrategy.SHARE_STICKY),
        /** Assigns the queues round-robin, in order of consumer ID. */
        EVEN(ShareStrategy.SHARE_EVEN),
        /** Assigns a contiguous range of queues to each consumer. */
        RANGE(ShareStrategy.SHARE_RANGE);

        private final ShareStrategy strategy;

        AssignmentStrategy(ShareStrategy strategy) {
            this.strategy = strategy;
        }
    }

    /** @deprecated Use {@link AssignmentStrategy}. */
    @Deprecated
    public enum Sharing {
        STICKY,
        EVEN,
        RANGE
    }

    /** Configures a {@link PullConsumer}. Every option has a default. Not thread-safe. */
    public static final class Builder {
        private final ArgosyClient client;
        private final String group;
        private Filter filter = Filter.ALL;
        private final FetchRequest.Builder fetchDefaults = FetchRequest.newBuilder();
        private int batchMax = 256;
        private long bufferBytesMax = 64L << 20;
        private Duration longPolling = Duration.ofSeconds(20);
        private AssignmentStrategy assignmentStrategy = AssignmentStrategy.STICKY;
        private RebalanceListener rebalanceListener = new RebalanceListener() {};

        Builder(ArgosyClient client, String group) {
            this.client = client;
            this.group = group;
        }

        /** Sets the filter for all queues of this consumer. The default is {@link Filter#ALL}. */
        public Builder filter(Filter wanted) {
            filter = wanted;
            return this;
        }

        /**
         * Sets the maximum number of messages that one {@link PullConsumer#poll} returns, from 1 to 65,536. The default
         * is 256. With a filter, a poll may return up to twice as many.
         */
        public Builder batch(int messagesMax) {
            batchMax = ArgumentChecks.requireInRange(messagesMax, 1, 1 << 16, "batch");
            return this;
        }

        /**
         * Sets the prefetch limit over all queues, in bytes. The default is 64 MiB. Each queue may exceed the limit by
         * one response.
         */
        public Builder bufferBytes(long bytesMax) {
            bufferBytesMax = ArgumentChecks.requireInRange(bytesMax, 1, Long.MAX_VALUE, "bufferBytes");
            return this;
        }

        /** Sets how long the server waits for new messages before it sends an empty response. The default is 20 s. */
        public Builder longPolling(Duration time) {
            longPolling = ArgumentChecks.requirePositive(time, "longPolling");
            return this;
        }

        /** Sets whether the queues are read from followers, which relieves the leader's network link. The default is false. */
        public Builder readFromFollowers(boolean enabled) {
            fetchDefaults.setPrefersFollowers(enabled);
            return this;
        }

        /** Sets the consumer's zone, so that it reads from a replica with the same {@code zone} setting if there is one. */
        public Builder zone(String name) {
            ArgumentChecks.requireInRange(name.length(), 1, 253, "the length of zone");
            fetchDefaults.setZone(name);
            return this;
        }

        /** Sets the assignment strategy for subscribed topics. The default is {@link AssignmentStrategy#STICKY}. */
        public Builder assignmentStrategy(AssignmentStrategy strategy) {
            assignmentStrategy = strategy;
            return this;
        }

        /** Sets the rebalance listener, which is called when queues of subscribed topics are assigned or revoked. */
        public Builder rebalanceListener(RebalanceListener listener) {
            rebalanceListener = listener;
            return this;
        }

        /** @deprecated Use {@link #assignmentStrategy}. */
        @Deprecated
        @SuppressWarnings("InlineMeSuggester") // The public API does not depend on Error Prone's annotations.
        public Builder sharing(Sharing strategy) {
            return assignmentStrategy(AssignmentStrategy.valueOf(strategy.name()));
        }

        /** @deprecated Use {@link #rebalanceListener}. */
        @Deprecated
        @SuppressWarnings("InlineMeSuggester") // The public API does not depend on Error Prone's annotations.
        public Builder queuesChanged(QueuesChanged listener) {
            return rebalanceListener(listener);
        }

        /** Creates the consumer, which reads nothing until a queue is assigned or a topic is subscribed to. */
        public PullConsumer build() {
            if (!filter.equals(Filter.ALL) && !fetchDefaults.build().equals(FetchRequest.getDefaultInstance())) {
                throw new IllegalArgumentException("only the leader applies filters: omit readFromFollowers and zone");
            }
            return new PullConsumer(this);
        }
    }
}
