package io.argosy.broker.protocol.registration;

import io.argosy.broker.leader.cluster.RecentTopicChanges;
import io.argosy.broker.leader.sync.QueueListRecorder;
import io.argosy.broker.state.topic.TopicCatalog.Change;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.Delta;
import io.argosy.proto.v1.GroupFence;
import io.argosy.proto.v1.TopicRoute;
import io.argosy.proto.v2.MessageType;
import io.argosy.wire.route.PartitionMap;
import java.util.Map;
import java.util.Optional;

/**
 * The most recent topic changes, so that a name server that is slightly behind can get a delta instead of the full
 * state.
 */
final class TopicChangeHistory {

    private final RecentTopicChanges changes = new RecentTopicChanges();

    void add(Change change) {
        changes.add(change);
    }

    void clear() {
        changes.clear();
    }

    boolean hasNewerThan(long version) {
        return changes.latestVersion() > version;
    }

    /** Returns each topic's last change since the version; empty if the history does not reach back that far. */
    Optional<Delta> changesSince(long version, GroupFence fence) {
        Map<String, Change> lastByName = changes.since(version).orElse(null);
        if (lastByName == null) {
            return Optional.empty();
        }
        Delta.Builder delta = Delta.newBuilder()
                .setFence(fence)
                .setBaseTopicsVersion(version)
                .setTopicsVersion(Math.max(version, changes.latestVersion()));
        lastByName.forEach((name, change) -> {
            if (change instanceof Change.Created created) {
                delta.addChangedTopics(toTopicRoute(created.topic()));
            } else if (change instanceof Change.Altered altered) {
                delta.addChangedTopics(toTopicRoute(altered.topic()));
            } else {
                delta.addDeletedTopics(name);
            }
        });
        return Optional.of(delta.build());
    }

    static TopicRoute toTopicRoute(TopicView topic) {
        var route = TopicRoute.newBuilder();
        if (!topic.isIndependentPart()) {
            topic.partitionMap().map(PartitionMap::toProto).ifPresent(route::setPartitionMap);
            route.setPinned(topic.pinned());
        }
        return route.setName(topic.name())
                .setTopicId(topic.topicId())
                .setQueueCount(topic.queueCount())
                .addAllAcceptMessageTypes(BrokerRoutes.acceptedTypes(topic).stream()
                        .map(MessageType::getNumber)
                        .toList())
                .setOrdered(topic.isOrdered())
                .setQueueList(QueueListRecorder.toProto(topic.queueList()))
                .setCompacted(topic.isCompacted())
                .setReadOnly(!topic.clientPermission().mayWrite())
                .setWriteOnly(!topic.clientPermission().mayRead())
                .build();
    }
}
