package io.argosy.cli.migrate;

import io.argosy.admin.format.TextFormatting;
import io.argosy.cli.migrate.QueueCopy.Origin;
import io.argosy.cli.migrate.source.QueueRead;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SystemTopics;
import io.argosy.server.remoting.StoredRemotingMessage;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Finds the half messages that RocketMQ has discarded after their last status check. They cannot move, but their local transactions may
 * have committed, and RocketMQ has their only copies.
 */
record DiscardedTransactions(Migration migration) {

    void warnOf(SourceTopics source, Set<String> topics) {
        String holder = SystemTopics.DISCARDED_HALF_MESSAGES.topic();
        for (String broker : source.settingsOf(holder).keySet()) {
            Map<String, Long> counts = countByTopic(broker);
            counts.keySet().retainAll(topics);
            counts.forEach((topic, count) -> migration
                    .notes()
                    .accept("warning: broker " + broker + " has discarded "
                            + TextFormatting.formatCount(count, "transaction") + " of topic " + topic
                            + " after the last status check, and such messages do not move. Read them with"
                            + " 'mqadmin printMsg -t " + holder + "', and send those again that consumers still need"));
        }
    }

    private Map<String, Long> countByTopic(String broker) {
        var origin = new Origin(broker, SystemTopics.DISCARDED_HALF_MESSAGES);
        SourceBroker.Bounds bounds = migration.broker(broker).bounds(origin.queue());
        Map<String, Long> counts = new TreeMap<>();
        long offset = bounds.start();
        while (offset < bounds.end()) {
            QueueRead read = migration.read(origin, offset, SourceMessage.BATCH_COUNT_MAX);
            for (StoredRemotingMessage half : read.messages()) {
                counts.merge(half.properties().getOrDefault("REAL_TOPIC", ""), 1L, Long::sum);
            }
            if (read.messages().isEmpty()) {
                offset = read.gap().map(QueueRead.Gap::nextOffset).orElse(bounds.end());
            } else {
                offset += read.messages().size();
            }
        }
        return counts;
    }
}
