package io.argosy.cli.migrate;

import com.google.protobuf.ByteString;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.TextFormatting;
import io.argosy.cli.migrate.CutOverRecord.Phase;
import io.argosy.cli.migrate.QueueCopy.Origin;
import io.argosy.cli.migrate.source.PendingItem;
import io.argosy.cli.migrate.source.PendingMessages;
import io.argosy.cli.migrate.source.QueueRead;
import io.argosy.cli.migrate.source.SourceException;
import io.argosy.cli.migrate.source.SourceTopic;
import io.argosy.cli.migrate.source.SystemTopics;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.ImportMessagesRequest;
import io.argosy.proto.v1.ImportMessagesResponse;
import io.argosy.proto.v1.ImportRecord;
import io.argosy.proto.v1.TopicType;
import io.argosy.server.remoting.ImportedContent;
import io.argosy.server.remoting.StoredRemotingMessage;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.name.ShellQuoting;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Imports the delayed messages, retries and dead letters of a cut-over, soonest first. Each request also stores the sort key of its last
 * message, as the cursor of its queue, so that a resumption repeats none.
 */
final class PendingImport {

    /** The number of items that are loaded at a time. */
    private static final int WINDOW_COUNT = 2048;

    private record Destination(String brokerGroup, String topic, int queueId) {
        boolean isDeadLetterQueue() {
            return ResourceNames.isDlqTopic(topic);
        }
    }

    private final Migration migration;
    private final CutOverRecord record;
    private final Map<String, List<QueueCopy>> queuesByTopic;
    private final List<QueueCopy> queues;

    /** A queue that rejects a message gets no later one, but must not hold back the other queues. */
    private final Map<Destination, CommandFailure> rejections = new ConcurrentHashMap<>();

    PendingImport(Migration migration, CutOverRecord record, List<TopicCopy> copies) {
        this.migration = migration;
        this.record = record;
        this.queues = TopicCopy.queuesOf(copies);
        this.queuesByTopic = queues.stream()
                .collect(Collectors.groupingBy(queue -> queue.part().name()));
    }

    /** Imports what is missing, and returns the number of all pending messages. */
    long run() {
        List<BrokerImport> imports = Workers.map(scannableBrokers(), BrokerImport::new);
        Workers.forEach(imports, BrokerImport::storeDelayedMessagesAndRetries);
        // The room can have shrunk since the first check, and RocketMQ still has the dead letters.
        Map<String, PendingRoom> rooms = new TreeMap<>();
        imports.forEach(each -> each.addTo(rooms, each.missingDeadLetters));
        rooms.values().forEach(PendingRoom::require);
        Workers.forEach(imports, BrokerImport::finish);
        if (!rejections.isEmpty()) {
            throw rejections.values().iterator().next();
        }
        Workers.forEach(imports, each -> each.lateRecalls().forEach(LateRecall::repeatInArgosy));
        return imports.stream().mapToLong(each -> each.scan.items().size()).sum();
    }

    /** Fails unless each broker group has room for its copies and its pending messages. It changes nothing. */
    void requireRoom() {
        Map<String, PendingRoom> rooms = new TreeMap<>();
        queues.forEach(queue -> roomOf(rooms, queue.part().brokerGroup()));
        Workers.map(record.snapshots().keySet(), BrokerImport::new)
                .forEach(each -> each.addTo(rooms, each.scan.items()));
        rooms.values().forEach(PendingRoom::require);
    }

    private PendingRoom roomOf(Map<String, PendingRoom> rooms, String brokerGroup) {
        return rooms.computeIfAbsent(brokerGroup, name -> new PendingRoom(migration, name));
    }

    /** Returns a sentence for each way in which the brokers have messages or recalls that Argosy lacks. It changes nothing. */
    List<String> problems() {
        return Workers.map(scannableBrokers(), broker -> new BrokerImport(broker).problems()).stream()
                .flatMap(List::stream)
                .toList();
    }

    /** Omits, with a warning, a broker that has lost a topic of a finished cut-over: its delivered messages would look pending. */
    private List<String> scannableBrokers() {
        List<String> brokers = new ArrayList<>(record.snapshots().keySet());
        if (record.phase() != Phase.DONE) {
            return brokers;
        }
        SourceTopics source = SourceTopics.of(migration.source());
        for (String broker : record.snapshots().keySet()) {
            Optional<String> deleted = record.settingsOf(broker).stream()
                    .map(SourceTopic::name)
                    .filter(topic -> source.lacks(broker, topic))
                    .findFirst();
            if (deleted.isPresent()) {
                brokers.remove(broker);
                migration
                        .notes()
                        .accept("warning: topic " + deleted.get() + " was deleted on broker " + broker
                                + ", so the pending messages and later arrivals of its cut-over are not checked there");
            }
        }
        return brokers;
    }

