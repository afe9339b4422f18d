package io.argosy.server.remoting;

import com.google.protobuf.UnknownFieldSet.Field;
import io.argosy.proto.v1.ClassicProperty;
import io.argosy.proto.v2.Message;
import io.argosy.wire.route.RouteSource;
import io.argosy.wire.route.RouteSource.Group;
import java.util.List;
import java.util.Map;

/**
 * Routes a reply to the broker group that received the request, because the requesting client is connected only there.
 *
 * <p>A client sends a reply to the topic {@code CLUSTER_REPLY_TOPIC}, where {@code CLUSTER} is a property of the
 * request. In a cluster with several broker groups, that property is {@code argosy-GROUP}, and the route of the reply
 * topic contains only this broker group.
 */
final class ReplyTopics {

    private static final String GROUP_PREFIX = Routes.CLUSTER + '-';
    private static final String SUFFIX = "_REPLY_TOPIC";

    private ReplyTopics() {}

    /** Returns the broker groups in the route of a reply topic, or an empty list for any other topic. */
    static List<Group> groupsOf(String topic, RouteSource routes) {
        if (!topic.endsWith(SUFFIX)) {
            return List.of();
        }
        // A client with a namespace puts it in front of the reply topic, too.
        String cluster = topic.substring(topic.lastIndexOf('%') + 1, topic.length() - SUFFIX.length());
        return cluster.equals(Routes.CLUSTER)
                ? routes.answeringGroups()
                : routes.groups().stream()
                        .filter(group -> cluster.equals(GROUP_PREFIX + group.name()))
                        .toList();
    }

    /**
     * Adds the broker group to a message that expects a reply. A forwarded request keeps its broker group.
     *
     * @param properties as the producer sent them
     */
    static Message withBrokerGroup(Message message, Map<String, String> properties, RouteSource routes) {
        if (!properties.containsKey(Properties.REPLY_TO) || routes.otherGroups().isEmpty()) {
            return message;
        }
        String sent = properties.getOrDefault(Properties.CLUSTER, "");
        String cluster = sent.startsWith(GROUP_PREFIX)
                ? sent
                : GROUP_PREFIX + routes.ownGroups().get(0).name();
        return message.toBuilder()
                .setUnknownFields(StoredForm.own(Field.newBuilder()
                        .addLengthDelimited(StoredForm.partOf(message).toBuilder()
                                .addProperties(ClassicProperty.newBuilder()
                                        .setName(Properties.CLUSTER)
                                        .setValue(cluster))
                                .build()
                                .toByteString())))
                .build();
    }
}
