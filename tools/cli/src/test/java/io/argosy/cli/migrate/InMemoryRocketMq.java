package io.argosy.cli.migrate;

import com.google.protobuf.ByteString;
import io.argosy.cli.migrate.source.PendingItem;
import io.argosy.cli.migrate.source.PendingMessages;
import io.argosy.cli.migrate.source.QueueRead;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SourceCluster;
import io.argosy.cli.migrate.source.SourceConsumerGroup;
import io.argosy.cli.migrate.source.SourceException;
import io.argosy.cli.migrate.source.SourceQueue;
import io.argosy.cli.migrate.source.SourceTopic;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.StoredRemotingMessage;
import io.argosy.server.remoting.StoredRemotingMessageBuilder;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** A RocketMQ cluster in memory, whose data and faults a test sets directly. */
final class InMemoryRocketMq implements SourceCluster {

    final Set<String> topicsWithStaleOrder = new HashSet<>();

    /** The topics whose settings the user may not change. */
    final Set<String> protectedTopics = ConcurrentHashMap.newKeySet();

    private final NavigableMap<String, SourceBroker> brokers = new TreeMap<>();
    private final InstantSource clock;

    String clusterName = "DefaultCluster";

    /** Gets the name of each request before it is served, and can fail it or change the data. */
    volatile Consumer<String> beforeRequest = request -> {};

    InMemoryRocketMq(InstantSource clock, String... names) {
        this.clock = clock;
        for (String name : names) {
            brokers.put(name, new Broker(name));
        }
    }

    Broker broker(String name) {
        return (Broker) Objects.requireNonNull(brokers.get(name));
    }

    @Override
    public String name() {
        return clusterName;
    }

    @Override
    public NavigableMap<String, SourceBroker> brokers() {
        return brokers;
    }

    @Override
    public List<String> producerOrder(String topic) {
        if (topicsWithStaleOrder.contains(topic)) {
            throw new SourceException(SourceException.Reason.UNSUPPORTED, "its orderTopicConf differs from its queues");
        }
        return brokers.keySet().stream()
                .filter(name -> broker(name).topics.containsKey(topic))
                .toList();
    }

    @Override
    public void close() {}

    interface Change {
        void accept(StoredRemotingMessageBuilder message);
    }

    static final class Queue {

        /** By offset. An empty record is damaged. */
        final NavigableMap<Long, ByteString> records = new ConcurrentSkipListMap<>();

        volatile long start;
        volatile long end;
    }

    final class Broker implements SourceBroker, PendingMessages {

        final Map<String, String> settings = new ConcurrentHashMap<>();
        final NavigableMap<String, SourceTopic> topics = new ConcurrentSkipListMap<>();
        final Map<String, List<SourceBroker.Consumer>> consumers = new ConcurrentHashMap<>();
        final Set<Map.Entry<String, SourceQueue>> waitingPops = ConcurrentHashMap.newKeySet();
        final List<OpenTransaction> openTransactions = new CopyOnWriteArrayList<>();
        final List<UnexpectedArrival> unexpectedArrivals = new CopyOnWriteArrayList<>();
        final List<QueueRead.Gap> pendingGaps = new CopyOnWriteArrayList<>();
        private final List<PendingItem> lateRecalls = new CopyOnWriteArrayList<>();
        final AtomicInteger writeCount = new AtomicInteger();
        final AtomicInteger masterEpoch = new AtomicInteger();

        /** The argument of the last checkpoint. */
        volatile Map<String, Set<String>> deadLetterReaders = Map.of();

        private final String name;
        private final Map<SourceQueue, Queue> queues = new ConcurrentHashMap<>();
        private final Map<Map.Entry<String, SourceQueue>, Long> offsets = new ConcurrentHashMap<>();
        private final NavigableMap<PendingItem, StoredRemotingMessage> pending =
                new ConcurrentSkipListMap<>(PendingItem.ORDER);

        Broker(String name) {
            this.name = name;
        }

        Broker create(String topic, int queueCount) {
            var kind = topic.startsWith("%RETRY%") ? SourceTopic.Kind.RETRY : SourceTopic.Kind.USER;
            topics.put(
                    topic, new SourceTopic(topic, kind, queueCount, queueCount, 6, "SINGLE_TAG", 0, false, Map.of()));
            return this;
        }

