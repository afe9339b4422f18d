package io.argosy.cli.migrate;

import io.argosy.admin.CommandFailure;
import io.argosy.cli.migrate.QueueCopy.Origin;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SourceQueue;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicPermission;
import io.argosy.proto.v1.TopicType;
import io.argosy.server.remoting.StoredRemotingMessage;
import io.argosy.wire.name.ShellQuoting;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The conditions under which a cut-over may open its topics. Each {@code require} method fails unless its condition holds.
 *
 * @param storeTimes of the first unread messages, by queue and offset, so that they are not read again while the topics are sealed
 */
record CutOverProof(Migration migration, CutOverRecord record, Map<Map.Entry<Origin, Long>, Long> storeTimes) {

    /** The bits of a system flag that mark the message of a transaction. */
    private static final int TRANSACTION_FLAGS = 0xC;

    /** The time that consumers get for the messages that they have not read yet. */
    private static final Duration READING_TIME = Duration.ofDays(1);

    CutOverProof(Migration migration, CutOverRecord record) {
        this(migration, record, new ConcurrentHashMap<>());
    }

    CutOverProof withRecord(CutOverRecord later) {
        return new CutOverProof(migration, later, storeTimes);
    }

    void requireNoConsumers(SourceOffsets offsets) {
        requireNoConsumersInRocketMq();
        Workers.forEach(migration.source().brokers().values(), broker -> requireNoWaitingPop(broker, offsets));
        requireNoConsumersInArgosy();
    }

    /** A proxy does not register its gRPC consumers with the brokers. They have offsets from their first request on. */
    private void requireNoWaitingPop(SourceBroker broker, SourceOffsets offsets) {
        // RocketMQ would create an unknown consumer group for the request.
        Set<String> known = broker.consumerGroups().keySet();
        Workers.forEach(record.groups().stream().filter(known::contains).toList(), group -> {
            List<SourceQueue> queues = offsets.of(group).keySet().stream()
                    .filter(origin -> origin.broker().equals(broker.name()))
                    .flatMap(origin -> Stream.of(
                            origin.queue(), new SourceQueue(origin.queue().topic(), -1)))
                    .distinct()
                    .toList();
            CommandFailure.rejectIfPresent(
                    broker.hasWaitingPop(group, queues),
                    "consumer group " + group + " still has a gRPC or POP consumer that waits for messages on broker "
                            + broker.name() + "; stop the consumers of " + String.join(", ", record.groups())
                            + " first. The last request of a stopped one can wait for another 30 seconds");
        });
    }

    /** A consumer that has a backlog never waits for messages, and one without heartbeats is never listed. */
    void requireNoProgressSince(SourceOffsets earlier) {
        SourceOffsets now = SourceOffsets.readWithDeadLetters(migration.source(), record.topics());
        for (String group : record.groups()) {
            now.of(group)
                    .forEach((origin, offset) -> CommandFailure.rejectIfPresent(
                            offset > earlier.of(group).getOrDefault(origin, offset),
                            "consumer group " + group + " is still reading " + origin
                                    + ", where its offset has risen since the plan; stop the consumers of "
                                    + String.join(", ", record.groups()) + " first"));
        }
    }

    /** A copy gets its permission when it begins. A read-only source may only mean that the operator has stopped the producers. */
    void checkPermissions(List<TopicCopy> copies) {
        Map<String, TopicPermission> inRocketMq = new HashMap<>();
        record.savedSettings()
                .keySet()
                .forEach(broker -> record.settingsOf(broker)
                        .forEach(topic -> inRocketMq.put(topic.name(), topic.clientPermission())));
        for (TopicCopy copy : copies) {
            for (TargetTopic part : copy.parts()) {
                TopicPermission own = part.info().getPermission();
                TopicPermission wanted = inRocketMq.getOrDefault(copy.name(), own);
                if (!nameOf(own).equals(nameOf(wanted))) {
                    String text = part + " has the permission " + nameOf(own) + ", but in RocketMQ it has "
                            + nameOf(wanted) + "; to keep that, run 'argosy topic alter --permission " + nameOf(wanted)
                            + " " + ShellQuoting.quoteLastArgument(copy.name()) + "'";
                    CommandFailure.rejectIfPresent(
                            isReadable(own) && !isReadable(wanted),
                            text + ". A cut-over opens no messages to consumers that RocketMQ rejects");
                    migration.notes().accept("warning: " + text);
                }
            }
        }
    }

