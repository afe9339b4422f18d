package io.argosy.server.remoting;

import io.argosy.wire.route.RouteSource;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.util.List;

/**
 * Routes a reply to the broker group that received the request, because the requesting client is connected only there.
 *
 * <p>A client sends a reply to the topic {@code CLUSTER_REPLY_TOPIC}, where {@code CLUSTER} is a property of the
 * request. In a cluster with several broker groups, that property is {@code argosy-GROUP}, and the route of the reply
 * topic contains only this broker group.
 */
public final class ReplyTopicRouting {

    public static final String GROUP_PREFIX = RemotingRouteHandler.CLUSTER + '-';
    private static final String SUFFIX = "_REPLY_TOPIC";

    private ReplyTopicRouting() {}

    /** Returns the broker groups in the route of a reply topic, or an empty list for any other topic. */
    public static List<BrokerGroup> groupsOf(String topic, RouteSource routes) {
        if (!topic.endsWith(SUFFIX)) {
            return List.of();
        }
        // A client with a namespace puts it in front of the reply topic, too.
        String cluster = topic.substring(topic.lastIndexOf('%') + 1, topic.length() - SUFFIX.length());
        return cluster.equals(RemotingRouteHandler.CLUSTER)
                ? routes.availableGroups()
                : routes.groups().stream()
                        .filter(group -> cluster.equals(GROUP_PREFIX + group.name()))
                        .toList();
    }
}