        Broker createFifo(String topic, int queueCount) {
            var kind = SourceTopic.Kind.USER;
            Map<String, String> attributes = Map.of("message.type", "FIFO");
            topics.put(
                    topic, new SourceTopic(topic, kind, queueCount, queueCount, 6, "SINGLE_TAG", 0, false, attributes));
            return this;
        }

        Queue queue(String topic, int queueId) {
            return queues.computeIfAbsent(new SourceQueue(topic, queueId), absent -> new Queue());
        }

        /** Deletes the messages below the offset, as retention does. */
        void startAt(String topic, int queueId, long offset) {
            Queue queue = queue(topic, queueId);
            queue.end = Math.max(queue.end, offset);
            queue.start = offset;
        }

        /** Appends messages whose ID and body are BROKER-QUEUE-OFFSET, and which were stored an hour ago. */
        void send(String topic, int queueId, int count) {
            for (int i = 0; i < count; i++) {
                send(topic, queueId, message -> {});
            }
        }

        void send(String topic, int queueId, Change change) {
            Queue queue = queue(topic, queueId);
            String id = name + "-" + queueId + "-" + queue.end;
            var message = new StoredRemotingMessageBuilder(topic, queueId, queue.end)
                    .id(id)
                    .body(id)
                    .storeMillis(clock.millis() - Duration.ofHours(1).toMillis());
            change.accept(message);
            append(topic, queueId, message.encode());
        }

        void append(String topic, int queueId, ByteString record) {
            Queue queue = queue(topic, queueId);
            queue.records.put(queue.end, record);
            queue.end = queue.records.lastKey() + 1;
        }

        void commit(String group, String topic, int queueId, long offset) {
            offsets.put(Map.entry(group, new SourceQueue(topic, queueId)), offset);
        }

        void addPending(PendingItem.Kind kind, long dueMillis, String topic, int queueId, String group, String body) {
            addPending(kind, dueMillis, topic, queueId, group, message -> message.body(body));
        }

        void addPending(PendingItem.Kind kind, long dueMillis, String topic, int queueId, String group, Change change) {
            int position = pending.size();
            var storedIn = new SourceQueue("SCHEDULE_TOPIC_XXXX", 0);
            var message = new StoredRemotingMessageBuilder(storedIn.topic(), 0, position)
                    .id("pending-" + position)
                    .property("DELAY", "18")
                    .property("REAL_TOPIC", topic);
            change.accept(message);
            if (!group.isEmpty()) {
                message.property(RemotingProperties.RETRY_TOPIC, topic).reconsumeTimes(3);
            }
            StoredRemotingMessage record = message.build();
            pending.put(
                    new PendingItem(
                            kind,
                            dueMillis,
                            topic,
                            queueId,
                            group,
                            position,
                            0,
                            storedIn,
                            position,
                            record.raw().size()),
                    record);
        }

        /** Recalls the pending messages of this delivery time after the checkpoint. */
        void recall(long dueMillis) {
            pending.keySet().stream()
                    .filter(item -> item.dueMillis() == dueMillis)
                    .forEach(lateRecalls::add);
        }

        @Override
        public String name() {
            return name;
        }

        @Override
        public long masterEpoch() {
            return masterEpoch.get();
        }

        @Override
        public NavigableMap<String, SourceTopic> topics() {
            beforeRequest.accept("topics");
            return new TreeMap<>(topics);
        }

        @Override
        public NavigableMap<String, SourceConsumerGroup> consumerGroups() {
            beforeRequest.accept("consumerGroups");
            NavigableMap<String, SourceConsumerGroup> groups = new TreeMap<>();
            Stream.concat(offsets.keySet().stream().map(Map.Entry::getKey), consumers.keySet().stream())
                    .forEach(group -> groups.put(group, new SourceConsumerGroup(group, true, false, 1, 16, List.of())));
            return groups;
        }

        @Override
        public List<ConsumerOffset> consumerOffsets() {
            beforeRequest.accept("consumerOffsets");
            return offsets.entrySet().stream()
                    .map(each -> new ConsumerOffset(
                            each.getKey().getKey(), each.getKey().getValue(), each.getValue()))
                    .toList();
        }

        @Override
        public List<SourceBroker.Consumer> consumers(String group) {
            beforeRequest.accept("consumers");
            return consumers.getOrDefault(group, List.of());
        }

        @Override
        public boolean hasWaitingPop(String group, List<SourceQueue> polled) {
            return polled.stream().anyMatch(queue -> waitingPops.contains(Map.entry(group, queue)));
        }

