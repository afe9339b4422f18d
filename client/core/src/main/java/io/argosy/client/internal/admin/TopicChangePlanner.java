package io.argosy.client.internal.admin;

import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import io.argosy.wire.name.ShellQuoting;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Validates and plans a change to a topic in one or more broker groups. Shared by the admin API and the CLI.
 *
 * @param change the requested change, whose queue count has the meaning of {@link #queueCount}
 * @param topicInfoByBrokerGroup the topic in each broker group that hosts it
 */
public record TopicChangePlanner(AlterTopicRequest change, SortedMap<String, TopicInfo> topicInfoByBrokerGroup) {

    /**
     * Returns whether this topic change may be made while a broker group is down. That broker group then copies the
     * change when it returns.
     *
     * <p>Changes of the queue count or the topic type need all broker groups. Without them, the reachable ones could
     * permanently get too many queues, or a FIFO topic could end up in several broker groups. Unpinning needs them
     * too, because pins are not copied, and so does compaction, which needs one broker group or a partition map. A queue list
     * needs the queues of all hosts.
     */
    public static boolean toleratesDownGroups(AlterTopicRequest change) {
        return change.getQueueCount() == 0
                && change.getPartitionGroupsCount() == 0
                && change.getType() == TopicType.TOPIC_TYPE_UNSPECIFIED
                && !TopicPlacementPolicy.isCompacted(change.getCompaction())
                && !change.getResetQueueList()
                && !change.getOrdered()
                && !change.getPin()
                && !change.getUnpin();
    }

    /**
     * Returns the request that asks a broker group whether it would accept the change. Send it to every host before the change
     * itself. Otherwise one broker group could accept what another rejects, and that other broker group would then copy it.
     * An older broker checks only the reserve, or nothing.
     *
     * @param audited whether the audit log records the request, as a retry of one that was rejected
     */
    public static AlterTopicRequest previewRequest(AlterTopicRequest change, boolean audited) {
        var check = AlterTopicRequest.newBuilder().setName(change.getName()).setCheckReserveOnly(true);
        if (change.hasReserveBytes()) {
            check.setReserveBytes(change.getReserveBytes());
        }
        return check.setPreview(change).setAudited(audited).build();
    }

    /**
     * Returns an error message if a broker group has ignored the requested reserve, as older brokers do.
     *
     * @param result the topic in the broker group's response
     */
    public static Optional<String> errorIfReservedSpaceIgnored(
            long reserveBytes, String brokerGroup, TopicInfo result) {
        return reserveBytes == 0 || result.getReserveBytes() != 0
                ? Optional.empty()
                : Optional.of("broker group " + brokerGroup + " runs an older version that has no reserves. Upgrade its"
                        + " brokers, then set the reserve with 'argosy topic alter --reserve SIZE "
                        + ShellQuoting.quoteLastArgument(result.getName()) + "'");
    }

    /** Returns whether a topic is a priority topic after a change to the given type, which may be unspecified. */
    public static boolean isPriority(TopicType newType, Collection<TopicInfo> places) {
        return newType == TopicType.TOPIC_TYPE_UNSPECIFIED
                ? places.stream().anyMatch(topic -> topic.getType() == TopicType.TOPIC_TYPE_PRIORITY)
                : newType == TopicType.TOPIC_TYPE_PRIORITY;
    }

    /** Returns whether a priority copy exists beside a copy of another type or with another number of levels. */
    public static boolean haveDifferentLevels(Collection<TopicInfo> places) {
        return places.stream()
                        .map(topic -> topic.getType() == TopicType.TOPIC_TYPE_PRIORITY ? topic.getQueueCount() : 0)
                        .distinct()
                        .count()
                > 1;
    }

    /**
     * Returns a topic's queue count as users specify it: the total over all broker groups, or for a priority topic the
     * number of levels, all of which exist in every broker group.
     */
    public static int queueCount(TopicType newType, Collection<TopicInfo> places) {
        return places.stream()
                .filter(TopicInfo::hasPartitionMap)
                .mapToInt(part -> part.getPartitionMap().getGroupIndexesCount())
                .max()
                .orElseGet(() ->
                        queueCount(isPriority(newType, places), places.stream().mapToInt(TopicInfo::getQueueCount)));
    }

    /** Like {@link #queueCount(TopicType, Collection)}, from the queue count of each broker group. */
    public static int queueCount(boolean isPriority, IntStream counts) {
        return isPriority ? counts.max().orElse(0) : counts.sum();
    }

    /** Returns the number of queues that each broker group gets of a new topic. */
    public static List<Integer> initialQueueCounts(TopicType type, int queues, int brokerGroups) {
        return type == TopicType.TOPIC_TYPE_PRIORITY
                ? Collections.nCopies(brokerGroups, queues)
                : TopicPlacementPolicy.divideQueues(queues, brokerGroups);
    }

    /** Returns the reason why the change is invalid, or empty if it is valid. */
    public Optional<String> validationError() {
        // Older brokers do not check this.
        var asked = TopicInfo.newBuilder().setType(change.getType()).setCompaction(change.getCompaction());
        if (topicInfoByBrokerGroup.size() > 1
                && mapOwner().isEmpty()
                && TopicPlacementPolicy.singleHostReason(asked).isPresent()) {
            return TopicPlacementPolicy.singleHostReason(asked);
        }
        int queues = queueCount(change.getType(), topicInfoByBrokerGroup.values());
        if (change.getType() == TopicType.TOPIC_TYPE_PRIORITY
                && change.getQueueCount() == 0
                && queueCounts().stream().anyMatch(count -> count != queues)) {
            return Optional.of(TopicPlacementPolicy.unequalLevelsText(queues));
        }
        return change.getQueueCount() != 0 && change.getQueueCount() < queues
                ? Optional.of("topic " + change.getName() + " has " + queues + " queues, and queues cannot be removed")
                : Optional.empty();
    }

    /** Returns the broker group that owns the topic's partition map, or will own it after the change. Its request goes first. */
    public Optional<String> mapOwner() {
        var copies = topicInfoByBrokerGroup.entrySet();
        var parts =
                TopicParts.of(copies, Map.Entry::getKey, copy -> copy.getValue().getPartitionMap());
        boolean getsMap = change.getPartitionGroupsCount() > 0 || (change.getPin() && copies.size() > 1);
        // With the first name as the owner, a spread topic keeps the order of its queues, and thus of its partition
        // keys.
        return copies.stream()
                .filter(copy -> getsMap || copy.getValue().hasPartitionMap())
                .min(Comparator.comparing(copy -> !copy.getValue().getPinned()))
                .map(copy -> parts.ownerOf(copy.getKey()));
    }

    /**
     * Returns one request for each broker group that hosts the topic, by the group's name.
     *
     * @param brokerGroups must include the hosts
     */
    public SortedMap<String, AlterTopicRequest> requestsByBrokerGroup(List<Group> brokerGroups, long nowMillis) {
        Map<String, Integer> counts = queueCountsAfterChange(brokerGroups);
        SortedMap<String, AlterTopicRequest> requests = new TreeMap<>();
        topicInfoByBrokerGroup.forEach((where, topic) -> requests.put(
                where,
                SettingsRequestBuilder.alterTopicRequest(change, topic, topicInfoByBrokerGroup.values(), nowMillis)
                        .setQueueCount(counts.getOrDefault(where, 0))
                        .build()));
        mapOwner()
                .ifPresent(owner -> requests.replaceAll((where, request) -> where.equals(owner)
                        ? request.toBuilder()
                                .clearQueueCount()
                                .setPartitionCount(change.getQueueCount())
                                .build()
                        : request.toBuilder()
                                .clearQueueCount()
                                .clearPartitionGroups()
                                .clearPin()
                                .setFollowsPin(
                                        change.getPin() && TopicPlacementPolicy.isCompacted(request.getCompaction()))
                                .build()));
        return requests;
    }

    /** Omits the hosts that keep their count. A draining host gets queues only as priority levels, or if no other host can. */
    private Map<String, Integer> queueCountsAfterChange(List<Group> brokerGroups) {
        Map<String, Integer> counts = new TreeMap<>();
        if (change.getQueueCount() == 0) {
            return counts;
        }
        if (isPriority(change.getType(), topicInfoByBrokerGroup.values())) {
            topicInfoByBrokerGroup.keySet().forEach(host -> counts.put(host, change.getQueueCount()));
            return counts;
        }
        List<Group> hosts = brokerGroups.stream()
                .filter(group -> topicInfoByBrokerGroup.containsKey(group.name()))
                .toList();
        List<String> growing = BrokerGroupChooser.names(BrokerGroupChooser.nonDrainingGroups(hosts));
        int total = change.getQueueCount();
        for (var copy : topicInfoByBrokerGroup.entrySet()) {
            if (growing.contains(copy.getKey())) {
                counts.put(copy.getKey(), copy.getValue().getQueueCount());
            } else {
                total -= copy.getValue().getQueueCount();
            }
        }
        Iterator<Integer> grown = TopicPlacementPolicy.queueCountsAfterGrowth(List.copyOf(counts.values()), total)
                .iterator();
        counts.replaceAll((_, _) -> grown.next());
        return counts;
    }

    private List<Integer> queueCounts() {
        return topicInfoByBrokerGroup.values().stream()
                .map(TopicInfo::getQueueCount)
                .toList();
    }
}
