package io.argosy.server.remoting;

import io.argosy.wire.route.RouteSource;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.util.List;

/**
 * Routes replies in RocketMQ's request-reply pattern. A reply must reach the broker group that received the request,
 * because the requesting client is connected only there.
 *
 * <p>The responder reads a cluster name from the request message, and sends its reply to the topic {@code <cluster
 * name>_REPLY_TOPIC}. With several broker groups, that cluster name is {@code argosy-<broker group>}. The reply topic's
 * route then lists only that broker group.
 */
public final class ReplyTopicRouting {

    public static final String GROUP_PREFIX = RemotingRouteHandler.CLUSTER_NAME + '-';
    private static final String SUFFIX = "_REPLY_TOPIC";

    private ReplyTopicRouting() {}

    /** Returns the broker groups to which replies on the topic must be sent. Empty unless it is a reply topic. */
    public static List<BrokerGroup> groupsOf(String topic, RouteSource routes) {
        if (!topic.endsWith(SUFFIX)) {
            return List.of();
        }
        // Skip any "namespace%" prefix, which a client with a namespace also adds to the reply topic's name.
        String cluster = topic.substring(topic.lastIndexOf('%') + 1, topic.length() - SUFFIX.length());
        return cluster.equals(RemotingRouteHandler.CLUSTER_NAME)
                ? routes.availableGroups()
                : routes.allBrokerGroups().stream()
                        .filter(group -> cluster.equals(GROUP_PREFIX + group.name()))
                        .toList();
    }
}