        @Override
        public Bounds bounds(SourceQueue source) {
            beforeRequest.accept("bounds");
            Queue queue = queue(source.topic(), source.id());
            return new Bounds(queue.start, queue.end);
        }

        @Override
        public QueueRead read(SourceQueue source, long offset, int maxCount) {
            beforeRequest.accept("read");
            Queue queue = queue(source.topic(), source.id());
            long end = queue.end;
            List<StoredRemotingMessage> messages = new ArrayList<>();
            if (offset < queue.start) {
                var gap =
                        new QueueRead.Gap(QueueRead.Gap.Kind.DELETED, offset, queue.start, "deleted", ByteString.EMPTY);
                return new QueueRead(messages, Optional.of(gap), end);
            }
            for (long next = offset; next < end && messages.size() < maxCount; next++) {
                ByteString record = Objects.requireNonNull(queue.records.get(next));
                if (record.isEmpty()) {
                    var gap = new QueueRead.Gap(
                            QueueRead.Gap.Kind.DAMAGED, next, next + 1, "its checksum is wrong", record);
                    return new QueueRead(messages, Optional.of(gap), end);
                }
                messages.add(StoredRemotingMessage.decode(record.asReadOnlyByteBuffer()));
            }
            return new QueueRead(messages, Optional.empty(), end);
        }

        @Override
        public void updateTopic(SourceTopic topic) {
            beforeRequest.accept(topic.isSealed() ? "seal" : "unseal");
            if (protectedTopics.contains(topic.name())) {
                throw new SourceException(SourceException.Reason.PERMISSION, "the user may not change " + topic.name());
            }
            writeCount.incrementAndGet();
            topics.put(topic.name(), topic);
        }

        @Override
        public List<String> replicasWithout(List<SourceTopic> wanted) {
            beforeRequest.accept("replicasWithout");
            return topics.values().containsAll(wanted) ? List.of() : List.of(name);
        }

        @Override
        public long clockMillis() {
            return clock.millis();
        }

        @Override
        public Map<String, String> settings() {
            return settings;
        }

        @Override
        public PendingMessages pending(Set<String> pendingTopics, Set<String> groups) {
            return this;
        }

        @Override
        public List<String> unsupported() {
            return List.of();
        }

        @Override
        public List<OpenTransaction> openTransactions() {
            beforeRequest.accept("openTransactions");
            return List.copyOf(openTransactions);
        }

        @Override
        public String checkpoint(Map<String, Set<String>> readers) {
            deadLetterReaders = readers;
            boolean isSealed = topics.values().stream().anyMatch(SourceTopic::isSealed);
            beforeRequest.accept(isSealed ? "checkpoint" : "checkpointBeforeSeal");
            return Integer.toString(pending.size());
        }

        @Override
        public Scan scan(String checkpoint, Map<SourceQueue, Long> ends, BiConsumer<SourceQueue, QueueRead.Gap> onGap) {
            pendingGaps.forEach(gap -> onGap.accept(new SourceQueue("SCHEDULE_TOPIC_XXXX", 0), gap));
            return scan(checkpoint, ends);
        }

        @Override
        public Scan scan(String checkpoint, Map<SourceQueue, Long> recordedEnds) {
            beforeRequest.accept("scan");
            return scanOf(item -> !wasSentSince(checkpoint, item));
        }

        @Override
        public Scan scanSentSince(String checkpoint, BiConsumer<SourceQueue, QueueRead.Gap> onGap) {
            beforeRequest.accept("scanSentSince");
            return scanOf(item -> wasSentSince(checkpoint, item));
        }

        private static boolean wasSentSince(String checkpoint, PendingItem item) {
            return item.group().isEmpty() && item.storedOffset() >= Long.parseLong(checkpoint);
        }

        private Scan scanOf(Predicate<PendingItem> isItem) {
            return new Scan() {
                @Override
                public List<PendingItem> items() {
                    return pending.keySet().stream()
                            .filter(item -> isItem.test(item) && !lateRecalls.contains(item))
                            .toList();
                }

                @Override
                public List<PendingItem> lateRecalls() {
                    return List.copyOf(lateRecalls);
                }

                @Override
                public List<StoredRemotingMessage> load(List<PendingItem> items) {
                    beforeRequest.accept("load");
                    return items.stream()
                            .map(item -> Objects.requireNonNull(pending.get(item)))
                            .toList();
                }

                @Override
                public List<UnexpectedArrival> unexpectedArrivals() {
                    return unexpectedArrivals;
                }
            };
        }
    }
}
