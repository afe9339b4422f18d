package io.argosy.cli.migrate;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Timestamp;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.TextFormatting;
import io.argosy.cli.migrate.CutOverRecord.Phase;
import io.argosy.cli.migrate.PendingDestinations.Destination;
import io.argosy.cli.migrate.QueueCopy.Origin;
import io.argosy.cli.migrate.source.PendingItem;
import io.argosy.cli.migrate.source.PendingMessages;
import io.argosy.cli.migrate.source.QueueRead;
import io.argosy.cli.migrate.source.SourceTopic;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.FoundMessage;
import io.argosy.proto.v1.ImportMessagesResponse;
import io.argosy.proto.v1.ImportRecord;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v2.Message;
import io.argosy.server.remoting.ImportedContent;
import io.argosy.server.remoting.StoredRemotingMessage;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.name.ShellQuoting;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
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

/**
 * Imports the delayed messages, retries and dead letters of a cut-over, soonest first. Each request also stores the sort key of its last
 * message, as the cursor of its queue, so that a resumption repeats none.
 */
final class PendingImport {

    /** The number of items that are loaded at a time. */
    private static final int WINDOW_COUNT = 2048;

    private final Migration migration;
    private final CutOverRecord record;
    private final List<QueueCopy> queues;

    /** A queue that rejects a message gets no later one, but must not hold back the other queues. */
    private final Map<Destination, CommandFailure> rejections = new ConcurrentHashMap<>();

    PendingImport(Migration migration, CutOverRecord record, List<TopicCopy> copies) {
        this.migration = migration;
        this.record = record;
        this.queues = TopicCopy.queuesOf(copies);
    }

    /** Imports what is missing, and returns the number of all pending messages. */
    long run() {
        List<BrokerImport> imports = Workers.map(scannableBrokers(), BrokerImport::new);
        Workers.forEach(imports, BrokerImport::storeDelayedMessagesAndRetries);
        // The room can have shrunk since the first check, and RocketMQ still has the dead letters.
        var rooms = new PendingRooms(migration, List.of());
        imports.forEach(each -> rooms.add(each.destinations, each.missingDeadLetters));
        rooms.require();
        Workers.forEach(imports, BrokerImport::finish);
        if (!rejections.isEmpty()) {
            throw rejections.values().iterator().next();
        }
        Workers.forEach(imports, each -> each.lateRecalls().forEach(LateRecall::repeatInArgosy));
        return imports.stream().mapToLong(each -> each.scan.items().size()).sum();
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
        private final PendingDestinations destinations;
        private final List<Map.Entry<Origin, QueueRead.Gap>> gaps = new CopyOnWriteArrayList<>();
        private final Map<Destination, Cursor> cursors = new ConcurrentHashMap<>();
        private final List<PendingItem> missingDeadLetters = new ArrayList<>();

        BrokerImport(String broker) {
            this.broker = broker;
            CutOverRecord.Snapshot snapshot =
                    Objects.requireNonNull(record.snapshots().get(broker));
            this.scan = migration
                    .pendingOf(record, broker)
                    .scan(
                            snapshot.checkpoint(),
                            snapshot.endsByQueue(),
                            (queue, gap) -> gaps.add(Map.entry(new Origin(broker, queue), gap)));
            this.destinations = new PendingDestinations(record, queues, broker);
        }

        /** Leaves the dead letters to {@link #finish}. */
        void storeDelayedMessagesAndRetries() {
            List<PendingItem> others = new ArrayList<>();
            for (PendingItem item : missingItems()) {
                (destinations.destinationOf(item).isDeadLetterQueue() ? missingDeadLetters : others).add(item);
            }
            storeAll(others);
        }

        private void storeAll(List<PendingItem> missing) {
            for (int first = 0; first < missing.size(); first += WINDOW_COUNT) {
                Map<Destination, List<PendingItem>> window =
                        missing.subList(first, Math.min(missing.size(), first + WINDOW_COUNT)).stream()
                                .collect(Collectors.groupingBy(destinations::destinationOf));
                Workers.forEach(window.entrySet(), items -> storeUnlessRejected(items.getKey(), items.getValue()));
            }
        }

        void finish() {
            storeAll(missingDeadLetters);
            // A cut-over is done only if --skip has accepted the gaps. Later ones hide only messages that are imported.
            if (record.phase() != Phase.DONE) {
                gaps.forEach(gap -> migration
                        .skips()
                        .skip(
                                gap.getKey(),
                                gap.getValue().offset(),
                                gap.getValue().detail(),
                                gap.getValue().raw()));
            }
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
                if (record.phase() != Phase.DONE) {
                    problems.add(text);
                } else if (gap.getValue().kind() != QueueRead.Gap.Kind.DELETED) {
                    migration.notes().accept("warning: " + text);
                }
            }
            for (PendingMessages.UnexpectedArrival arrival : scan.unexpectedArrivals()) {
                problems.add("message " + arrival.messageId() + " has reached offset " + arrival.offset() + " of "
                        + new Origin(broker, arrival.queue())
                        + " after the cut-over, and Argosy lacks it; send it again");
            }
            problems.addAll(lateDelayedMessages());
            lateRecalls().forEach(recall -> recall.problem().ifPresent(problems::add));
            return problems;
        }

