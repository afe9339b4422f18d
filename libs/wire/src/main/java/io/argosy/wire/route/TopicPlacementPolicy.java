package io.argosy.wire.route;

import io.argosy.proto.v1.CleanupPolicy;
import io.argosy.proto.v1.CompactionSettings;
import io.argosy.proto.v1.TopicInfoOrBuilder;
import io.argosy.proto.v1.TopicRoute;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v2.MessageType;
import io.argosy.wire.name.ShellQuoting;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Chooses which broker groups host a new topic, and how many queues each of them gets. The choice is based on a hash of
 * the topic name and the broker group name. Tools, name servers and brokers must reach the same result independently,
 * so the hash function must never change.
 */
public final class TopicPlacementPolicy {

    public static final String SAME_LEVELS_REASON =
            "a priority topic must have the same number of queues (levels) in every broker group";

    private TopicPlacementPolicy() {}

    public static boolean isCompacted(CompactionSettings settings) {
        return settings.getCleanupPolicy() == CleanupPolicy.CLEANUP_POLICY_COMPACT
                || settings.getCleanupPolicy() == CleanupPolicy.CLEANUP_POLICY_COMPACT_DELETE;
    }

    /** Returns why the topic cannot get an independent copy in another broker group, or empty if it can. */
    public static Optional<String> singleHostReason(TopicInfoOrBuilder topic) {
        return singleHostReason(
                topic.getName(),
                topic.getType() == TopicType.TOPIC_TYPE_FIFO,
                isCompacted(topic.getCompaction()) && !topic.hasPartitionMap(),
                topic.getPinned());
    }

    public static Optional<String> singleHostReason(
            String topic, boolean fifo, boolean compactedWithoutMap, boolean pinned) {
        if (fifo || compactedWithoutMap) {
            return Optional.of("a topic that is " + (fifo ? "of type fifo" : "compacted")
                    + " must be hosted on one broker group, because all messages of a key must reach the same queue"
                    + (fifo ? "" : ". To use several, pin the topic (--pin)"));
        }
        return pinned ? Optional.of(pinnedTopicText(topic)) : Optional.empty();
    }

    /** Returns whether the topic must not be created in another broker group, even while its own is down. */
    public static boolean isImmovable(TopicRoute topic) {
        return topic.getPinned()
                || topic.getCompacted()
                || topic.getAcceptMessageTypesList().contains(MessageType.FIFO_VALUE);
    }

    /** Explains why a pinned topic can neither move nor get an independent copy, and how to change that. */
    public static String pinnedTopicText(String topic) {
        return "topic " + topic
                + " is pinned, so its partitions keep their broker groups, and only 'argosy topic spread TOPIC' adds"
                + " others. If Kafka clients no longer need it, stop them and run: argosy topic alter --unpin "
                + ShellQuoting.quoteLastArgument(topic);
    }

    /** Explains how to make a priority topic of copies that have up to this many queues. */
    public static String unequalLevelsText(int queueCount) {
        return SAME_LEVELS_REASON + ": also set the number of queues to " + queueCount + " or more";
    }

    public static String importingText(String name, String change) {
        return "topic " + name + " is being copied from RocketMQ, so it cannot get " + change
                + " before 'argosy migrate rocketmq cut-over'";
    }

    /**
     * Returns the broker groups in order of preference for the topic (rendezvous hashing). Each group comes first for
     * an equal share of topic names, and removing a group does not reorder the others.
     *
     * @param topic the full topic name, including its namespace
     */
    public static <G> List<G> rankGroups(String topic, Collection<G> groups, Function<G, String> name) {
        return groups.stream()
                .sorted(Comparator.<G>comparingLong(group -> hash(topic, name.apply(group)))
                        .thenComparing(name))
                .toList();
    }

    /**
     * Divides a topic's queues evenly among the broker groups, and returns the queue count of each group. If the
     * division leaves a remainder, the first groups get one extra queue each.
     */
    public static List<Integer> divideQueues(int queues, int groups) {
        return IntStream.range(0, groups)
                .mapToObj(group -> queues / groups + (group < queues % groups ? 1 : 0))
                .toList();
    }

    /**
     * Returns the queue count of each broker group after the topic grows to the given total. Each new queue goes to the
     * group with the fewest, and no group loses a queue.
     */
    public static List<Integer> queueCountsAfterGrowth(List<Integer> shares, int queues) {
        List<Integer> grown = new ArrayList<>(shares);
        for (int sum = shares.stream().mapToInt(Integer::intValue).sum(); sum < queues; sum++) {
            int fewest = Collections.min(grown);
            grown.set(grown.indexOf(fewest), fewest + 1);
        }
        return List.copyOf(grown);
    }

    /**
     * Hashes a topic name together with a broker group name. FNV-1a is followed by the SplitMix64 finalizer to mix the
     * bits well, because broker group names often differ in only one bit.
     */
    private static long hash(String topic, String group) {
        String both = topic + '\0' + group;
        long hash = 0xcbf29ce484222325L;
        for (int i = 0; i < both.length(); i++) {
            hash = (hash ^ both.charAt(i)) * 0x100000001b3L;
        }
        hash = (hash ^ (hash >>> 30)) * 0xbf58476d1ce4e5b9L;
        hash = (hash ^ (hash >>> 27)) * 0x94d049bb133111ebL;
        return hash ^ (hash >>> 31);
    }
}
