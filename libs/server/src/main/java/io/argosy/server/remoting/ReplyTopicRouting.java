package io.argosy.server.remoting;

import io.argosy.wire.route.RouteSource;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.util.List;

/**
 * Routes the reply in RocketMQ's request-reply pattern to the broker group that received the request message, because
 * the requesting client is connected only to that group.
 *
 * <p>A client sends a reply to the topic {@code CLUSTER_REPLY_TOPIC}, where {@code CLUSTER} is the value of a property
 * of the request message. In a cluster with several broker groups, that value is {@code argosy-GROUP}, and the route of
 * the reply topic contains only the named broker group.
 */
public final class ReplyTopicRouting {

    public static final String GROUP_PREFIX = RemotingRouteHandler.CLUSTER + '-';
    private static final String SUFFIX = "_REPLY_TOPIC";

    private ReplyTopicRouting() {}

    /**
     * Returns the broker groups to which replies on the given reply topic must be sent. Returns an empty list if the
     * topic is not a reply topic.
     */
    public static List<BrokerGroup> groupsOf(String topic, RouteSource routes) {
        if (!topic.endsWith(SUFFIX)) {
            return List.of();
        }
        // Skip any "namespace%" prefix, which a client with a namespace also adds to the reply topic's name.
        String cluster = topic.substring(topic.lastIndexOf('%') + 1, topic.length() - SUFFIX.length());
        return cluster.equals(RemotingRouteHandler.CLUSTER)
                ? routes.availableGroups()
                : routes.groups().stream()
                        .filter(group -> cluster.equals(GROUP_PREFIX + group.name()))
                        .toList();
    }
}
