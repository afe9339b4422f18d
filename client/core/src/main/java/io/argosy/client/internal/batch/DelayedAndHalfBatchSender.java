package io.argosy.client.internal.batch;

import io.argosy.client.Message;
import io.argosy.client.SendListener;
import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.ClusterLink;
import io.argosy.client.internal.TopicRoute;
import io.argosy.client.internal.send.SenderContext;
import io.argosy.wire.batch.CompactBatch;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends transactional messages and delayed messages in batches. A batch holds only one of the two kinds, so each kind
 * has its own sender and producer ID. With one sender, alternating kinds would produce batches of one message.
 * Thread-safe.
 */
public final class DelayedAndHalfBatchSender {

    /**
     * The longest delivery delay for which a delayed message is put into a batch. It is one day below the brokers'
     * limit as a safety margin, because one rejected message would fail its whole batch.
     */
    private static final Duration DELAY_MAX = Duration.ofDays(365);

    private final ClusterLink link;
    private final Duration maxBlock;
    private final SenderWithTopics halfMessageSender;
    private final SenderWithTopics delayedSender;

    private record SenderWithTopics(AccumulatingBatchSender sender, Map<String, TopicSendBacklogs> backlogsByTopic) {

        void updateRoute(TopicRoute route) {
            TopicSendBacklogs known = backlogsByTopic.get(route.topic());
            if (known != null) {
                sender.updateRoute(known, route);
            }
        }
    }

    /**
     * Creates two {@link AccumulatingBatchSender} instances, one for transactional and one for delayed messages. Each
     * gets its own producer ID and first message ID from the suppliers.
     */
    public DelayedAndHalfBatchSender(SenderContext context, LongSupplier producers, IntSupplier firstIds) {
        this.link = context.link();
        this.maxBlock = context.options().maxBlock();
        this.halfMessageSender = new SenderWithTopics(
                new AccumulatingBatchSender(context, producers.getAsLong(), firstIds.getAsInt()),
                new ConcurrentHashMap<>());
        this.delayedSender = new SenderWithTopics(
                new AccumulatingBatchSender(context, producers.getAsLong(), firstIds.getAsInt()),
                new ConcurrentHashMap<>());
    }

    /**
     * Adds a message, like {@link AccumulatingBatchSender#add}. The topic's route must be cached.
     *
     * @param half whether the message belongs to a transaction
     * @return false if the message must be sent individually. This includes any message that a broker might reject,
     *     because it would fail its whole batch.
     * @throws CallFailure if the message cannot be sent at all
     */
    public boolean add(
            Message message, boolean half, int messageBytes, @Nullable SendListener listener, int heldBytes) {
        boolean timed =
                message.deliverAt().isPresent() || message.deliverAfter().isPresent();
        if (half == timed
                || message.messageGroup().isPresent()
                || message.id().isPresent()
                || message.kafkaAttributes().isPresent()) {
            return false;
        }
        Optional<Long> dueMillis = half ? Optional.of(CompactBatch.HALF_MESSAGE_DUE_TIME) : dueMillis(message);
        SenderWithTopics kind = half ? halfMessageSender : delayedSender;
        return dueMillis.isPresent()
                && kind.sender.addDelayedOrHalfMessage(
                        backlogsOf(kind, message.topic()), message, dueMillis.get(), messageBytes, listener, heldBytes);
    }

    /**
     * Returns a delayed message's delivery time in epoch milliseconds. Returns empty if the message should not be
     * batched, because that time has passed or is too far in the future.
     */
    private Optional<Long> dueMillis(Message message) {
        Instant now = link.settings().clock().instant();
        Instant due = message.deliverAt()
                .orElseGet(() -> now.plus(message.deliverAfter().orElseThrow()));
        return due.isAfter(now) && due.isBefore(now.plus(DELAY_MAX))
                ? Optional.of(Math.max(CompactBatch.HALF_MESSAGE_DUE_TIME + 1, due.toEpochMilli()))
                : Optional.empty();
    }

    private TopicSendBacklogs backlogsOf(SenderWithTopics kind, String name) {
        TopicSendBacklogs known = kind.backlogsByTopic.get(name);
        if (known != null) {
            return known;
        }
        TopicRoute route = link.route(name, maxBlock).join();
        return kind.backlogsByTopic.computeIfAbsent(name, topic -> kind.sender.newTopicBacklogs(route));
    }

    public void updateRoute(TopicRoute route) {
        halfMessageSender.updateRoute(route);
        delayedSender.updateRoute(route);
    }

    /**
     * Sends all buffered delayed and transactional messages without lingering. The future completes when each of them
     * has succeeded or failed.
     */
    public CompletableFuture<Void> flush() {
        return CompletableFuture.allOf(halfMessageSender.sender.flush(), delayedSender.sender.flush());
    }

    public void close() {
        halfMessageSender.sender.close();
        delayedSender.sender.close();
    }
}
