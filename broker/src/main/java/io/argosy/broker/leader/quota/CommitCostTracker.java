package io.argosy.broker.leader.quota;

import io.argosy.broker.api.QueueName;
import io.argosy.broker.leader.core.LogWriteMeter;
import io.argosy.broker.state.group.CommittedOffset;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Finds out which offset commits of one user are ordinary, and therefore free. An ordinary commit has little metadata, and is
 * either periodic or passes a stored message for the first time. Thread-safe.
 */
final class CommitCostTracker {

    /** Kafka Streams and franz-go add short metadata to every commit. */
    private static final int ORDINARY_METADATA_BYTES_MAX = 128;

    /** Kafka's and RocketMQ's clients repeat their offsets every five seconds. */
    private static final long PERIOD_NANOS_MIN = TimeUnit.SECONDS.toNanos(4);

    private static final int QUEUES_MAX = 16_384;

    /** Names can be long, and a collision of their hashes only makes a commit count. */
    private record Key(int groupHash, int topicHash, int queueId) {}

    private record LastCommit(long highestOffset, long periodStartNanos) {}

    private final Map<Key, LastCommit> commits = new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Key, LastCommit> eldest) {
            return size() > QUEUES_MAX;
        }
    };

    /** Records the commit, and returns the bytes to charge for it. */
    synchronized long costOf(String group, QueueName queue, CommittedOffset commit, long endOffset, long nowNanos) {
        long metadataBytes = commit.metadata().getBytes(StandardCharsets.UTF_8).length;
        Key key = new Key(group.hashCode(), queue.topic().hashCode(), queue.queueId());
        long offset = Math.min(Math.max(0, commit.offset()), endOffset);
        LastCommit last = commits.getOrDefault(key, new LastCommit(offset, nowNanos));
        boolean periodic = nowNanos - last.periodStartNanos >= PERIOD_NANOS_MIN;
        // The end offset decreases if the topic is created again.
        long highest = Math.min(Math.max(offset, last.highestOffset), endOffset);
        commits.put(key, new LastCommit(highest, periodic ? nowNanos : last.periodStartNanos));
        return (periodic || offset > last.highestOffset) && metadataBytes <= ORDINARY_METADATA_BYTES_MAX
                ? 0
                : LogWriteMeter.CHANGE_BYTES + metadataBytes;
    }
}
