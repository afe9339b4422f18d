package io.argosy.broker.leader.consume;

import io.argosy.broker.leader.core.PerUserLruCache;
import io.argosy.broker.leader.group.ConsumerMetadataReplicator;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.topic.TopicView;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.UUID;

/**
 * Replicates when a consumer group began or ceased to read a topic, so that a subscription which a peer still has does not undo a
 * removal. A broker group without peers records nothing. Valid on the leader; thread-safe.
 */
final class SubscriptionHistory {

    /** A removal is recorded before it is proposed. A subscription that exists so much later has begun again. */
    private static final Duration REMOVAL_TIME_MAX = Duration.ofSeconds(5);

    /** No user can have this name. A full table evicts records of their largest owner, so these displace none of a user. */
    private static final String OWNER = " peers";

    private enum Fact {
        SINCE_MILLIS("subscribed"),
        REMOVED_MILLIS("unsubscribed"),
        EXPIRED_MILLIS("subscription expired"),
        /** The {@linkplain #sumOf sum of the offsets} with which a subscription was copied. */
        COPIED_OFFSETS("subscription copied");

        /** Part of the stored key. */
        private final String label;

        Fact(String label) {
            this.label = label;
        }

        UUID keyOf(String group, TopicView topic) {
            return PerUserLruCache.key(label, group, topic.name()).digest();
        }
    }

    private final ReplicatedState state;
    private final ConsumerMetadataReplicator records;
    private final InstantSource clock;

    SubscriptionHistory(ReplicatedState state, ConsumerMetadataReplicator records, InstantSource clock) {
        this.state = state;
        this.records = records;
        this.clock = clock;
    }

    /** Returns the time from which a present subscription counts, and records it if the subscription has begun again. */
    long sinceMillis(String group, TopicView topic) {
        long endMillis = Math.max(get(Fact.REMOVED_MILLIS, group, topic), get(Fact.EXPIRED_MILLIS, group, topic));
        if (endMillis != 0 && clock.millis() - endMillis > REMOVAL_TIME_MAX.toMillis()) {
            onBegun(group, topic, clock.millis());
        }
        long sinceMillis = get(Fact.SINCE_MILLIS, group, topic);
        return sinceMillis != 0 ? sinceMillis : state.consumerGroups().createdMillis(group);
    }

    /** Returns when an operator removed the subscription, or 0. */
    long removedMillis(String group, TopicView topic) {
        return get(Fact.REMOVED_MILLIS, group, topic);
    }

    /** Returns whether this broker group has ended a subscription of that age. Absence ends none in a {@code refuse} topic. */
    boolean hasEnded(String group, TopicView topic, long sinceMillis) {
        long expiredMillis = topic.keepsAbsentConsumerGroups() ? 0 : get(Fact.EXPIRED_MILLIS, group, topic);
        long endMillis = Math.max(removedMillis(group, topic), expiredMillis);
        return endMillis != 0 && endMillis >= sinceMillis;
    }

    /** Returns whether the subscription was copied from a peer, and no consumer or operator has changed its offsets. */
    boolean isUnusedCopy(String group, TopicView topic) {
        long copiedSum = get(Fact.COPIED_OFFSETS, group, topic);
        if (copiedSum == 0) {
            return false;
        }
        Collection<QueueProgress> queues =
                state.consumerGroups().copyProgress(group, topic.topicId()).values();
        List<Long> offsets = queues.stream()
                .flatMap(queue -> queue.pullOffset().stream().boxed())
                .toList();
        return queues.stream().noneMatch(QueueProgress::hasStartOffset) && sumOf(offsets) == copiedSum;
    }

    /** Is never 0, and changes with the first commit in a queue. */
    private static long sumOf(List<Long> offsets) {
        return 1 + offsets.stream().mapToLong(offset -> offset + 1).sum();
    }

    /** @param offsets the start offsets that the copy gets */
    void onCopied(String group, TopicView topic, long sinceMillis, List<Long> offsets) {
        onBegun(group, topic, sinceMillis);
        put(Fact.COPIED_OFFSETS, group, topic, sumOf(offsets));
    }

    void onBegun(String group, TopicView topic, long sinceMillis) {
        put(Fact.SINCE_MILLIS, group, topic, sinceMillis);
        put(Fact.REMOVED_MILLIS, group, topic, 0);
        put(Fact.EXPIRED_MILLIS, group, topic, 0);
    }

    /** A restored subscription is as old as its consumer group, so it stays deleted in the peers until it is restored there. */
    void onRestored(String group) {
        topicsOf(state.consumerGroups().topicIdsOf(group)).forEach(topic -> onBegun(group, topic, 0));
    }

    void beforeRemoval(String group, List<Integer> topicIds, long millis) {
        beforeEnd(Fact.REMOVED_MILLIS, group, topicIds, millis);
    }

    void beforeExpiry(String group, List<Integer> topicIds) {
        beforeEnd(Fact.EXPIRED_MILLIS, group, topicIds, clock.millis());
    }

    private void beforeEnd(Fact end, String group, List<Integer> topicIds, long millis) {
        for (TopicView topic : topicsOf(topicIds)) {
            put(end, group, topic, millis);
            put(Fact.SINCE_MILLIS, group, topic, 0);
            put(Fact.COPIED_OFFSETS, group, topic, 0);
        }
    }

    private List<TopicView> topicsOf(List<Integer> topicIds) {
        return topicIds.stream()
                .flatMap(topicId -> state.topics().topicIncludingDeleted(topicId).stream())
                .toList();
    }

    private long get(Fact fact, String group, TopicView topic) {
        return records.get(fact.keyOf(group, topic));
    }

    private void put(Fact fact, String group, TopicView topic, long value) {
        if (value == 0 || !state.directory().peerNames().isEmpty()) {
            records.put(OWNER, fact.keyOf(group, topic), value);
        }
    }
}
