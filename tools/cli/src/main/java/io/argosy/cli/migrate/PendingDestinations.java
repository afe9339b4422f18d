package io.argosy.cli.migrate;

import io.argosy.cli.migrate.source.PendingItem;
import io.argosy.cli.migrate.source.SystemTopics;
import io.argosy.proto.v1.ImportMessagesRequest;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.name.ResourceNames;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Says where the pending messages of one RocketMQ broker belong in Argosy. */
final class PendingDestinations {

    record Destination(String brokerGroup, String topic, int queueId) {
        boolean isDeadLetterQueue() {
            return ResourceNames.isDlqTopic(topic);
        }
    }

    private final CutOverRecord record;
    private final Map<String, List<QueueCopy>> queuesByTopic;
    private final Map<String, List<QueueCopy>> ownQueues;
    private final String brokerGroup;

    /** @param queues those of all brokers */
    PendingDestinations(CutOverRecord record, List<QueueCopy> queues, String broker) {
        List<QueueCopy> own = queues.stream()
                .filter(queue -> queue.origin().broker().equals(broker))
                .toList();
        this.record = record;
        this.queuesByTopic = byTopic(queues);
        this.ownQueues = byTopic(own);
        this.brokerGroup = (own.isEmpty() ? queues : own).getFirst().part().brokerGroup();
    }

    private static Map<String, List<QueueCopy>> byTopic(List<QueueCopy> queues) {
        return queues.stream()
                .collect(Collectors.groupingBy(queue -> queue.part().name()));
    }

    /** Returns a request without a condition for the messages, which are those of the first items. */
    ImportMessagesRequest.Builder requestFor(List<PendingItem> items, List<SourceMessage> messages) {
        var request = ImportMessagesRequest.newBuilder();
        for (int i = 0; i < messages.size(); i++) {
            request.addMessagesBuilder()
                    .setRecord(messages.get(i).raw())
                    .setDueMillis(items.get(i).dueMillis())
                    .setOriginTopic(originOf(items.get(i)))
                    .setUnacknowledged(items.get(i).isUnacknowledged());
        }
        return request;
    }

    /**
     * Returns the topic to which a message was sent, or an empty string if that is none of the cut-over's. RocketMQ takes the origin
     * of a dead letter from a property that clients set: an orderly consumer omits its namespace, and a forwarded message keeps its
     * former topic.
     */
    String originOf(PendingItem item) {
        if (item.kind() != PendingItem.Kind.DEAD_LETTER) {
            return item.topic();
        }
        return Stream.of(Namespaces.join(Namespaces.prefixOf(item.group()), item.topic()), item.topic())
                .filter(record.topics()::contains)
                .findFirst()
                .orElse("");
    }

    boolean isDeleted(String topic) {
        return !queuesByTopic.containsKey(topic) && record.topics().contains(topic);
    }

    /** Returns the copies of this broker's queues, or else all of the topic. Empty for a topic outside the cut-over. */
    private List<QueueCopy> queuesOf(String topic) {
        return ownQueues.getOrDefault(topic, queuesByTopic.getOrDefault(topic, List.of()));
    }

    /** Argosy's gRPC consumers have no retry topic, so what POP consumers had left becomes dead letters of their group. */
    Destination destinationOf(PendingItem item) {
        return switch (item.kind()) {
            case DELAYED, TIMER -> {
                List<QueueCopy> candidates = queuesOf(item.topic());
                QueueCopy queue = candidates.get(Math.floorMod(item.queueId(), candidates.size()));
                yield new Destination(queue.part().brokerGroup(), item.topic(), queue.queueId());
            }
            case RETRY -> new Destination(brokerGroup, SystemTopics.retryTopic(item.group()), 0);
            case POP_UNACKNOWLEDGED, POP_RETRY, DEAD_LETTER -> {
                // A redrive finds only the topics of the dead letter's own broker group.
                List<QueueCopy> origins = queuesOf(originOf(item));
                yield new Destination(
                        origins.isEmpty() ? brokerGroup : origins.get(0).part().brokerGroup(),
                        SystemTopics.deadLetterTopic(item.group()),
                        0);
            }
        };
    }
}
