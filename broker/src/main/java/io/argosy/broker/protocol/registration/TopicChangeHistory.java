package io.argosy.broker.protocol.registration;

import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicCatalog.Change;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.Delta;
import io.argosy.proto.v1.GroupFence;
import io.argosy.proto.v1.TopicRoute;
import io.argosy.proto.v2.MessageType;
import io.argosy.wire.route.PartitionMap;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The most recent topic changes, so that a name server that is slightly behind can get a delta instead of the full
 * state.
 */
final class TopicChangeHistory {

    private static final int CHANGES_MAX = 4096;

    private final Deque<Change> changes = new ArrayDeque<>();

    void add(Change change) {
        if (!changes.isEmpty() && change.version() != changes.getLast().version() + 1) {
            changes.clear();
        }
        changes.add(change);
        if (changes.size() > CHANGES_MAX) {
            changes.remove();
        }
    }

    void clear() {
        changes.clear();
    }

    boolean hasNewerThan(long version) {
        return !changes.isEmpty() && changes.getLast().version() > version;
    }

    /** Returns each topic's last change since the version; empty if the history does not reach back that far. */
    Optional<Delta> changesSince(long version, GroupFence fence) {
        if (changes.isEmpty() || changes.getFirst().version() > version + 1) {
            return Optional.empty();
        }
        Map<String, Change> lastByName = new LinkedHashMap<>();
        for (Change change : changes) {
            if (change.version() > version) {
                lastByName.put(topicNameOf(change), change);
            }
        }
        Delta.Builder delta = Delta.newBuilder()
                .setFence(fence)
                .setBaseTopicsVersion(version)
                .setTopicsVersion(Math.max(version, changes.getLast().version()));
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
                .setReadOnly(!topic.permission().mayWrite())
                .setWriteOnly(!topic.permission().mayRead())
                .build();
    }

    private static String topicNameOf(TopicCatalog.Change change) {
        if (change instanceof Change.Created created) {
            return created.topic().name();
        }
        if (change instanceof Change.Altered altered) {
            return altered.topic().name();
        }
        if (change instanceof Change.Deleted deleted) {
            return deleted.name();
        }
        throw new AssertionError(change);
    }
}
