package io.argosy.admin.query;

import com.google.protobuf.ByteString;
import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.FindMessagesRequest;
import io.argosy.proto.v1.FindMessagesResponse;
import io.argosy.proto.v1.FoundMessage;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.KafkaAttributes;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Finds the queues of a compacted topic in which a key has a value. Another partitioner or queue count can have put it
 * into any queue.
 *
 * @param gaps receives each reason why the result may lack a queue
 */
public record KeyQueueFinder(AdminClient admin, Group group, ByteString key, Consumer<String> gaps) {

    /** @param topic the name within the client's namespace, which is a prefix only if that namespace is isolated */
    public List<Integer> find(String topic) {
        return CommandFailure.emptyIfNotFound(
                        () -> search(Namespaces.join(admin.config().namespace(), topic)))
                .orElseGet(() -> search(topic));
    }

    private List<Integer> search(String topic) {
        var request = FindMessagesRequest.newBuilder()
                .setTopic(topic)
                .setNewestFirst(true)
                // Only a search with both ends covers the files that a newly compacted topic still has in the store.
                .setFromMillis(1)
                .setToMillis(Long.MAX_VALUE - 1)
                .setKey(KafkaAttributes.label(key))
                .setBinaryKey(key);
        long endNanos = System.nanoTime() + admin.timeout().toNanos();
        Map<Integer, Boolean> hasValue = new TreeMap<>();
        FindMessagesResponse page;
        do {
            page = MessageFinder.fetchPage(admin, group, request.build());
            for (FoundMessage found : page.getMessagesList()) {
                var content = DisplayMessage.of(found, group.name()).content();
                if (found.hasOffset()
                        && content.compactionKey().filter(key::equals).isPresent()) {
                    hasValue.putIfAbsent(found.getQueueId(), !content.isTombstone());
                }
            }
            request.setNext(page.getNext());
        } while (!page.getNext().isEmpty() && System.nanoTime() - endNanos < 0);
        if (!page.getNext().isEmpty()) {
            gaps.accept("the search did not finish within --timeout");
        }
        if (page.getBlockingTransactionsCount() > 0) {
            gaps.accept("the records of open Kafka transactions cannot be searched");
        }
        hasValue.values().removeIf(present -> !present);
        return List.copyOf(hasValue.keySet());
    }
}
