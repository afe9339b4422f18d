package io.argosy.client.internal.admin;

import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import io.argosy.wire.name.ShellQuoting;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Validates and plans a change to a topic in one or more broker groups. Shared by the admin API and the CLI.
 *
 * @param change the requested change, whose queue count is the total over all broker groups
 * @param topicInfoByBrokerGroup the topic in each broker group that hosts it
 */
public record TopicChangePlanner(AlterTopicRequest change, SortedMap<String, TopicInfo> topicInfoByBrokerGroup) {

    /** The part of an error message that says why a FIFO topic cannot span broker groups. */
    public static final String FIFO_SINGLE_BROKER_GROUP_REASON =
            "must be hosted on one broker group, because clients cannot keep the order across several";

    /**
     * Returns whether this topic change may be made while a broker group is down. That broker group then copies the
     * change when it returns.
     *
     * <p>Changes of the queue count or the topic type need all broker groups. Without them, the reachable ones could
     * permanently get too many queues, or a FIFO topic could end up in several broker groups.
     */
    public static boolean toleratesDownGroups(AlterTopicRequest change) {
        return change.getQueueCount() == 0 && change.getType() == TopicType.TOPIC_TYPE_UNSPECIFIED;
    }

    /**
     * Returns the request that asks a broker group whether it would accept the reserve in the change; empty if the change
     * sets none. Send it to every host before the change itself. Otherwise one broker group could accept a reserve that
     * another rejects, and that other broker group would then copy it.
     */
    public static Optional<AlterTopicRequest> reservedSpaceCheckRequest(AlterTopicRequest change) {
        return change.getReserveBytes() == 0
                ? Optional.empty()
                : Optional.of(AlterTopicRequest.newBuilder()
                        .setName(change.getName())
                        .setReserveBytes(change.getReserveBytes())
                        .setCheckReserveOnly(true)
                        .build());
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

    /** Returns the reason why the change is invalid, or empty if it is valid. */
    public Optional<String> validationError() {
        if (topicInfoByBrokerGroup.size() > 1
                && change.getType() == TopicType.TOPIC_TYPE_FIFO
                && topicInfoByBrokerGroup.values().stream().anyMatch(topic -> topic.getType() != change.getType())) {
            return Optional.of(
                    "topic " + change.getName() + " is hosted on " + String.join(", ", topicInfoByBrokerGroup.keySet())
                            + ", and one of type fifo " + FIFO_SINGLE_BROKER_GROUP_REASON);
        }
        int queues = queueCounts().stream().mapToInt(Integer::intValue).sum();
        return change.getQueueCount() != 0 && change.getQueueCount() < queues
                ? Optional.of("topic " + change.getName() + " has " + queues + " queues, and queues cannot be removed")
                : Optional.empty();
    }

    /** Returns one request for each broker group that hosts the topic, by the group's name. */
    public SortedMap<String, AlterTopicRequest> requestsByBrokerGroup(long nowMillis) {
        Iterator<Integer> grown = TopicPlacementPolicy.queueCountsAfterGrowth(queueCounts(), change.getQueueCount())
                .iterator();
        SortedMap<String, AlterTopicRequest> requests = new TreeMap<>();
        topicInfoByBrokerGroup.forEach((where, topic) -> requests.put(
                where,
                SettingsRequestBuilder.alterTopicRequest(change, topic, topicInfoByBrokerGroup.values(), nowMillis)
                        .setQueueCount(change.getQueueCount() == 0 ? 0 : grown.next())
                        .build()));
        return requests;
    }

    private List<Integer> queueCounts() {
        return topicInfoByBrokerGroup.values().stream()
                .map(TopicInfo::getQueueCount)
                .toList();
    }
}