        /** Messages that are due count as unexpected arrivals instead. */
        private List<String> lateDelayedMessages() {
            PendingMessages.Scan late = migration.sentSinceSnapshot(record, broker);
            long nowMillis = migration.clock().millis();
            List<PendingItem> waiting = late.items().stream()
                    .filter(item -> item.dueMillis() > nowMillis)
                    .toList();
            List<String> problems = new ArrayList<>();
            new PendingLoader(late).forEachBatch(waiting, (items, batch) -> {
                for (int i = 0; i < items.size(); i++) {
                    problems.add("delayed message "
                            + batch.get(i)
                                    .record()
                                    .map(StoredRemotingMessage::id)
                                    .orElse("without a readable ID")
                            + " of topic " + items.get(i).topic() + " has reached broker " + broker
                            + " after the cut-over, and Argosy lacks it; send it again");
                }
            });
            return problems;
        }

        /** Returns them soonest first. */
        List<LateRecall> lateRecalls() {
            return scan.lateRecalls().stream()
                    .filter(item -> !destinations.isDeleted(item.topic()))
                    .map(item -> new LateRecall(
                            migration,
                            destinations.destinationOf(item).brokerGroup(),
                            item.topic(),
                            item.dueMillis(),
                            scan.load(List.of(item)).get(0)))
                    .toList();
        }

