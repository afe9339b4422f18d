package io.argosy.cli.migrate.source;

import com.google.protobuf.ByteString;
import io.argosy.cli.migrate.source.PendingItem.Kind;
import io.argosy.cli.migrate.source.PendingMessages.UnexpectedArrival;
import io.argosy.cli.migrate.source.QueueRead.Gap;
import io.argosy.server.remoting.ImportedContent;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.StoredRemotingMessage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Finds the messages that were pending at a checkpoint.
 *
 * <p>RocketMQ never changes or removes a record when it delivers it, so the result depends only on the checkpoint and
 * on the records below the recorded ends. Positions lag behind deliveries, most of all after a change of the master.
 * {@link ExpectedDeliveries} therefore drops each waiting message that is already among those records.
 */
final class PendingScan implements PendingMessages.Scan {

    private static final int POP_LOAD_COUNT = 256;

    private final RocketMqBroker broker;
    private final Set<String> topics;
    private final GroupTopics groupTopics;
    private final PendingCheckpoint checkpoint;
    private final BiConsumer<SourceQueue, Gap> onGap;
    private final ExpectedDeliveries deliveries;
    private final List<PendingItem> items = new ArrayList<>();
    private final List<PendingItem> lateRecalls = new ArrayList<>();

    private final Map<PendingItem, Long> deadLetterIdentities = new HashMap<>();

    /** Lets the items share one instance of each topic name. */
    private final Map<String, String> names = new HashMap<>();

    private PendingScan(
            RocketMqBroker broker,
            Set<String> topics,
            GroupTopics groupTopics,
            PendingCheckpoint checkpoint,
            Map<SourceQueue, Long> recordedEnds,
            BiConsumer<SourceQueue, Gap> onGap) {
        this.broker = broker;
        this.topics = topics;
        this.groupTopics = groupTopics;
        this.checkpoint = checkpoint;
        this.onGap = onGap;
        Map<SourceQueue, Long> ends = new TreeMap<>(recordedEnds);
        checkpoint.ranges().forEach((queue, range) -> {
            if (groupTopics.ownerOf(queue.topic()).isPresent()) {
                ends.put(queue, range.end());
            }
        });
        this.deliveries = new ExpectedDeliveries(broker, groupTopics, ends);
    }

    static PendingScan run(
            RocketMqBroker broker,
            Set<String> topics,
            Set<String> groups,
            GroupTopics groupTopics,
            PendingCheckpoint checkpoint,
            Map<SourceQueue, Long> recordedEnds,
            BiConsumer<SourceQueue, Gap> onGap) {
        PendingScan scan = new PendingScan(broker, topics, groupTopics, checkpoint, recordedEnds, onGap);
        PopReceipts receipts = new PopReceipts(groups);
        checkpoint.ranges().forEach((queue, range) -> {
            Optional<GroupTopics.Owner> owner = groupTopics.ownerOf(queue.topic());
            if (queue.equals(SystemTopics.TIMERS)) {
                scan.addTimers(receipts);
            } else if (queue.topic().equals(SystemTopics.DELAY_LEVELS)) {
                broker.reader().scan(queue, range.start(), range.end(), each -> scan.addDelayed(queue, each), onGap);
            } else if (queue.topic().startsWith(SystemTopics.REVIVE_PREFIX)) {
                broker.reader().scan(queue, range.start(), range.end(), receipts::add, onGap);
            } else if (owner.isPresent()) {
                broker.reader()
                        .scan(
                                queue,
                                range.start(),
                                range.end(),
                                each -> scan.addUnread(owner.get(), queue, each),
                                onGap);
            }
        });
        scan.addUnacknowledged(receipts);
        scan.items.addAll(scan.deliveries.removeUndelivered());
        scan.removeRepeatedDeadLetters();
        scan.items.sort(PendingItem.ORDER);
        return scan;
    }

