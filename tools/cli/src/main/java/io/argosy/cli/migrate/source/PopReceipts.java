package io.argosy.cli.migrate.source;

import io.argosy.server.remoting.RemotingJson;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.StoredRemotingMessage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Matches the messages that POP consumers received with their acknowledgements. The consumer offset passes a message
 * when it is received, so only these records show that it is still unacknowledged.
 */
final class PopReceipts {

    /** @param dueMillis when the message becomes visible again */
    record Receipt(String group, long offset, long dueMillis) {}

    private record Message(String group, SourceQueue queue, long offset) {}

    /** Changing the invisible duration acknowledges one delivery, and records another with a new time. */
    private record Delivery(Message message, long popMillis, long startOffset) {}

    private final Set<String> groups;
    private final Map<Delivery, Long> dueMillis = new HashMap<>();
    private final Set<Delivery> acknowledged = new HashSet<>();

    PopReceipts(Set<String> groups) {
        this.groups = groups;
    }

    /** Adds a record of the revive topic, or one that waits for it in the timer queue. A repeated one has no effect. */
    void add(StoredRemotingMessage record) {
        RemotingJson json = RemotingJson.parse(record.body().toStringUtf8());
        String group = json.text("c").orElse("");
        if (!groups.contains(group)) {
            return;
        }
        SourceQueue queue = new SourceQueue(json.text("t").orElse(""), (int) json.getLong("q"));
        long start = json.getLong("so");
        long popMillis = json.getLong("pt");
        switch (record.properties().getOrDefault(RemotingProperties.TAGS, "")) {
            case "ck" -> {
                List<String> distances = SourceResponses.texts(json, "d");
                for (int i = 0; i < json.getLong("n"); i++) {
                    long offset = start + (i < distances.size() ? Long.parseLong(distances.get(i)) : i);
                    Delivery delivery = new Delivery(new Message(group, queue, offset), popMillis, start);
                    if ((json.getLong("bm") & (1L << i)) == 0) {
                        dueMillis.merge(delivery, popMillis + json.getLong("it"), Math::max);
                    }
                }
            }
            case "ack" ->
                acknowledged.add(new Delivery(new Message(group, queue, json.getLong("ao")), popMillis, start));
            case "bAck" ->
                SourceResponses.texts(json, "aol")
                        .forEach(offset -> acknowledged.add(
                                new Delivery(new Message(group, queue, Long.parseLong(offset)), popMillis, start)));
            default -> {
                // RocketMQ ignores other records too.
            }
        }
    }

    /** Returns one receipt for each unacknowledged message of a consumer group, by queue and in offset order. */
    Map<SourceQueue, List<Receipt>> unacknowledged() {
        Map<Message, Long> latest = new HashMap<>();
        dueMillis.forEach((delivery, due) -> {
            if (!acknowledged.contains(delivery)) {
                latest.merge(delivery.message(), due, Math::max);
            }
        });
        Map<SourceQueue, List<Receipt>> receipts = new TreeMap<>();
        latest.forEach((message, due) -> receipts.computeIfAbsent(message.queue(), queue -> new ArrayList<>())
                .add(new Receipt(message.group(), message.offset(), due)));
        receipts.values().forEach(list -> list.sort(Comparator.comparingLong(Receipt::offset)));
        return receipts;
    }
}