        private List<PendingItem> missingItems() {
            List<PendingItem> missing = new ArrayList<>();
            Set<Destination> deleted = new LinkedHashSet<>();
            for (PendingItem item : scan.items()) {
                if (destinations.isDeleted(destinations.originOf(item)) && !outlivesItsTopic(item)) {
                    continue;
                }
                Destination destination = destinations.destinationOf(item);
                String lastKey = cursorOf(destination).lastKey();
                // A finished cut-over has stored every cursor, so this one was deleted with its topic.
                if (lastKey.isEmpty()
                        && record.phase() == Phase.DONE
                        && ResourceNames.isInternalTopic(destination.topic())) {
                    deleted.add(destination);
                } else if (item.sortKey().compareTo(lastKey) > 0) {
                    missing.add(item);
                }
            }
            deleted.forEach(destination -> migration
                    .notes()
                    .accept("warning: topic " + destination.topic() + " in broker group " + destination.brokerGroup()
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

        private Cursor cursorOf(Destination destination) {
            return cursors.computeIfAbsent(destination, absent -> new Cursor(destination, broker));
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

        private void store(Cursor cursor, List<PendingItem> all) {
            new PendingLoader(scan).forEachBatch(all, (items, batch) -> {
                int done = 0;
                while (done < batch.size()) {
                    PendingItem item = items.get(done);
                    if (!cursor.wasPassedEarlier(item)) {
                        done += storeFirst(
                                cursor, items.subList(done, items.size()), batch.subList(done, batch.size()));
                    } else {
                        storeUnlessPresent(cursor, item, batch.get(done));
                        done++;
                    }
                }
            });
        }

        /** The earlier cut-over can have read another cluster with the same names, so only a copy shows that it has moved the message. */
        private void storeUnlessPresent(Cursor cursor, PendingItem item, SourceMessage message) {
            if (hasCopy(cursor.destination, message)) {
                cursor.pass(item);
            } else {
                var _ = storeFirst(cursor, List.of(item), List.of(message));
            }
        }

        private boolean hasCopy(Destination destination, SourceMessage message) {
            StoredRemotingMessage original = message.record().orElse(null);
            if (original == null) {
                return false;
            }
            return migration
                    .target()
                    .messagesWithId(destination.brokerGroup(), destination.topic(), original.id())
                    .stream()
                    .anyMatch(found -> isCopyOf(original, message.body(), found));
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
            var request = destinations.requestFor(items, usable).setCursor(cursor.after(items.get(usable.size() - 1)));
            TargetTopic topic = cursor.topic();
            ImportMessagesResponse response =
                    migration.target().importMessages(topic, cursor.destination.queueId(), request);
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
            cursor.pass(item);
        }
    }

    private static boolean isCopyOf(StoredRemotingMessage original, ByteString body, FoundMessage found) {
        try {
            Message copy = Message.parseFrom(found.getMessage());
            Timestamp born = copy.getSystemProperties().getBornTimestamp();
            return Instant.ofEpochSecond(born.getSeconds(), born.getNanos()).toEpochMilli() == original.bornMillis()
                    && copy.getBody().equals(body);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("a stored message cannot be parsed", e);
        }
    }

    /** How far one broker's items for one queue are imported. One thread at a time uses it. */
    private final class Cursor {

        final Destination destination;

        /** The highest last key of other cut-overs, as before a return to RocketMQ, or an empty string. */
        private final String earlierKey;

        private Optional<TargetTopic> topic;
        private ImportRecord stored;

        Cursor(Destination destination, String broker) {
            String suffix = "/" + broker + "/" + destination.queueId();
            String key = "pending/" + record.id() + suffix;
            this.destination = destination;
            this.topic = migration.target().find(destination.brokerGroup(), destination.topic());
            this.stored = topic.map(found -> found.record(key))
                    .orElseGet(() -> ImportRecord.newBuilder().setKey(key).build());
            this.earlierKey = topic.stream()
                    .flatMap(found -> found.state().getRecordsList().stream())
                    .filter(other ->
                            other.getKey().endsWith(suffix) && !other.getKey().equals(key))
                    .map(other -> other.getValue().toStringUtf8())
                    .max(Comparator.naturalOrder())
                    .orElse("");
        }

        /** Returns whether an earlier cut-over may have imported this dead letter, which RocketMQ keeps after an import. */
        boolean wasPassedEarlier(PendingItem item) {
            return destination.isDeadLetterQueue() && item.sortKey().compareTo(earlierKey) <= 0;
        }

        /** Moves beyond an item without storing it. */
        void pass(PendingItem item) {
            ImportRecord next = after(item);
            advance(next, migration.target().store(topic(), next));
        }

        /** Returns an empty string before the first item. */
        String lastKey() {
            return stored.getValue().toStringUtf8();
        }

        /** Creates a missing retry topic or dead-letter queue. */
        TargetTopic topic() {
            if (topic.isEmpty()) {
                var request = CreateTopicRequest.newBuilder()
                        .setName(destination.topic())
                        .setQueueCount(1);
                topic = Optional.of(migration.target().create(destination.brokerGroup(), request.build()));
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
    }
}