    static PendingScan ofSentSince(
            RocketMqBroker broker, Set<String> topics, PendingCheckpoint earlier, BiConsumer<SourceQueue, Gap> onGap) {
        List<SourceQueue> queues = earlier.delayQueues();
        List<SourceBroker.Bounds> bounds = broker.bounds(queues);
        Map<SourceQueue, SourceBroker.Bounds> ranges = new TreeMap<>();
        for (int i = 0; i < queues.size(); i++) {
            long start =
                    Math.max(bounds.get(i).start(), earlier.range(queues.get(i)).end());
            ranges.put(
                    queues.get(i), new SourceBroker.Bounds(start, bounds.get(i).end()));
        }
        var added = new PendingCheckpoint(
                earlier.timerReadMillis(), earlier.timerSlotMillis(), earlier.levelMillis(), ranges);
        var scan = new PendingScan(broker, topics, new GroupTopics(topics, Set.of(), Set.of()), added, Map.of(), onGap);
        var timers = new TimerRecords(added);
        ranges.forEach((queue, range) -> broker.reader()
                .scan(
                        queue,
                        range.start(),
                        range.end(),
                        record -> {
                            if (!queue.equals(SystemTopics.TIMERS)) {
                                scan.addDelayed(queue, record);
                            } else if (!TimerRecords.isRolledCopy(record.properties())) {
                                scan.addTimer(record, timers, _ -> {
                                    // No producer sends the records of POP consumers.
                                });
                            }
                        },
                        scan::reportUnlessDeleted));
        timers.reportTo(scan.deliveries);
        scan.items.addAll(scan.deliveries.removeUndelivered());
        scan.items.sort(PendingItem.ORDER);
        return scan;
    }

    /**
     * Several readers can hold a dead letter, in its queue or in their retry topics. A queue can also have identical dead letters, so the
     * topic with the most copies shows how many there are.
     */
    private void removeRepeatedDeadLetters() {
        Map<Long, Map<String, Set<PendingItem>>> copiesByTopic = new HashMap<>();
        for (PendingItem item : items) {
            Long identity = deadLetterIdentities.get(item);
            if (identity != null) {
                copiesByTopic
                        .computeIfAbsent(identity, _ -> new TreeMap<>())
                        .computeIfAbsent(item.storedIn().topic(), _ -> new HashSet<>())
                        .add(item);
            }
        }
        items.removeIf(deadLetterIdentities::containsKey);
        deadLetterIdentities.clear();
        copiesByTopic
                .values()
                .forEach(copies -> items.addAll(Collections.max(copies.values(), Comparator.comparingInt(Set::size))));
    }

    private void addUnread(GroupTopics.Owner owner, SourceQueue queue, StoredRemotingMessage record) {
        // A dead letter that its reader is going to retry returns to its dead-letter queue.
        items.add(groupTopics
                .groupOfDeadLetters(groupTopics.originOf(queue.topic()))
                .map(group -> deadLetterItem(group, queue, record))
                .orElseGet(() -> unreadItem(owner, queue, record)));
    }

    private PendingItem deadLetterItem(String group, SourceQueue queue, StoredRemotingMessage record) {
        PendingItem item = unreadItem(new GroupTopics.Owner(Kind.DEAD_LETTER, group, ""), queue, record);
        deadLetterIdentities.put(
                item, MessageIdentity.ofPopRetry(group + ' ' + bodyOf(record).hashCode(), record, record.properties()));
        return item;
    }

    private PendingItem unreadItem(GroupTopics.Owner owner, SourceQueue queue, StoredRemotingMessage record) {
        return new PendingItem(
                owner.kind(),
                record.storeMillis(),
                owner.topic().isEmpty() ? originOf(record.properties()) : owner.topic(),
                -1,
                owner.group(),
                record.queueOffset(),
                MessageIdentity.hash(queue.topic() + '/' + queue.id()),
                queue,
                record.queueOffset(),
                uncompressedSizeOf(record));
    }

    private static int uncompressedSizeOf(StoredRemotingMessage record) {
        return record.raw().size() - record.body().size() + bodyOf(record).size();
    }