    private final class BrokerImport {

        private final String broker;
        private final PendingMessages.Scan scan;
        private final Map<String, List<QueueCopy>> ownQueues = new HashMap<>();
        private final String brokerGroup;
        private final List<Map.Entry<Origin, QueueRead.Gap>> gaps = new CopyOnWriteArrayList<>();
        private final Map<Destination, Cursor> cursors = new ConcurrentHashMap<>();
        private final List<PendingItem> missingDeadLetters = new ArrayList<>();

        BrokerImport(String broker) {
            this.broker = broker;
            CutOverRecord.Snapshot snapshot =
                    Objects.requireNonNull(record.snapshots().get(broker));
            this.scan = migration
                    .broker(broker)
                    .pending(Set.copyOf(record.topics()), Set.copyOf(record.groups()))
                    .scan(
                            snapshot.checkpoint(),
                            snapshot.endsByQueue(),
                            (queue, gap) -> gaps.add(Map.entry(new Origin(broker, queue), gap)));
            List<QueueCopy> own = queues.stream()
                    .filter(queue -> queue.origin().broker().equals(broker))
                    .toList();
            own.forEach(queue -> ownQueues
                    .computeIfAbsent(queue.part().name(), absent -> new ArrayList<>())
                    .add(queue));
            this.brokerGroup = (own.isEmpty() ? queues : own).get(0).part().brokerGroup();
        }

        void addTo(Map<String, PendingRoom> rooms, List<PendingItem> items) {
            long nowMillis = migration.clock().millis();
            for (PendingItem item : items) {
                Destination destination = destinationOf(item);
                PendingRoom room = roomOf(rooms, destination.brokerGroup);
                if (item.dueMillis() > nowMillis && !destination.isDeadLetterQueue()) {
                    room.addDelayed(item.sizeBytes());
                } else {
                    room.addDue(destination.topic, item.sizeBytes());
                }
            }
        }

        /** Leaves the dead letters to {@link #finish}. */
        void storeDelayedMessagesAndRetries() {
            List<PendingItem> others = new ArrayList<>();
            for (PendingItem item : missingItems()) {
                (destinationOf(item).isDeadLetterQueue() ? missingDeadLetters : others).add(item);
            }
            storeAll(others);
        }

        private void storeAll(List<PendingItem> missing) {
            for (int first = 0; first < missing.size(); first += WINDOW_COUNT) {
                Map<Destination, List<PendingItem>> window =
                        missing.subList(first, Math.min(missing.size(), first + WINDOW_COUNT)).stream()
                                .collect(Collectors.groupingBy(this::destinationOf));
                Workers.forEach(window.entrySet(), items -> storeUnlessRejected(items.getKey(), items.getValue()));
            }
        }

        void finish() {
            storeAll(missingDeadLetters);
            // An unreadable record may be a pending message, and must not hold back the others.
            gaps.forEach(gap -> migration
                    .skips()
                    .skip(
                            gap.getKey(),
                            gap.getValue().offset(),
                            gap.getValue().detail(),
                            gap.getValue().raw()));
            noteUnacknowledged();
        }

        private void noteUnacknowledged() {
            Map<String, Long> countByGroup = scan.items().stream()
                    .filter(PendingItem::isUnacknowledged)
                    .collect(Collectors.groupingBy(PendingItem::group, TreeMap::new, Collectors.counting()));
            countByGroup.forEach((group, count) -> migration
                    .notes()
                    .accept("the dead-letter queue of consumer group " + group + " has "
                            + TextFormatting.formatCount(count, "unacknowledged message") + " from broker " + broker
                            + "; to deliver such messages, run: argosy dlq redrive --only-this-group --where \"DLQ_REASON = '"
                            + ImportedContent.UNACKNOWLEDGED_REASON + "'\" " + ShellQuoting.quoteLastArgument(group)));
        }

        List<String> problems() {
            List<String> problems = new ArrayList<>();
            int missingCount = missingItems().size();
            if (missingCount > 0) {
                problems.add("broker " + broker + " has " + TextFormatting.formatCount(missingCount, "pending message")
                        + " that Argosy lacks; repeat 'argosy migrate rocketmq cut-over "
                        + ShellQuoting.quoteLastArgument(record.topics().get(0)) + "'");
            }
            for (Map.Entry<Origin, QueueRead.Gap> gap : gaps) {
                String text = "offset " + gap.getValue().offset() + " of " + gap.getKey()
                        + " may have a pending message, but " + gap.getValue().detail();
                // A cut-over is done only if --skip has accepted this.
                if (record.phase() == Phase.DONE) {
                    migration.notes().accept("warning: " + text);
                } else {
                    problems.add(text);
                }
            }
            for (PendingMessages.UnexpectedArrival arrival : scan.unexpectedArrivals()) {
                problems.add("message " + arrival.messageId() + " has reached offset " + arrival.offset() + " of "
                        + new Origin(broker, arrival.queue())
                        + " after the cut-over, and Argosy lacks it; send it again");
            }
            lateRecalls().forEach(recall -> recall.problem().ifPresent(problems::add));
            return problems;
        }

