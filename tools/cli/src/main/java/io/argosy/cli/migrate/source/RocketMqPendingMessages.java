package io.argosy.cli.migrate.source;

import io.argosy.cli.migrate.source.SourceBroker.Bounds;
import io.argosy.cli.migrate.source.SourceBroker.ConsumerOffset;
import io.argosy.server.remoting.RemotingJson;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/** The pending messages on a running RocketMQ broker. */
final class RocketMqPendingMessages implements PendingMessages {

    /** The settings that move state into RocksDB, which no request can read, and what that state is. */
    private static final Map<String, String> ROCKSDB_SETTINGS = new TreeMap<>(Map.of(
            "timerRocksDBEnable", "timers",
            "transRocksDBEnable", "transactions",
            "popConsumerKVServiceEnable", "unacknowledged POP messages"));

    // The positions of two numbers in RocketMQ's timer checkpoint.
    private static final int TIMER_READ_TIME = 0;
    private static final int TIMER_QUEUE_OFFSET = 16;

    private final RocketMqBroker broker;
    private final Set<String> topics;
    private final Set<String> groups;
    private final TransactionTracker transactions;

    RocketMqPendingMessages(RocketMqBroker broker, Set<String> topics, Set<String> groups) {
        this.broker = broker;
        this.topics = topics;
        this.groups = groups;
        this.transactions = new TransactionTracker(broker, topics);
    }

    @Override
    public List<String> unsupported() {
        String subject = "RocketMQ broker '" + broker.name() + "' ";
        Map<String, String> settings = broker.settings();
        List<String> problems = new ArrayList<>();
        ROCKSDB_SETTINGS.forEach((setting, state) -> {
            if (Boolean.parseBoolean(settings.get(setting))) {
                problems.add(subject + "keeps " + state + " in RocksDB, where they cannot be read. Let them finish, and"
                        + " set " + setting + "=false");
            }
        });
        if (Boolean.parseBoolean(settings.get("enablePopBufferMerge"))) {
            problems.add(subject + "keeps recent POP deliveries in memory, where they cannot be read. Set"
                    + " enablePopBufferMerge=false with 'mqadmin updateBrokerConfig', and wait a minute");
        }
        Set<String> brokerGroups = broker.consumerGroups().keySet();
        Set<String> shared = new TreeSet<>();
        for (ConsumerOffset offset : broker.consumerOffsets()) {
            String name = offset.queue().topic();
            String namesake = name.substring(Math.min(name.length(), SystemTopics.RETRY_PREFIX.length()));
            if (name.startsWith(SystemTopics.retryTopic(offset.group()) + '_')
                    && brokerGroups.contains(namesake)
                    && (groups.contains(offset.group()) || groups.contains(namesake))) {
                shared.add(subject + "uses topic '" + name + "' for the retries of two consumer groups, '"
                        + offset.group() + "' and '" + namesake + "'. Let the retries finish, and delete that topic");
            }
        }
        problems.addAll(shared);
        return problems;
    }

    @Override
    public List<OpenTransaction> openTransactions() {
        return transactions.open();
    }

    @Override
    public String checkpoint(Map<String, Set<String>> readers) {
        return broker.channel()
                .onOneMaster("read the positions of pending messages", () -> readCheckpoint(readers))
                .encode();
    }

    /**
     * Reads each position before the ends of the queues that it feeds. A message that RocketMQ moves meanwhile is then
     * seen twice, which a scan recognizes, and is never missed.
     */
    private PendingCheckpoint readCheckpoint(Map<String, Set<String>> readers) {
        Map<String, String> settings = broker.settings();
        Map<SourceQueue, Long> starts = new TreeMap<>();

        List<Long> levels = parseLevels(settings.getOrDefault("messageDelayLevel", ""));
        RemotingJson delivered = broker.query("read the delay offsets", SourceRequest.GET_DELAY_OFFSETS)
                .getObject("offsetTable");
        for (int id = 0; id < levels.size(); id++) {
            starts.put(new SourceQueue(SystemTopics.DELAY_LEVELS, id), delivered.getLong(String.valueOf(id + 1)));
        }

        long timerReadMillis = 0;
        long timerSlotMillis = 0;
        if (Boolean.parseBoolean(settings.get("timerWheelEnable"))) {
            ByteBuffer timers = broker.channel()
                    .call("read the timer checkpoint", SourceRequest.of(SourceRequest.GET_TIMER_CHECKPOINT))
                    .body()
                    .asReadOnlyByteBuffer()
                    .slice();
            timerReadMillis = timers.getLong(TIMER_READ_TIME);
            timerSlotMillis = Long.parseLong(settings.getOrDefault("timerPrecisionMs", "1000"));
            starts.put(SystemTopics.TIMERS, timers.getLong(TIMER_QUEUE_OFFSET));
        }

        addConsumedQueues(starts, readers);
        broker.awaitIndexing();
        List<SourceQueue> queues = List.copyOf(starts.keySet());
        List<Bounds> bounds = broker.reader().bounds(queues);
        Map<SourceQueue, Bounds> ranges = new TreeMap<>();
        for (int i = 0; i < queues.size(); i++) {
            Bounds retained = bounds.get(i);
            long start = Math.max(starts.getOrDefault(queues.get(i), 0L), retained.start());
            if (retained.end() > 0) {
                ranges.put(queues.get(i), new Bounds(Math.min(start, retained.end()), retained.end()));
            }
        }
        return new PendingCheckpoint(timerReadMillis, timerSlotMillis, levels, ranges);
    }

