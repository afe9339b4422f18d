package io.argosy.broker.leader.consume;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.leader.core.DownloadRetry;
import io.argosy.broker.leader.core.PerUserLruCache;
import io.argosy.broker.leader.group.ConsumerMetadataReplicator;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.leader.leases.StartOffsetSource;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.topic.TopicView;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntToLongFunction;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a consumer group that starts at the latest message start at one time in all hosts of a topic, even if a consumer reaches a host
 * late (ADR 153). Each host replicates the time at which it started, and a later host asks the others for it. Thread-safe.
 */
public final class TopicStartTimes implements StartOffsetSource {

    /** The time of a consumer group that did not start at the latest message, or whose time is no longer known. */
    private static final long FIRST_MESSAGE = 0;

    private static final Logger log = LoggerFactory.getLogger(TopicStartTimes.class);

    /** No user can have this name. A full table evicts records of their largest owner, so these displace none of a user. */
    private static final String OWNER = " start times";

    /** The other broker groups. */
    public interface Peers {

        boolean exist();

        /** Returns a future of the earliest {@link #startMillis} of those that respond. The future never fails. */
        CompletableFuture<OptionalLong> earliestStartMillis(String group, String topic);
    }

    private final LeaseContext context;
    private final ConsumerMetadataReplicator records;
    private volatile @Nullable Peers peers;

    TopicStartTimes(LeaseContext context, ConsumerMetadataReplicator records) {
        this.context = context;
        this.records = records;
    }

    public void setPeers(Peers peers) {
        this.peers = peers;
    }

    /** Returns the time from which the consumer group reads the topic in this broker group; empty if it has not read the topic here. */
    public OptionalLong startMillis(String group, TopicView topic) {
        Collection<QueueProgress> queues =
                context.groupTable().copyProgress(group, topic.topicId()).values();
        long millis = records.get(keyOf(group, topic));
        // An offset reset can set every queue of this host and none of another, so it needs a consumer's record.
        boolean hasRead = queues.stream()
                .anyMatch(
                        millis == FIRST_MESSAGE ? QueueProgress::hasConsumerPosition : QueueProgress::fixesTopicStart);
        return hasRead ? OptionalLong.of(millis) : OptionalLong.empty();
    }

    @Override
    public CompletableFuture<Map<Integer, Long>> earlierStarts(String group, TopicView topic, long nowMillis) {
        Peers others = peers;
        if (others == null || !others.exist()) {
            return completedFuture(Map.of());
        }
        return others.earliestStartMillis(group, topic.name())
                .thenComposeAsync(
                        ofPeers -> {
                            OptionalLong earliest = LongStream.concat(
                                            ofPeers.stream(), startMillis(group, topic).stream())
                                    .min();
                            records.put(OWNER, keyOf(group, topic), earliest.orElse(nowMillis));
                            return earliest.isPresent()
                                    ? offsetsAt(topic, earliest.getAsLong())
                                    : completedFuture(Map.of());
                        },
                        context.workers());
    }

    private CompletableFuture<Map<Integer, Long>> offsetsAt(TopicView topic, long millis) {
        if (millis == FIRST_MESSAGE) {
            return completedFuture(firstOffsets(topic));
        }
        IntToLongFunction offsetAt = queueId -> context.queueMessages().offsetAt(topic.topicId(), queueId, millis);
        return DownloadRetry.supply(() -> byQueueId(topic, offsetAt), context.workers())
                .exceptionally(failure -> {
                    log.warn(
                            "cannot find a consumer group's start time in a topic, so it starts at the first message topic={} reason={}",
                            topic.name(),
                            failure.toString());
                    return firstOffsets(topic);
                });
    }

    private Map<Integer, Long> firstOffsets(TopicView topic) {
        return byQueueId(topic, queueId -> context.queueMessages().minOffset(topic.topicId(), queueId));
    }

    private static Map<Integer, Long> byQueueId(TopicView topic, IntToLongFunction offsetOf) {
        Map<Integer, Long> offsets = new HashMap<>();
        for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
            offsets.put(queueId, offsetOf.applyAsLong(queueId));
        }
        return offsets;
    }

    /** The creation time keeps a later consumer group of the same name from using the record. */
    private UUID keyOf(String group, TopicView topic) {
        String created = Long.toString(context.groupTable().createdMillis(group));
        return PerUserLruCache.key("start time", group, created, Integer.toString(topic.topicId()))
                .digest();
    }
}
