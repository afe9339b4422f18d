package io.argosy.broker.state.store;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.StateMachine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BrokerStateMachineTest {

    private static final byte[] FIRST_KEY = {};
    private static final byte[] LAST_KEY = HexFormat.of().parseHex("ff".repeat(40));

    /** One replica's state over some store. */
    private record Replica(StateStore store, TopicTable topics, QueueIndex queues, BrokerStateMachine machine) {

        static Replica create(StateStore store) {
            ReplicatedState state = ReplicatedState.of(store);
            return new Replica(store, state.topics(), state.queues(), state.machine());
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void storesHaveEqualContentsAfterApplyingTheSameBatches(long seed, @TempDir Path directory) {
        List<LogEntry> log = randomLog(new Random(seed), 1500);
        try (RocksStateStore rocks = RocksStateStore.open(directory.resolve("state"), 16 << 20);
                InMemoryStateStore memory = new InMemoryStateStore()) {
            Replica onRocks = Replica.create(rocks);
            Replica inMemory = Replica.create(memory);
            Random runs = new Random(seed);
            for (int from = 0; from < log.size(); ) {
                int to = Math.min(log.size(), from + 1 + runs.nextInt(20));
                onRocks.machine.apply(log.subList(from, to));
                inMemory.machine.apply(log.subList(from, to));
                if (runs.nextInt(20) == 0) {
                    onRocks.machine.flush();
                }
                from = to;
            }

            assertThat(contents(rocks)).isEqualTo(contents(memory));
            assertThat(visibleState(onRocks)).isEqualTo(visibleState(inMemory));
        }
    }

    @Test
    void entryTimeIsReportedAfterEachBatchAndBeforeOtherListenersRun() {
        BrokerStateMachine machine = Replica.create(new InMemoryStateStore()).machine;
        List<LogEntry> log = randomLog(new Random(1), 40);
        List<Long> reported = new ArrayList<>();
        List<Long> seenByOtherListener = new ArrayList<>();
        machine.onApplied(entries -> seenByOtherListener.add(reported.get(reported.size() - 1)));
        machine.reportEntryTimeTo(reported::add);

        machine.apply(log.subList(0, 20));
        long first = machine.entryTimeMillis();
        machine.apply(log.subList(20, 40));

        assertThat(reported)
                .containsExactly(0L, first, machine.entryTimeMillis())
                .doesNotHaveDuplicates();
        assertThat(seenByOtherListener).containsExactly(first, machine.entryTimeMillis());
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void replicaWithAnIntermittentlyFullDiskReachesTheSameState(long seed) {
        List<LogEntry> log = randomLog(new Random(seed), 500);
        Replica steady = Replica.create(new InMemoryStateStore());
        steady.machine.apply(log);
        Random random = new Random(seed + 100);
        InMemoryStateStore store = new InMemoryStateStore();
        Replica cramped = Replica.create(store);
        for (int from = 0; from < log.size(); ) {
            List<LogEntry> run = log.subList(from, Math.min(log.size(), from + 1 + random.nextInt(20)));
            store.setDiskFull(random.nextInt(3) == 0);
            for (boolean applied = false; !applied; ) {
                try {
                    cramped.machine.apply(run);
                    applied = true;
                } catch (StateMachine.NoSpaceException e) {
                    cramped.machine.flush();
                    assertThat(cramped.machine.hasFreeDiskSpace()).isFalse();
                    store.setDiskFull(random.nextBoolean());
                }
            }
            assertThat(cramped.machine.hasFreeDiskSpace()).isTrue();
            from += run.size();
        }

        assertThat(visibleState(cramped)).isEqualTo(visibleState(steady));
        assertThat(cramped.topics.version()).isEqualTo(steady.topics.version());
        assertThat(cramped.machine.entryTimeMillis()).isEqualTo(steady.machine.entryTimeMillis());
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    @Tag("R56")
    void repeatedlyKilledReplicaReachesTheSameState(long seed) {
        List<LogEntry> log = randomLog(new Random(seed), 2000);
        Replica steady = Replica.create(new InMemoryStateStore());
        steady.machine.apply(log);
        Random random = new Random(seed + 100);
        InMemoryStateStore store = new InMemoryStateStore();
        Replica killed = Replica.create(store);
        int applied = 0;
        while (applied < log.size()) {
            int to = Math.min(log.size(), applied + 1 + random.nextInt(60));
            killed.machine.apply(log.subList(applied, to));
            applied = to;
            if (random.nextInt(4) == 0) {
                killed.machine.flush();
            }
            if (random.nextInt(8) == 0) {
                store = store.crashAndReopen();
                killed = Replica.create(store);
                applied = (int) killed.machine.durableAppliedIndex();
            }
        }

        assertThat(visibleState(killed)).isEqualTo(visibleState(steady));
        assertThat(killed.topics.version()).isEqualTo(steady.topics.version());
        assertThat(killed.machine.entryTimeMillis()).isEqualTo(steady.machine.entryTimeMillis());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void snapshotInstallYieldsTheSameStateAsFullReplay(boolean rocks, @TempDir Path directory) throws IOException {
        List<LogEntry> log = randomLog(new Random(5), 1500);
        try (StateStore first = rocks ? RocksStateStore.open(directory.resolve("1/state"), 16 << 20) : inMemoryStore();
                StateStore second =
                        rocks ? RocksStateStore.open(directory.resolve("2/state"), 16 << 20) : inMemoryStore()) {
            Replica steady = Replica.create(first);
            Replica behind = Replica.create(second);
            behind.machine.apply(log.subList(0, 300));
            steady.machine.apply(log.subList(0, 1000));

            long index = steady.machine.snapshot(directory.resolve("snapshot"));
            steady.machine.apply(log.subList(1000, 1500));
            behind.machine.restore(directory.resolve("snapshot"));

            assertThat(index).isEqualTo(1000);
            assertThat(behind.machine.durableAppliedIndex()).isEqualTo(1000);
            behind.machine.apply(log.subList(1000, 1500));
            assertThat(visibleState(behind)).isEqualTo(visibleState(steady));
            assertThat(behind.topics.version()).isEqualTo(steady.topics.version());
            assertThat(behind.machine.entryTimeMillis()).isEqualTo(steady.machine.entryTimeMillis());
        }
    }

    private static StateStore inMemoryStore() {
        return new InMemoryStateStore(Feature.LEVEL_FIRST);
    }

    @Test
    @Tag("R40")
    void killedRocksDbReplicaReachesTheSameState(@TempDir Path directory) {
        List<LogEntry> log = randomLog(new Random(77), 1200);
        Replica steady = Replica.create(new InMemoryStateStore());
        steady.machine.apply(log);
        Random random = new Random(78);
        int applied = 0;
        while (true) {
            try (RocksStateStore store = RocksStateStore.open(directory.resolve("state"), 16 << 20)) {
                Replica replica = Replica.create(store);
                applied = (int) replica.machine.durableAppliedIndex();
                int stop = Math.min(log.size(), applied + 300);
                while (applied < stop) {
                    int to = Math.min(stop, applied + 1 + random.nextInt(30));
                    replica.machine.apply(log.subList(applied, to));
                    applied = to;
                    if (random.nextInt(8) == 0) {
                        replica.machine.flush();
                        assertThat(replica.machine.durableAppliedIndex()).isEqualTo(applied);
                    }
                }
                if (applied == log.size()) {
                    assertThat(visibleState(replica)).isEqualTo(visibleState(steady));
                    return;
                }
            }
        }
    }

    @Test
    @Tag("R59")
    void entryTimestampsAreMonotonic() {
        LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
        leader.commit(new CreateTopic(1000, "t", 1, Duration.ofHours(1)));
        leader.commit(batch(1, 0, 500, ClientHash.NONE, "id"));

        assertThat(leader.machine.entryTimeMillis()).isEqualTo(1000);
        assertThat(leader.messages(1, 0))
                .extracting(StoredMessage::timestampMillis)
                .containsExactly(1000L);
    }

    @Test
    @Tag("R60")
    void unknownEntryStopsTheReplica() {
        LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
        ByteBuffer unknownKind = ByteBuffer.allocate(10).put(0, (byte) 99);
        ByteBuffer noApplier = ByteBuffer.allocate(10).put(0, Command.Kind.CONSUME.code());
        ByteBuffer unknownVersion =
                ByteBuffer.allocate(40).put(0, Command.Kind.PUBLISH.code()).put(1, (byte) 2);
        for (ByteBuffer payload : List.of(unknownKind, noApplier, unknownVersion, ByteBuffer.allocate(3))) {
            assertThatThrownBy(() -> leader.machine.apply(List.of(LogEntry.of(1, 1, EntryType.COMMAND, payload))))
                    .isInstanceOf(IllegalStateException.class);
        }
        assertThat(leader.store.appliedIndex()).isZero();
    }

    @Test
    void gapInTheLogStopsTheReplica() {
        LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());

        assertThatThrownBy(
                        () -> leader.machine.apply(List.of(LogEntry.of(2, 1, EntryType.NOOP, ByteBuffer.allocate(0)))))
                .isInstanceOf(IllegalStateException.class);
    }

    @Test
    void readersAreNotifiedOnceMessagesAreReadable() {
        LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
        List<String> told = new ArrayList<>();
        leader.queues.addAppendListener((topicId, queueId, end) ->
                told.add(topicId + "/" + queueId + ":" + end + "=" + leader.queues.maxOffset(topicId, queueId)));
        leader.commit(new CreateTopic(1, "t", 4, Duration.ofHours(1)));

        leader.commit(batch(1, 2, 1, ClientHash.NONE, "a", "b"));
        leader.commit(batch(1, 2, 1, ClientHash.NONE, "c"));

        assertThat(told).containsExactly("1/2:2=2", "1/2:3=3");
    }

    // ---- fixtures ----

    static PublishBatch batch(int topicId, int queueId, long timeMillis, ClientHash client, String... ids) {
        List<ByteString> messages = new ArrayList<>();
        for (String id : ids) {
            messages.add(textMessage(propertiesWithId(id).setTag("tag" + id.length()), "body of " + id)
                    .build()
                    .toByteString());
        }
        var totalBytes = messages.stream().mapToInt(ByteString::size).sum();
        PublishBatch.Builder batch =
                new PublishBatch.Builder(topicId, queueId, timeMillis, client, messages.size(), totalBytes);
        for (ByteString message : messages) {
            batch.add(message.asReadOnlyByteBuffer(), 0, message.size(), message.size() % 3);
        }
        return batch.build();
    }

    /** Publishes with repeated ids, topics that come and go, trims, and clocks that jump. */
    private static List<LogEntry> randomLog(Random random, int entries) {
        List<LogEntry> log = new ArrayList<>();
        long now = 1_000_000;
        for (int i = 1; i <= entries; i++) {
            now += random.nextInt(200) == 0 ? random.nextInt(70_000) : random.nextInt(300) - 50;
            int roll = random.nextInt(100);
            if (roll < 3 && i != 10) {
                log.add(LogEntry.of(i, 1 + i / 500, EntryType.NOOP, ByteBuffer.allocate(0)));
                continue;
            }
            Command command;
            if (i == 10) {
                command = new RaiseFeatureLevel(now, Feature.LEVEL_SUPPORTED);
            } else if (i <= 3 || roll < 8) {
                command = new CreateTopic(
                        now,
                        "topic" + random.nextInt(6),
                        1 + random.nextInt(5),
                        Duration.ofSeconds(10 + random.nextInt(100)));
            } else if (roll < 10) {
                command = new DeleteTopic(now, "topic" + random.nextInt(6));
            } else if (roll < 12) {
                command = new TrimLog(now, random.nextInt(i));
            } else {
                String[] ids = new String[1 + random.nextInt(4)];
                for (int k = 0; k < ids.length; k++) {
                    ids[k] = "id" + random.nextInt(300);
                }
                ClientHash client = random.nextInt(10) == 0 ? ClientHash.NONE : ClientHash.of("c" + random.nextInt(2));
                command = batch(1 + random.nextInt(10), random.nextInt(5), now, client, ids);
            }
            log.add(LogEntry.of(i, 1 + i / 500, EntryType.COMMAND, command.encode()));
        }
        return log;
    }

    private static List<String> contents(StateStore store) {
        List<String> lines = new ArrayList<>();
        for (Family family : Family.values()) {
            store.scan(family, FIRST_KEY, LAST_KEY, (key, value) -> {
                String line = family + " " + HexFormat.of().formatHex(key) + " "
                        + HexFormat.of().formatHex(value);
                // The one key that a store keeps for itself.
                if (!new String(key, StandardCharsets.US_ASCII).equals("applied-index")) {
                    lines.add(line);
                }
                return true;
            });
        }
        return lines;
    }

    /** Excludes obsolete keys, which replicas remove at different times. */
    private static List<String> visibleState(Replica replica) {
        List<String> lines = new ArrayList<>();
        for (TopicView topic : replica.topics.all()) {
            lines.add(topic.toString());
            for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
                lines.add(topic.name() + "/" + queueId + " "
                        + replica.queues.minOffset(topic.topicId(), queueId) + ".."
                        + replica.queues.maxOffset(topic.topicId(), queueId) + " "
                        + replica.queues.locate(topic.topicId(), queueId, 0, Integer.MAX_VALUE));
            }
        }
        return lines;
    }
}