    /** Adds the queues whose position is a consumer offset: those of the groups, and POP's revive queues. */
    private void addConsumedQueues(Map<SourceQueue, Long> starts, Map<String, Set<String>> readers) {
        List<ConsumerOffset> offsets = broker.offsetsOf(
                group -> group.equals(SystemTopics.REVIVE_GROUP) || !SystemTopics.isSystemGroup(group));
        Map<String, SourceConsumerGroup> brokerGroups = broker.consumerGroups();
        GroupTopics groupTopics = new GroupTopics(topics, groups, brokerGroups.keySet());
        String revive = SystemTopics.REVIVE_PREFIX + broker.cluster();

        Map<SourceQueue, Long> committed = new TreeMap<>();
        Map<SourceQueue, Set<String>> committers = new TreeMap<>();
        for (ConsumerOffset offset : offsets) {
            String topic = offset.queue().topic();
            if (topic.equals(revive) && offset.group().equals(SystemTopics.REVIVE_GROUP)) {
                // This group commits the last processed offset instead of the next one.
                committed.put(offset.queue(), offset.offset() + 1);
            } else if (groupTopics
                    .ownerOf(topic)
                    .filter(owner -> owner.kind() == PendingItem.Kind.DEAD_LETTER
                            || owner.group().equals(offset.group()))
                    .isPresent()) {
                committed.merge(offset.queue(), offset.offset(), Math::min);
                committers.computeIfAbsent(offset.queue(), _ -> new TreeSet<>()).add(offset.group());
            }
        }
        committers.forEach((queue, found) -> {
            if (!found.containsAll(readers.getOrDefault(queue.topic(), Set.of()))) {
                committed.put(queue, 0L);
            }
        });
        for (SourceTopic topic : broker.topics().values()) {
            if (topic.name().equals(revive) || groupTopics.ownerOf(topic.name()).isPresent()) {
                // A sealed retry topic no longer shows its queue count.
                int configured = groupTopics
                        .ownerOf(topic.name())
                        .filter(owner -> owner.kind() == PendingItem.Kind.RETRY)
                        .map(owner -> brokerGroups.get(owner.group()))
                        .map(SourceConsumerGroup::retryQueues)
                        .orElse(1);
                int count = Math.max(Math.max(1, configured), Math.max(topic.readQueues(), topic.writeQueues()));
                for (int id = 0; id < count; id++) {
                    starts.put(new SourceQueue(topic.name(), id), 0L);
                }
            }
        }
        starts.putAll(committed);
    }

    private List<Long> parseLevels(String text) {
        List<Long> levels = new ArrayList<>();
        for (String level : text.strip().split(" +", -1)) {
            if (!level.matches("\\d{1,9}[smhd]")) {
                throw new SourceException(
                        SourceException.Reason.UNSUPPORTED,
                        "cannot read messageDelayLevel '" + text + "' of RocketMQ broker '" + broker.name()
                                + "'. Write each level as a number followed by s, m, h or d");
            }
            levels.add(
                    Duration.parse((level.endsWith("d") ? "P" : "PT") + level).toMillis());
        }
        return levels;
    }

    @Override
    public Scan scan(
            String checkpoint, Map<SourceQueue, Long> recordedEnds, BiConsumer<SourceQueue, QueueRead.Gap> onGap) {
        GroupTopics groupTopics =
                new GroupTopics(topics, groups, broker.consumerGroups().keySet());
        return PendingScan.run(
                broker, topics, groups, groupTopics, PendingCheckpoint.decode(checkpoint), recordedEnds, onGap);
    }

    @Override
    public Scan scanSentSince(String checkpoint, BiConsumer<SourceQueue, QueueRead.Gap> onGap) {
        return PendingScan.ofSentSince(broker, topics, PendingCheckpoint.decode(checkpoint), onGap);
    }

    @Override
    public Scan scan(String checkpoint, Map<SourceQueue, Long> recordedEnds) {
        return scan(checkpoint, recordedEnds, (queue, gap) -> {
            throw gap.toException(broker.name(), queue, "Make another replica the master, or skip it with --skip");
        });
    }
}
