package io.argosy.broker.leader.retention;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.pending.PendingMessageTable.Totals;
import io.argosy.broker.state.topic.TopicView;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Limits the delayed and half messages, which no trim deletes, to a quarter of the log's limit, and gives each topic a
 * share of that ({@link SharedBudget}). Any thread may call it, and it does not block.
 */
public final class PendingMessageBudget {

    // These bound the size of the state store, however large the log is.
    private static final long MESSAGES_MAX = 10_000_000;
    private static final long BYTES_MAX = 32L << 30;

    /** The shares are computed again every second, and when the totals have changed by this part of the budget. */
    private static final int USAGE_QUANTIZATION_STEPS = 256;

    /** Stands for the topic of the messages from before feature level 17. */
    private static final int UNKNOWN_TOPIC = -1;

    private record SharesCacheKey(
            StorageLimits limits, long epochSecond, long quantizedMessageCount, long quantizedBytes) {}

    private record Shares(SharesCacheKey cacheKey, SharedBudget messages, SharedBudget bytes) {}

    private final ReplicatedState state;
    private final Supplier<StorageLimits> limits;
    private final InstantSource clock;
    private final long messagesMax;
    private volatile @Nullable Shares shares;

    /** @param limits returns the limits without blocking */
    public PendingMessageBudget(ReplicatedState state, Supplier<StorageLimits> limits, InstantSource clock) {
        this(state, limits, clock, MESSAGES_MAX);
    }

    PendingMessageBudget(ReplicatedState state, Supplier<StorageLimits> limits, InstantSource clock, long messagesMax) {
        this.state = state;
        this.limits = limits;
        this.clock = clock;
        this.messagesMax = messagesMax;
    }

    /** Returns whether half of the budget is used. Until then, no topic can have filled its share. */
    public boolean isHalfUsed() {
        Totals available = availableToAnyTopic();
        return available.messages() == 0 || available.bytes() == 0;
    }

    /** Returns what remains of the first half of the budget. */
    public Totals availableToAnyTopic() {
        Totals all = state.pending().totals();
        return new Totals(
                Math.max(0, messagesMax / 2 - all.messages()), Math.max(0, bytesMax(limits.get()) / 2 - all.bytes()));
    }

    private static long bytesMax(StorageLimits now) {
        return Math.min(BYTES_MAX, Math.min(now.limitBytes(), now.localLimitBytes()) / 4);
    }

    /** Returns the error text if the topic currently rejects delayed and half messages. */
    public Optional<String> rejectionReason(TopicView topic) {
        if (!isHalfUsed()) {
            return Optional.empty();
        }
        StorageLimits now = limits.get();
        long bytesMax = bytesMax(now);
        Totals all = state.pending().totals();
        if (!state.features().isOn(Feature.PENDING_BY_TOPIC)) {
            return rejectionReason(topic, all, new Totals(messagesMax, bytesMax), "the broker group's limit");
        }
        SharesCacheKey basis = new SharesCacheKey(
                now,
                clock.millis() / 1000,
                all.messages() * USAGE_QUANTIZATION_STEPS / messagesMax,
                all.bytes() * USAGE_QUANTIZATION_STEPS / (bytesMax + 1));
        Shares known = shares;
        if (known == null || !known.cacheKey.equals(basis)) {
            known = new Shares(
                    basis,
                    divideBudgetAmongTopics(now, messagesMax, Totals::messages),
                    divideBudgetAmongTopics(now, bytesMax, Totals::bytes));
            shares = known;
        }
        int topicId = topic.topicId();
        String namespace = now.namespaceOf(topic);
        return rejectionReason(
                topic,
                state.pending().totalsByTopic().getOrDefault(topicId, Totals.NONE),
                new Totals(known.messages.shareOf(topicId, namespace), known.bytes.shareOf(topicId, namespace)),
                "the topic's share");
    }

    private static Optional<String> rejectionReason(TopicView topic, Totals used, Totals limit, String limitName) {
        boolean tooMany = used.messages() >= limit.messages();
        if (!tooMany && used.bytes() < limit.bytes()) {
            return Optional.empty();
        }
        return Optional.of("topic " + topic.name()
                + " rejects delayed and transactional messages: pending messages fill "
                + limitName + " of " + (tooMany ? limit.messages() + " messages" : ByteSizes.format(limit.bytes()))
                + ". Wait until some are delivered, or find them with 'argosy timer list' and 'argosy txn list' and cancel"
                + " them"
                + (tooMany
                        ? ""
                        : ". All topics share a quarter of the log's limit, up to " + ByteSizes.format(BYTES_MAX)));
    }

    private SharedBudget divideBudgetAmongTopics(StorageLimits now, long budget, ToLongFunction<Totals> amount) {
        List<SharedBudget.Usage> uses = new ArrayList<>();
        state.pending()
                .totalsByTopic()
                .forEach((topicId, totals) -> uses.add(usageOf(now, topicId, amount.applyAsLong(totals))));
        long counted = uses.stream().mapToLong(SharedBudget.Usage::amount).sum();
        uses.add(usageOf(
                now,
                UNKNOWN_TOPIC,
                Math.max(0, amount.applyAsLong(state.pending().totals()) - counted)));
        return now.divideBudgetAmongTopics(budget, uses);
    }

    /** A topic that no longer exists counts as a namespace of its own, under a name that no namespace can have. */
    private SharedBudget.Usage usageOf(StorageLimits now, int topicId, long amount) {
        return new SharedBudget.Usage(
                topicId,
                state.topics()
                        .topicIncludingDeleted(topicId)
                        .map(now::namespaceOf)
                        .orElse("%" + topicId),
                amount);
    }
}
