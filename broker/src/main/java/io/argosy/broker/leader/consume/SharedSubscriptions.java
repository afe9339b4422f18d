package io.argosy.broker.leader.consume;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.leader.leases.LeaderSubscriptions.GroupTopicKey;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ResourceNames;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shares with the other broker groups which consumer groups read a topic (ADR 116). Retention then protects the unread messages of a
 * consumer group whose consumers have not reached this broker group.
 *
 * <p>A copied subscription has no offset, so it does not decide where a consumer starts, unless the consumer group started at the latest
 * message. Until its offsets change here, a removal in a peer ends it. Valid on the leader. Thread-safe; methods may block on the state
 * store.
 */
public final class SharedSubscriptions {

    private static final Logger log = LoggerFactory.getLogger(SharedSubscriptions.class);

    /** Keeps the records of one call far below the limit of unreplicated consumer metadata. */
    private static final int COPIES_PER_CALL_MAX = 1000;

    /**
     * A consumer group that reads a topic.
     *
     * @param sinceMillis a removal before this time concerned an earlier subscription
     */
    public record Subscription(String group, TopicView topic, long sinceMillis, boolean startedAtLatest) {}

    /** @param offsets by queue ID; empty if the first consumer decides where it starts */
    private record Copy(Subscription subscription, List<Long> offsets) {}

    private final ConsumeContext shared;
    private final ConsumerGroupTable groups;
    private final SubscriptionHistory history;
    private final StartOffsetResolver startOffsets;
    private final ConsumerGroupAdmin admin;
    private final ClientRegistry clients;

    SharedSubscriptions(
            ConsumeContext shared,
            SubscriptionHistory history,
            StartOffsetResolver startOffsets,
            ConsumerGroupAdmin admin,
            ClientRegistry clients) {
        this.shared = shared;
        this.groups = shared.dependencies().groupTable();
        this.history = history;
        this.startOffsets = startOffsets;
        this.admin = admin;
        this.clients = clients;
    }

    /** Returns the subscriptions that the topic's other hosts must know. Each broker group has its own retries and redrives. */
    public List<Subscription> subscriptionsOf(TopicView topic) {
        return groups.consumerGroupsOf(topic.topicId()).stream()
                .filter(group -> !ResourceNames.isRetryTopic(topic.name())
                        && !group.startsWith(ResourceNames.REDRIVE_PREFIX)
                        && !ResourceNames.isToolConsumerGroup(group))
                .map(group -> new Subscription(
                        group, topic, history.sinceMillis(group, topic), startedAtLatest(group, topic)))
                .toList();
    }

    /** Kafka consumers ignore the consumer group's start setting. */
    private boolean startedAtLatest(String group, TopicView topic) {
        return shared.deliverySettings().startsAtLatest(group)
                && groups.hasPosition(group, topic.topicId())
                && !shared.groups().isReadByKafka(group, topic.topicId());
    }

    /** Returns the topic's subscriptions that a removal in a peer would end, except those of the given consumer groups. */
    public List<Subscription> unusedCopiesOf(TopicView topic, Set<String> except) {
        return groups.consumerGroupsOf(topic.topicId()).stream()
                .filter(group -> !except.contains(group) && history.isUnusedCopy(group, topic))
                .map(group -> new Subscription(group, topic, history.sinceMillis(group, topic), false))
                .toList();
    }

    /** Returns when an operator removed the subscription; 0 if that is unknown, or if the subscription exists. */
    public long removedMillis(String group, TopicView topic) {
        return groups.hasProgress(group, topic.topicId()) ? 0 : history.removedMillis(group, topic);
    }

    /** Stores a peer's subscriptions, except those that have ended here. Returns a future of whether all are applied. */
    public CompletableFuture<Boolean> copy(List<Subscription> ofPeer) {
        List<Copy> copies = ofPeer.stream()
                .filter(this::isMissing)
                .limit(COPIES_PER_CALL_MAX)
                .map(missing -> new Copy(
                        missing,
                        missing.startedAtLatest ? startOffsets.latestOffsets(missing.group, missing.topic) : List.of()))
                .toList();
        if (copies.isEmpty()) {
            return completedFuture(true);
        }
        var applied = new CompletableFuture<Boolean>();
        shared.term().executeAsLeader(() -> propose(copies, applied), () -> applied.complete(false));
        return applied.thenApply(all -> all && copies.size() < COPIES_PER_CALL_MAX);
    }

    private boolean isMissing(Subscription subscription) {
        return !groups.hasProgress(subscription.group, subscription.topic.topicId())
                && !history.hasEnded(subscription.group, subscription.topic, subscription.sinceMillis);
    }

    private void propose(List<Copy> copies, CompletableFuture<Boolean> applied) {
        for (Copy copy : copies) {
            if (shared.replicator().isOverloaded()) {
                applied.complete(false);
                return;
            }
            // A removal may have begun since the caller's check.
            if (isMissing(copy.subscription)) {
                propose(copy.subscription, copy.offsets);
            }
        }
        shared.progress().onCommit(outcome -> applied.complete(outcome.isDone()));
    }

    private void propose(Subscription subscription, List<Long> offsets) {
        var key = new GroupTopicKey(subscription.group, subscription.topic.topicId());
        if (shared.term().isLoaded(key) || shared.term().isSuspended(key)) {
            return; // A consumer or an operator is storing offsets, which these must not replace.
        }
        log.info(
                "copying a subscription from another broker group group={} topic={}",
                subscription.group,
                subscription.topic.name());
        history.onCopied(subscription.group, subscription.topic, subscription.sinceMillis, offsets);
        shared.term().ensureGroup(subscription.group);
        if (offsets.isEmpty()) {
            shared.progress().subscribe(key.group(), key.topicId());
        } else {
            startOffsets.proposeOnce(key, offsets);
        }
    }

    /**
     * Ends an unused copy that is older than its removal in a peer. The consumer group is deleted if nothing else is left of it. The
     * future completes after the attempt, which the caller repeats if the copy remains.
     */
    public CompletableFuture<Void> onRemovedInPeer(Subscription copy, long removedMillis) {
        String group = copy.group;
        if (removedMillis < copy.sinceMillis
                || !history.isUnusedCopy(group, copy.topic)
                || !clients.clientsOf(group).isEmpty()
                || !groups.stagedQueues(group).isEmpty()) {
            return completedFuture(null);
        }
        log.info("another broker group has removed a copied subscription group={} topic={}", group, copy.topic.name());
        var ended = new CompletableFuture<Void>();
        // The deletion of a consumer group would take its retries with it.
        boolean hasRetryTopic = shared.dependencies()
                .topics()
                .topic(ResourceNames.RETRY_PREFIX + group)
                .isPresent();
        if (groups.topicIdsOf(group).size() == 1
                && !hasRetryTopic
                && !groups.settings(group).differsFromDefaults(shared.nowMillis())) {
            admin.deleteGroup(group, 0, removedMillis, outcome -> ended.complete(null));
        } else {
            admin.deleteOffsets(group, copy.topic.topicId(), removedMillis, outcome -> ended.complete(null));
        }
        return ended;
    }
}