    private static boolean isReadable(TopicPermission permission) {
        return permission != TopicPermission.TOPIC_PERMISSION_WRITE
                && permission != TopicPermission.TOPIC_PERMISSION_NONE;
    }

    private static String nameOf(TopicPermission permission) {
        return switch (permission) {
            case TOPIC_PERMISSION_READ -> "read";
            case TOPIC_PERMISSION_WRITE -> "write";
            case TOPIC_PERMISSION_NONE -> "none";
            default -> "read-write";
        };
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

    /** A consumer group that has begun to read since the plan would lose its offsets, retries and dead letters. */
    void requireNoOtherGroups(SourceOffsets offsets, Set<String> ignoredGroups) {
        Set<String> readTopics = record.readTopics();
        for (String group : offsets.byGroup().keySet()) {
            boolean isPlanned = record.groups().contains(group) || ignoredGroups.contains(group);
            CommandFailure.rejectIfPresent(
                    !isPlanned && !Collections.disjoint(offsets.topicsOf(group), readTopics),
                    "consumer group " + group
                            + " also reads these topics or their dead letters, but is not in the plan. A new cut-over includes"
                            + " it; to leave it in RocketMQ, pass --ignore-group "
                            + ShellQuoting.quoteLastArgument(group));
        }
    }

    /** A broker that has returned since the plan can have retries and dead letters, even without the topics. */
    void requireNoOtherBrokers() {
        for (String broker : migration.source().brokers().keySet()) {
            CommandFailure.rejectIfPresent(
                    !record.savedSettings().containsKey(broker),
                    "broker " + broker + " has joined RocketMQ since the plan; repeat the command to include it");
        }
    }

    /** The opening must neither delete nor reorder the messages that a consumer group has not read. */
    void requireUnreadMessagesSafe(QueueCopy queue, SourceOffsets offsets, long end) {
        record.groups().stream()
                .filter(group -> offsets.offsetIn(queue, group) < end
                        && offsets.topicsOf(group).contains(queue.part().name()))
                .min(Comparator.comparingLong(group -> offsets.offsetIn(queue, group)))
                .ifPresent(slowest -> {
                    requireNoFifoQueue(queue, slowest);
                    requireRetention(queue, slowest, offsets.offsetIn(queue, slowest));
                });
    }

    /** Without consumer offsets, as with broadcasting consumers, it is unknown which messages are still needed. */
    void warnOfDeletionWithoutOffsets(TopicCopy copy, SourceOffsets offsets) {
        if (record.groups().stream().anyMatch(group -> offsets.topicsOf(group).contains(copy.name()))) {
            return;
        }
        if (Workers.map(copy.queues(), this::mayLoseOldestMessage).contains(true)) {
            migration
                    .notes()
                    .accept(
                            "warning: topic " + copy.name()
                                    + " has no consumer offsets, and its retention or size limit"
                                    + " can delete copied messages as soon as it is opened. To keep them, raise those with 'argosy topic alter' first");
        }
    }

    private boolean mayLoseOldestMessage(QueueCopy queue) {
        if (queue.startOffset() == queue.endOffset()) {
            return false;
        }
        TopicInfo topic = queue.part().info();
        long ageMillis = migration.clock().millis() - storeMillisOfCopy(queue, queue.startOffset());
        return topic.getRetentionBytes() != 0 || ageMillis > topic.getRetentionMillis();
    }

    /** Argosy chooses the queue of a message group by its own hash, so a new message could overtake an unread one. */
    private static void requireNoFifoQueue(QueueCopy queue, String group) {
        CommandFailure.rejectIfPresent(
                queue.part().info().getType() == TopicType.TOPIC_TYPE_FIFO,
                "consumer group " + group + " has unread messages in " + queue.origin()
                        + ". A FIFO topic keeps its order only"
                        + " if it is drained: stop its producers, let the consumers finish, and then stop them");
    }

    /** The messages keep their store times, so the opening could delete unread ones at once. */
    private void requireRetention(QueueCopy queue, String group, long firstUnread) {
        TopicInfo topic = queue.part().info();
        String alter = "'argosy topic alter " + ShellQuoting.quoteLastArgument(topic.getName());
        CommandFailure.rejectIfPresent(
                topic.getRetentionBytes() != 0,
                "the size limit of topic " + topic.getName() + " could delete messages that consumer group " + group
                        + " has not read; run " + alter
                        + " --retention-bytes none', and set the limit after the cut-over");
        long storeMillis = storeMillisOf(queue, firstUnread);
        Duration needed = READING_TIME.plusMillis(migration.clock().millis() - storeMillis);
        CommandFailure.rejectIfPresent(
                topic.getRetentionMillis() < needed.toMillis(),
                "the retention of topic " + topic.getName()
                        + " would delete messages within a day that consumer group " + group + " has not read; run "
                        + alter + " --retention " + (needed.toDays() + 1) + "d'");
    }

    private long storeMillisOf(QueueCopy queue, long offset) {
        Long known = storeTimes.get(Map.entry(queue.origin(), offset));
        if (known != null) {
            return known;
        }
        List<StoredRemotingMessage> found =
                migration.read(queue.origin(), offset, 1).messages();
        long millis = found.isEmpty()
                ? storeMillisOfCopy(queue, offset)
                : found.getFirst().storeMillis();
        storeTimes.put(Map.entry(queue.origin(), offset), millis);
        return millis;
    }

    /** RocketMQ can have deleted a message that the copy still has. */
    private long storeMillisOfCopy(QueueCopy queue, long offset) {
        return migration
                .target()
                .read(queue.part(), queue.queueId(), offset, SourceMessage.BATCH_COUNT_MAX)
                .getRecordsList()
                .stream()
                .filter(record -> !record.isEmpty())
                .map(record -> StoredRemotingMessage.decode(record.asReadOnlyByteBuffer())
                        .storeMillis())
                .findFirst()
                .orElse(migration.clock().millis());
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
        Map<Origin, SourceBroker.Bounds> bounds = migration.sourceBounds(TopicCopy.queuesOf(copies));
        Workers.forEach(TopicCopy.queuesOf(copies), queue -> {
            long end = Objects.requireNonNull(ends.get(queue.origin()));
            long sourceStart =
                    Objects.requireNonNull(bounds.get(queue.origin())).start();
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
            requireUnreadMessagesSafe(queue, offsets, end);
        });
    }

    /** Returns whether a send or a commit was stored beyond a recorded end. Delayed messages that were due may be, and are imported later. */
    boolean hasLateSend() {
        if (Workers.map(record.snapshots().keySet(), this::hasLateDelayedSend).contains(true)) {
            return true;
        }
        Map<Origin, Long> ends = record.endOffsets();
        Map<Origin, SourceBroker.Bounds> bounds = migration.boundsOf(ends.keySet());
        return Workers.map(
                        ends.entrySet(),
                        end -> hasLateSend(
                                end.getKey(),
                                end.getValue(),
                                Objects.requireNonNull(bounds.get(end.getKey())).end()))
                .contains(true);
    }

    private boolean hasLateDelayedSend(String broker) {
        return !migration.sentSinceSnapshot(record, broker).items().isEmpty();
    }

    private boolean hasLateSend(Origin origin, long recordedEnd, long end) {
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
