package io.argosy.cli.migrate;

import io.argosy.admin.CommandFailure;
import io.argosy.cli.migrate.QueueCopy.Origin;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.proto.v1.TopicType;
import io.argosy.server.remoting.StoredRemotingMessage;
import io.argosy.wire.name.ShellQuoting;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The conditions under which a cut-over may open its topics. Each method fails unless its condition holds. */
record CutOverProof(Migration migration, CutOverRecord record) {

    /** The bits of a system flag that mark the message of a transaction. */
    private static final int TRANSACTION_FLAGS = 0xC;

    void requireNoConsumers() {
        requireNoConsumersInRocketMq();
        requireNoConsumersInArgosy();
    }

    /** A consumer that still runs would process messages after its offsets are copied. */
    private void requireNoConsumersInRocketMq() {
        for (SourceBroker broker : migration.source().brokers().values()) {
            Workers.forEach(record.groups(), group -> {
                List<SourceBroker.Consumer> consumers = broker.consumers(group);
                CommandFailure.rejectIfPresent(
                        !consumers.isEmpty(),
                        "consumer group " + group + " is still connected to broker " + broker.name() + ", from "
                                + consumers.stream()
                                        .map(SourceBroker.Consumer::address)
                                        .collect(Collectors.joining(", "))
                                + "; stop the consumers of " + String.join(", ", record.groups()) + " first");
            });
        }
    }

    /** A consumer can keep the position that it has chosen in the empty topic, and overwrite the copied offsets with it. */
    private void requireNoConsumersInArgosy() {
        Workers.forEach(record.groups(), group -> {
            Set<String> addresses = migration.target().consumerAddresses(group);
            CommandFailure.rejectIfPresent(
                    !addresses.isEmpty(),
                    "consumer group " + group + " is already connected to Argosy, from " + String.join(", ", addresses)
                            + ", and could overwrite the copied offsets; stop its consumers until the topics are open."
                            + " A killed consumer counts as connected for up to 2 minutes");
        });
    }

    /** Producers must find the same queues as in RocketMQ, and no others. */
    void requireCopiesUnchanged(List<TopicCopy> copies) {
        Map<String, List<TargetTopic>> partsByTopic =
                migration.target().describe(record.topics()).stream().collect(Collectors.groupingBy(TargetTopic::name));
        for (TopicCopy copy : copies) {
            Map<String, Integer> expected = new TreeMap<>();
            copy.layout().parts().forEach(part -> expected.put(part.brokerGroup(), part.queueCount()));
            Map<String, Integer> found = new TreeMap<>();
            List<TargetTopic> parts = partsByTopic.getOrDefault(copy.name(), List.of());
            parts.forEach(part -> found.put(part.brokerGroup(), part.info().getQueueCount()));
            String remedy = "; " + copy.restartAdvice();
            CommandFailure.rejectIfPresent(
                    copy.layout().abandoned()
                            || !parts.stream().allMatch(part -> part.info().getImporting()),
                    "topic " + copy.name() + " is not being imported in all its broker groups" + remedy);
            CommandFailure.rejectIfPresent(
                    !found.equals(expected),
                    "topic " + copy.name() + " has the queues " + found + " in Argosy instead of " + expected + remedy);
        }
    }

    /** A copy can exceed its share of the storage, whose limit would delete unread messages after the opening. */
    void requireRoom(List<TopicCopy> copies) {
        Workers.forEach(
                copies.stream().flatMap(copy -> copy.parts().stream()).toList(), migration.target()::requireRoom);
    }

    /** Argosy chooses the queue of a message group by its own hash, so a new message could overtake an unread one. */
    void requireFifoQueueDrained(QueueCopy queue, SourceOffsets offsets, long end) {
        if (queue.part().info().getType() != TopicType.TOPIC_TYPE_FIFO) {
            return;
        }
        for (String group : record.groups()) {
            CommandFailure.rejectIfPresent(
                    offsets.topicsOf(group).contains(queue.part().name()) && offsets.offsetIn(queue, group) < end,
                    "consumer group " + group + " has unread messages in " + queue.origin()
                            + ". A FIFO topic keeps its order only"
                            + " if it is drained: stop its producers, let the consumers finish, and then stop them");
        }
    }

    /** Each copy must have been compared up to its recorded end, and must start no later than its source. */
    void requireCopiesComplete(MigrationState state, SourceOffsets offsets) {
        for (String topic : record.topics()) {
            CommandFailure.rejectIfPresent(
                    state.cutOversOf(topic).size() > 1, "topic " + topic + " also belongs to another cut-over");
        }
        List<TopicCopy> copies = state.copiesOf(record.topics());
        requireCopiesUnchanged(copies);
        Map<Origin, Long> ends = record.endOffsets();
        Workers.forEach(TopicCopy.queuesOf(copies), queue -> {
            long end = Objects.requireNonNull(ends.get(queue.origin()));
            long sourceStart = migration.boundsOf(queue).start();
            if (queue.endOffset() != end || queue.verifiedOffset() != end || queue.startOffset() > sourceStart) {
                throw CommandFailure.failed(
                        queue.origin() + " has the offsets " + sourceStart + " to " + end + ", but its copy has "
                                + queue.startOffset() + " to " + queue.endOffset() + ", verified up to "
                                + queue.verifiedOffset()
                                + "; 'argosy migrate rocketmq abandon "
                                + ShellQuoting.quoteLastArgument(queue.part().name())
                                + "' lets you copy the topic again");
            }
            new QueueCopier(migration, queue).compareLastVerified();
            requireFifoQueueDrained(queue, offsets, end);
        });
    }

    /** Returns whether a send or a commit was stored beyond a recorded end. Delayed messages may be, and are imported later. */
    boolean hasLateSend() {
        return Workers.map(record.endOffsets().entrySet(), end -> hasLateSend(end.getKey(), end.getValue()))
                .contains(true);
    }

    private boolean hasLateSend(Origin origin, long recordedEnd) {
        long end = migration.broker(origin.broker()).bounds(origin.queue()).end();
        long offset = recordedEnd;
        while (offset < end) {
            List<StoredRemotingMessage> arrivals = migration
                    .read(origin, offset, SourceMessage.BATCH_COUNT_MAX)
                    .messages();
            if (arrivals.isEmpty() || !arrivals.stream().allMatch(CutOverProof::wasDelayed)) {
                return true;
            }
            offset += arrivals.size();
        }
        return false;
    }

    private static boolean wasDelayed(StoredRemotingMessage message) {
        return (message.systemFlag() & TRANSACTION_FLAGS) == 0
                && message.properties().containsKey("REAL_TOPIC");
    }
}