        /** Returns them soonest first. */
        List<LateRecall> lateRecalls() {
            return scan.lateRecalls().stream()
                    .filter(item -> !isDeleted(item.topic()))
                    .map(item -> new LateRecall(
                            migration,
                            destinationOf(item).brokerGroup,
                            item.topic(),
                            item.dueMillis(),
                            scan.load(List.of(item)).get(0)))
                    .toList();
        }

        private List<PendingItem> missingItems() {
            List<PendingItem> missing = new ArrayList<>();
            Set<Destination> deleted = new LinkedHashSet<>();
            for (PendingItem item : scan.items()) {
                if (isDeleted(originOf(item)) && !outlivesItsTopic(item)) {
                    continue;
                }
                Destination destination = destinationOf(item);
                String lastKey = cursorOf(destination).lastKey();
                // A finished cut-over has stored every cursor, so this one was deleted with its topic.
                if (lastKey.isEmpty()
                        && record.phase() == Phase.DONE
                        && ResourceNames.isInternalTopic(destination.topic)) {
                    deleted.add(destination);
                } else if (item.sortKey().compareTo(lastKey) > 0) {
                    missing.add(item);
                }
            }
            deleted.forEach(destination -> migration
                    .notes()
                    .accept("warning: topic " + destination.topic + " in broker group " + destination.brokerGroup
                            + " was deleted after the cut-over, so its messages from broker " + broker
                            + " are neither checked nor imported again"));
            return missing;
        }

        /** After a finished cut-over, the broker group that has the dead letters of a deleted topic is unknown. */
        private boolean outlivesItsTopic(PendingItem item) {
            return switch (item.kind()) {
                case DELAYED, TIMER -> false;
                case RETRY -> true;
                case POP_UNACKNOWLEDGED, POP_RETRY, DEAD_LETTER -> record.phase() != Phase.DONE;
            };
        }

        /**
         * Returns the topic to which a message was sent, or an empty string if that is none of the cut-over's. RocketMQ takes the origin
         * of a dead letter from a property that clients set: an orderly consumer omits its namespace, and a forwarded message keeps its
         * former topic.
         */
        private String originOf(PendingItem item) {
            if (item.kind() != PendingItem.Kind.DEAD_LETTER) {
                return item.topic();
            }
            return Stream.of(Namespaces.join(Namespaces.prefixOf(item.group()), item.topic()), item.topic())
                    .filter(record.topics()::contains)
                    .findFirst()
                    .orElse("");
        }

        private boolean isDeleted(String topic) {
            return !queuesByTopic.containsKey(topic) && record.topics().contains(topic);
        }

        /** Returns the copies of this broker's queues, or else all of the topic. Empty for a topic outside the cut-over. */
        private List<QueueCopy> queuesOf(String topic) {
            return ownQueues.getOrDefault(topic, queuesByTopic.getOrDefault(topic, List.of()));
        }

