package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.ClusterMetadataApi.Description;
import io.argosy.broker.api.ClusterMetadataApi.Topic;
import io.argosy.broker.api.ClusterMetadataApi.TopicQuery;
import io.argosy.broker.leader.core.PerUserLruCache;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Adds the names to a commit that identifies its topics by their IDs. It remembers the topics of other broker groups, so that only
 * the first commit waits for a survey. A remembered name can be outdated, because the topic's host checks the ID. Thread-safe.
 */
final class TopicIdResolver {

    /** The name of a topic whose ID is unknown. */
    static final String UNKNOWN = "";

    private static final int NAMES_MAX = 20_000;

    private final ClusterMetadataApi metadata;
    private final PerUserLruCache<String> remoteNames = new PerUserLruCache<>(NAMES_MAX);

    TopicIdResolver(ClusterMetadataApi metadata) {
        this.metadata = metadata;
    }

    /** Returns a handler that passes requests with names to the given one, on a worker thread if the request has waited. */
    <R> KafkaHandler<OffsetCommit.Request, R> before(KafkaHandler<OffsetCommit.Request, R> next) {
        return (request, call) -> {
            if (call.version() < OffsetCommit.TOPIC_ID_VERSION) {
                next.handle(request, call);
                return;
            }
            OffsetCommit.Request named = withNames(request, call);
            List<UUID> unknown = named.topics().stream()
                    .filter(topic -> topic.name().equals(UNKNOWN))
                    .map(OffsetCommit.RequestTopic::topicId)
                    .toList();
            if (unknown.isEmpty()) {
                next.handle(named, call);
                return;
            }
            var query = new TopicQuery(/* all= */ false, List.of(), unknown, /* autoCreate= */ false);
            CompletableFuture<Description> found = metadata.describeTopics(call.context(), query, call::execute);
            call.executeWhenDone(found, () -> {
                found.join().topics().forEach(topic -> remember(topic, call));
                next.handle(withNames(request, call), call);
            });
        };
    }

    /** Makes the next request look up an ID that the host has rejected. The topic may have been restored under another name. */
    void forget(UUID topicId, KafkaCall<?> call) {
        remoteNames.remove(keyOf(topicId, call));
    }

    private void remember(Topic topic, KafkaCall<?> call) {
        topic.name().ifPresent(name -> remoteNames.put(keyOf(topic.uuid().orElseThrow(), call), name));
    }

    private OffsetCommit.Request withNames(OffsetCommit.Request request, KafkaCall<?> call) {
        return request.withTopics(request.topics().stream()
                .map(topic -> new OffsetCommit.RequestTopic(
                        nameOf(topic.topicId(), call).orElse(UNKNOWN), topic.topicId(), topic.partitions()))
                .toList());
    }

    /** IDs can be guessed, so a topic that the caller cannot see looks like a missing one. */
    private Optional<String> nameOf(UUID topicId, KafkaCall<?> call) {
        return metadata.topicName(topicId)
                .or(() -> remoteNames.get(keyOf(topicId, call)))
                .filter(call::maySee);
    }

    private static PerUserLruCache.Key keyOf(UUID topicId, KafkaCall<?> call) {
        return new PerUserLruCache.Key(call.context().identity().user(), topicId);
    }
}