    private static ByteString bodyOf(StoredRemotingMessage record) {
        try {
            return ImportedContent.body(record);
        } catch (IllegalArgumentException e) {
            // The cut-over reports such a body when it checks the message.
            return record.body();
        }
    }

    private String originOf(Map<String, String> properties) {
        return shared(groupTopics.originOf(properties.getOrDefault(RemotingProperties.RETRY_TOPIC, "")));
    }

    private String shared(String name) {
        return names.computeIfAbsent(name, first -> first);
    }

    private void addDelayed(SourceQueue level, StoredRemotingMessage record) {
        Map<String, String> properties = record.properties();
        long dueMillis = record.storeMillis() + checkpoint.levelMillis().get(level.id());
        destinationOf(properties)
                .ifPresent(destination -> deliveries.expect(
                        destination,
                        deliveries.identityIn(destination, record, properties),
                        dueMillis,
                        waitingItem(
                                Kind.DELAYED,
                                destination,
                                properties,
                                dueMillis,
                                record.queueOffset(),
                                level.id(),
                                level,
                                record)));
    }

    /** Returns the queue that a waiting record is for, if it belongs to the topics or consumer groups. */
    private Optional<SourceQueue> destinationOf(Map<String, String> properties) {
        String topic = properties.getOrDefault(MessageIdentity.REAL_TOPIC, "");
        String id = properties.getOrDefault(MessageIdentity.REAL_QUEUE_ID, "");
        return (topics.contains(topic) || groupTopics.ownerOf(topic).isPresent()) && id.matches("\\d{1,9}")
                ? Optional.of(new SourceQueue(shared(topic), Integer.parseInt(id)))
                : Optional.empty();
    }

    private PendingItem waitingItem(
            Kind kind,
            SourceQueue destination,
            Map<String, String> properties,
            long dueMillis,
            long rank,
            long tieBreaker,
            SourceQueue storedIn,
            StoredRemotingMessage record) {
        Optional<GroupTopics.Owner> owner = groupTopics.ownerOf(destination.topic());
        return new PendingItem(
                owner.map(GroupTopics.Owner::kind).orElse(kind),
                dueMillis,
                owner.isPresent() ? originOf(properties) : destination.topic(),
                owner.isPresent() ? -1 : destination.id(),
                owner.map(GroupTopics.Owner::group).orElse(""),
                rank,
                tieBreaker,
                storedIn,
                record.queueOffset(),
                uncompressedSizeOf(record));
    }

    /** Reads the whole retained queue, because a timer can wait for days and RocketMQ has no request for its wheel. */
    private void addTimers(PopReceipts receipts) {
        TimerRecords timers = new TimerRecords(checkpoint);
        SourceBroker.Bounds retained = broker.bounds(SystemTopics.TIMERS);
        broker.reader()
                .scan(
                        SystemTopics.TIMERS,
                        retained.start(),
                        Math.max(
                                retained.end(),
                                checkpoint.range(SystemTopics.TIMERS).end()),
                        record -> addTimer(record, timers, receipts::add),
                        this::reportUnlessDeleted);
        timers.reportTo(deliveries);
        lateRecalls.addAll(timers.lateRecalls());
    }

    private void addTimer(
            StoredRemotingMessage record, TimerRecords timers, Consumer<StoredRemotingMessage> onPopRecord) {
        Map<String, String> properties = record.properties();
        if (timers.addIfRecall(record, properties) || !timers.wasWaiting(record, properties)) {
            return;
        }
        if (properties.getOrDefault(MessageIdentity.REAL_TOPIC, "").startsWith(SystemTopics.REVIVE_PREFIX)) {
            onPopRecord.accept(record);
        }
        destinationOf(properties).ifPresent(destination -> {
            long identity = deliveries.identityIn(destination, record, properties);
            // Rolling gives a timer another offset, so its sort key uses only what all copies share.
            PendingItem item = waitingItem(
                    Kind.TIMER,
                    destination,
                    properties,
                    timers.dueMillis(properties),
                    record.bornMillis(),
                    identity,
                    SystemTopics.TIMERS,
                    record);
            timers.add(destination, identity, properties, item);
        });
    }

