package io.argosy.client;

import io.argosy.client.TopicOptions.Permission;
import io.argosy.client.TopicOptions.WhenFull;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The state and settings of a topic, combined over all broker groups that host it.
 *
 * @param brokerGroups the names of the broker groups that host the topic
 * @param queues the total number of queues
 * @param messages the number of messages that can currently be read
 * @param reserveBytes the topic's reserve in each broker group; 0 if it has none
 */
public record TopicDescription(
        String name,
        List<String> brokerGroups,
        int queues,
        long messages,
        Duration retention,
        TopicOptions.Type type,
        Permission permission,
        WhenFull whenFull,
        long reserveBytes) {

    /** Creates the description of a topic without a reserve. */
    public TopicDescription(
            String name,
            List<String> brokerGroups,
            int queues,
            long messages,
            Duration retention,
            TopicOptions.Type type,
            Permission permission,
            WhenFull whenFull) {
        this(name, brokerGroups, queues, messages, retention, type, permission, whenFull, 0);
    }

    public TopicDescription {
        brokerGroups = List.copyOf(brokerGroups);
    }

    static TopicDescription of(String brokerGroup, TopicInfo topic, long messages) {
        return new TopicDescription(
                topic.getName(),
                List.of(brokerGroup),
                topic.getQueueCount(),
                messages,
                Duration.ofMillis(topic.getRetentionMillis()),
                topic.getType() == TopicType.TOPIC_TYPE_FIFO ? TopicOptions.Type.FIFO : TopicOptions.Type.NORMAL,
                switch (topic.getPermission()) {
                    case TOPIC_PERMISSION_READ -> Permission.READ;
                    case TOPIC_PERMISSION_WRITE -> Permission.WRITE;
                    case TOPIC_PERMISSION_NONE -> Permission.NONE;
                    case TOPIC_PERMISSION_READ_WRITE, TOPIC_PERMISSION_UNSPECIFIED, UNRECOGNIZED ->
                        Permission.READ_WRITE;
                },
                topic.getWhenFull() == io.argosy.proto.v1.WhenFull.WHEN_FULL_REFUSE
                        ? WhenFull.REFUSE
                        : WhenFull.DELETE_OLDEST,
                topic.getReserveBytes());
    }

    /**
     * Combines this description with another broker group's description of the same topic. Queue and message counts are
     * added, and the settings are taken from this description.
     */
    TopicDescription merge(TopicDescription other) {
        return new TopicDescription(
                name,
                Stream.concat(brokerGroups.stream(), other.brokerGroups.stream())
                        .sorted()
                        .toList(),
                queues + other.queues,
                messages + other.messages,
                retention,
                type,
                permission,
                whenFull,
                reserveBytes);
    }
}