        /** Argosy's gRPC consumers have no retry topic, so what POP consumers had left becomes dead letters of their group. */
        private Destination destinationOf(PendingItem item) {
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
                            origins.isEmpty()
                                    ? brokerGroup
                                    : origins.get(0).part().brokerGroup(),
                            SystemTopics.deadLetterTopic(item.group()),
                            0);
                }
            };
        }

        private Cursor cursorOf(Destination destination) {
            return cursors.computeIfAbsent(
                    destination,
                    absent -> new Cursor(
                            destination, "pending/" + record.id() + "/" + broker + "/" + destination.queueId));
        }

        private void storeUnlessRejected(Destination destination, List<PendingItem> items) {
            if (rejections.containsKey(destination)) {
                return;
            }
            try {
                store(cursorOf(destination), items);
            } catch (CommandFailure e) {
                if (e.exitCode() == CliExitCodes.NOT_REACHABLE
                        || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                rejections.put(destination, e);
            }
        }

        private void store(Cursor cursor, List<PendingItem> items) {
            int done = 0;
            while (done < items.size()) {
                List<PendingItem> next = items.subList(done, Math.min(items.size(), done + cursor.loadCount));
                List<StoredRemotingMessage> loaded;
                try {
                    loaded = scan.load(next);
                } catch (SourceException e) {
                    if (e.reason() != SourceException.Reason.DAMAGED) {
                        throw e;
                    }
                    if (next.size() == 1) {
                        skip(cursor, next.get(0), SourceMessage.unusable(ByteString.EMPTY, e.getMessage()));
                        done++;
                    }
                    cursor.loadCount = 1;
                    continue;
                }
                storeLoaded(cursor, next, loaded);
                done += next.size();
                cursor.adaptLoadCount(loaded);
            }
        }

        private void storeLoaded(Cursor cursor, List<PendingItem> items, List<StoredRemotingMessage> records) {
            int done = 0;
            while (done < items.size()) {
                List<SourceMessage> batch = SourceMessage.firstBatchOf(records.subList(done, records.size()));
                while (!batch.isEmpty()) {
                    int count = storeFirst(cursor, items.subList(done, items.size()), batch);
                    batch = batch.subList(count, batch.size());
                    done += count;
                }
            }
        }

        /** Stores or skips at least the first message, and returns their number. */
        private int storeFirst(Cursor cursor, List<PendingItem> items, List<SourceMessage> batch) {
            // A request is for one queue, which in a FIFO topic the broker chooses by the message group.
            boolean isFifo = cursor.topic().info().getType() == TopicType.TOPIC_TYPE_FIFO;
            List<SourceMessage> usable = batch.stream()
                    .takeWhile(message -> message.record().isPresent())
                    .takeWhile(message -> !isFifo
                            || message.messageGroup().equals(batch.getFirst().messageGroup()))
                    .toList();
            if (usable.isEmpty()) {
                skip(cursor, items.get(0), batch.get(0));
                return 1;
            }
            var request = ImportMessagesRequest.newBuilder().setCursor(cursor.after(items.get(usable.size() - 1)));
            for (int i = 0; i < usable.size(); i++) {
                request.addMessagesBuilder()
                        .setRecord(usable.get(i).raw())
                        .setDueMillis(items.get(i).dueMillis())
                        .setOriginTopic(originOf(items.get(i)))
                        .setUnacknowledged(items.get(i).isUnacknowledged());
            }
            TargetTopic topic = cursor.topic();
            ImportMessagesResponse response =
                    migration.target().importMessages(topic, cursor.destination.queueId, request);
            if (!response.hasInvalidIndex()) {
                cursor.advance(
                        request.getCursor(),
                        !response.getConflict() || migration.target().has(topic, request.getCursor()));
                return usable.size();
            }
            if (response.getInvalidIndex() > 0) {
                return storeFirst(cursor, items, usable.subList(0, response.getInvalidIndex()));
            }
            skip(cursor, items.get(0), SourceMessage.unusable(usable.get(0).raw(), response.getInvalidReason()));
            return 1;
        }

        private void skip(Cursor cursor, PendingItem item, SourceMessage message) {
            migration
                    .skips()
                    .skip(new Origin(broker, item.storedIn()), item.storedOffset(), message.problem(), message.raw());
            ImportRecord next = cursor.after(item);
            cursor.advance(next, migration.target().store(cursor.topic(), next));
        }
    }

    /** How far one broker's items for one queue are imported. One thread at a time uses it. */
    private final class Cursor {

        /** The size of the messages that are loaded at a time, which bounds the memory. */
        private static final int LOAD_BYTES = 2 << 20;

        final Destination destination;
        int loadCount = 8;

        private Optional<TargetTopic> topic;
        private ImportRecord stored;

        Cursor(Destination destination, String key) {
            this.destination = destination;
            this.topic = migration.target().find(destination.brokerGroup, destination.topic);
            this.stored = topic.map(found -> found.record(key))
                    .orElseGet(() -> ImportRecord.newBuilder().setKey(key).build());
        }

        /** Returns an empty string before the first item. */
        String lastKey() {
            return stored.getValue().toStringUtf8();
        }

        /** Creates a missing retry topic or dead-letter queue. */
        TargetTopic topic() {
            if (topic.isEmpty()) {
                var request = CreateTopicRequest.newBuilder()
                        .setName(destination.topic)
                        .setQueueCount(1);
                topic = Optional.of(migration.target().create(destination.brokerGroup, request.build()));
            }
            return topic.get();
        }

        ImportRecord after(PendingItem item) {
            return stored.toBuilder()
                    .setValue(ByteString.copyFromUtf8(item.sortKey()))
                    .build();
        }

        void advance(ImportRecord written, boolean isStored) {
            if (!isStored) {
                throw CommandFailure.failed("another process is importing the pending messages of " + topic());
            }
            stored = written.toBuilder().setVersion(written.getVersion() + 1).build();
        }

        void adaptLoadCount(List<StoredRemotingMessage> loaded) {
            int largest = loaded.stream()
                    .mapToInt(message -> message.raw().size())
                    .max()
                    .orElse(1);
            loadCount =
                    Math.max(1, Math.min(Math.min(4 * loadCount, SourceMessage.BATCH_COUNT_MAX), LOAD_BYTES / largest));
        }
    }
}