    /** RocketMQ does not deliver a record that its retention has deleted either. */
    private void reportUnlessDeleted(SourceQueue queue, Gap gap) {
        if (gap.kind() != Gap.Kind.DELETED) {
            onGap.accept(queue, gap);
        }
    }

    private void addUnacknowledged(PopReceipts receipts) {
        receipts.unacknowledged().forEach((queue, all) -> {
            boolean isGroupTopic = !topics.contains(queue.topic());
            String topic = shared(groupTopics.originOf(queue.topic()));
            Optional<String> deadLetterGroup = groupTopics.groupOfDeadLetters(topic);
            if (!topics.contains(topic) && deadLetterGroup.isEmpty()) {
                return;
            }
            for (int first = 0; first < all.size(); first += POP_LOAD_COUNT) {
                List<PopReceipts.Receipt> batch = all.subList(first, Math.min(all.size(), first + POP_LOAD_COUNT));
                Map<Long, StoredRemotingMessage> records = broker.reader()
                        .readAt(
                                queue,
                                batch.stream().mapToLong(PopReceipts.Receipt::offset),
                                this::reportUnlessDeleted);
                for (PopReceipts.Receipt receipt : batch) {
                    StoredRemotingMessage record = records.get(receipt.offset());
                    if (record == null) {
                        continue;
                    }
                    // A retry or a dead letter at or above the consumer offset is an item already.
                    boolean isItem = isGroupTopic
                            && receipt.offset() >= checkpoint.range(queue).start();
                    var retries = new SourceQueue(
                            SystemTopics.popRetryTopics(receipt.group(), topic).get(1), 0);
                    long identity = deliveries.identityIn(retries, record, record.properties());
                    if (isItem) {
                        deliveries.tolerate(identity);
                    } else {
                        PendingItem item = deadLetterGroup
                                .map(group -> deadLetterItem(group, queue, record))
                                .orElseGet(() -> unacknowledgedItem(topic, queue, isGroupTopic, receipt, record));
                        deliveries.expect(retries, identity, receipt.dueMillis(), item);
                    }
                }
            }
        });
    }

    private PendingItem unacknowledgedItem(
            String topic,
            SourceQueue queue,
            boolean isRetry,
            PopReceipts.Receipt receipt,
            StoredRemotingMessage record) {
        return new PendingItem(
                isRetry ? Kind.POP_RETRY : Kind.POP_UNACKNOWLEDGED,
                receipt.dueMillis(),
                topic,
                isRetry ? -1 : queue.id(),
                shared(receipt.group()),
                receipt.offset(),
                MessageIdentity.hash(queue.topic() + '/' + queue.id() + '@' + receipt.group()),
                queue,
                receipt.offset(),
                uncompressedSizeOf(record));
    }

    @Override
    public List<PendingItem> items() {
        return Collections.unmodifiableList(items);
    }

    @Override
    public List<PendingItem> lateRecalls() {
        return Collections.unmodifiableList(lateRecalls);
    }

    @Override
    public List<StoredRemotingMessage> load(List<PendingItem> wanted) {
        Map<SourceQueue, Map<Long, StoredRemotingMessage>> records = new HashMap<>();
        wanted.stream()
                .collect(Collectors.groupingBy(PendingItem::storedIn))
                .forEach((queue, stored) -> records.put(
                        queue,
                        broker.reader()
                                .readAt(queue, stored.stream().mapToLong(PendingItem::storedOffset), (at, gap) -> {
                                    throw gap.toException(broker.name(), at, "Run the command again");
                                })));
        return wanted.stream()
                .flatMap(item ->
                        Optional.ofNullable(
                                records.getOrDefault(item.storedIn(), Map.of()).get(item.storedOffset()))
                                .stream())
                .toList();
    }

    @Override
    public List<UnexpectedArrival> unexpectedArrivals() {
        return deliveries.unexpectedArrivals();
    }
}
