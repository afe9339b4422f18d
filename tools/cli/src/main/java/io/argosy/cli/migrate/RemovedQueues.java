package io.argosy.cli.migrate;

import io.argosy.admin.format.TextFormatting;
import io.argosy.cli.migrate.BrokerMapping.Segment;
import io.argosy.cli.migrate.QueueCopy.Origin;
import io.argosy.cli.migrate.source.QueueRead;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SourceQueue;
import io.argosy.server.remoting.StoredRemotingMessage;
import java.util.Comparator;
import java.util.Optional;

/** Finds the messages that RocketMQ still has in queues beyond a topic's reduced queue count. No copy has such queues. */
record RemovedQueues(Migration migration, CutOverPlanner.Plan plan) {

    /** Fails at a message that a consumer group has not read, unless {@code --skip} saves it. Warns of the other messages. */
    void requireRead() {
        Workers.forEach(plan.copies(), copy -> copy.layout().segments().forEach(segment -> requireRead(copy, segment)));
    }

    /** RocketMQ does not list removed queues, so the search ends at the first unused one above all consumer offsets. */
    private void requireRead(TopicCopy copy, Segment segment) {
        int lastCommittedId = plan.offsets().byGroup().values().stream()
                .flatMap(offsets -> offsets.keySet().stream())
                .filter(origin -> origin.broker().equals(segment.broker())
                        && origin.queue().topic().equals(copy.name()))
                .mapToInt(origin -> origin.queue().id())
                .max()
                .orElse(0);
        for (int queueId = segment.queueCount(); ; queueId++) {
            var origin = new Origin(segment.broker(), new SourceQueue(copy.name(), queueId));
            SourceBroker.Bounds bounds = migration.broker(origin.broker()).bounds(origin.queue());
            if (bounds.end() == 0 && queueId >= lastCommittedId) {
                return;
            }
            if (bounds.start() < bounds.end()) {
                slowestGroupIn(origin).ifPresent(group -> skipUnread(copy, origin, group, bounds));
                migration
                        .notes()
                        .accept("warning: " + origin + " is beyond the topic's queue count, so its "
                                + TextFormatting.formatCount(bounds.end() - bounds.start(), "message")
                                + " will not be copied");
            }
        }
    }

    private Optional<String> slowestGroupIn(Origin origin) {
        return plan.stored().record().groups().stream()
                .filter(group ->
                        plan.offsets().topicsOf(group).contains(origin.queue().topic()))
                .min(Comparator.comparingLong(group -> offsetOf(group, origin)));
    }

    private long offsetOf(String group, Origin origin) {
        return plan.offsets().of(group).getOrDefault(origin, 0L);
    }

    private void skipUnread(TopicCopy copy, Origin origin, String group, SourceBroker.Bounds bounds) {
        String reason = "the queue is beyond the topic's queue count, and consumer group " + group
                + " has not read the message. To move it, restore the count with 'mqadmin updateTopic', "
                + copy.restartAdvice();
        long offset = Math.max(bounds.start(), offsetOf(group, origin));
        while (offset < bounds.end()) {
            QueueRead read = migration.read(origin, offset, SourceMessage.BATCH_COUNT_MAX);
            for (StoredRemotingMessage message : read.messages()) {
                migration.skips().skip(origin, offset++, reason, message.raw());
            }
            if (read.gap().isPresent()) {
                QueueRead.Gap gap = read.gap().get();
                if (gap.kind() != QueueRead.Gap.Kind.DELETED) {
                    migration.skips().skip(origin, gap.offset(), gap.detail(), gap.raw());
                }
                offset = gap.nextOffset();
            } else if (read.messages().isEmpty()) {
                return;
            }
        }
    }
}
