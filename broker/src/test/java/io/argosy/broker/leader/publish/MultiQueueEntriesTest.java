package io.argosy.broker.leader.publish;

import static io.argosy.broker.BrokerFixtures.anonymousContext;
import static io.argosy.broker.leader.publish.CompactBatches.batch;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.BatchWrites;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.api.BatchPublisher;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.timer.DelayedMessageAdmission;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Command.Kind;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.proto.v2.Message;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import io.argosy.wire.batch.BodyCompressionCodec;
import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.batch.CompactBatchBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Requests with small batches for many queues. */
class MultiQueueEntriesTest {

    private static final int QUEUES = 16;
    private static final Path GOLDEN_DATA_PATH = Path.of("src/test/resources/golden/level-14/multi-queue-entries.txt");

    private LeaderFixture leader = leaderAtFeatureLevel(Feature.LEVEL_SUPPORTED);

    private static LeaderFixture leaderAtFeatureLevel(int level) {
        LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
        leader.startAtLevel(level);
        leader.commit(new CreateTopic(1, "orders", QUEUES, Duration.ofDays(1)));
        return leader;
    }

    /** One batch of two messages for each queue. */
    private static List<byte[]> batchPerQueue(int sequence) {
        return IntStream.range(0, QUEUES)
                .mapToObj(queue -> batch(1, queue, sequence, queue + "a" + sequence, queue + "b" + sequence))
                .collect(Collectors.toCollection(ArrayList::new));
    }

    /** Returns the base offset or the error code of each batch. */
    private List<String> publish(List<byte[]> batches) {
        return publish(leader.batchPublisher(), batches);
    }

    private static List<String> publish(CompactBatchPublisher target, List<byte[]> batches) {
        Map<Integer, String> results = new TreeMap<>();
        BatchPublisher.Writer request =
                target.openWriter(anonymousContext("c", "", "", "", "", 0), "orders", batches.size());
        for (int i = 0; i < batches.size(); i++) {
            int ordinal = i;
            BatchWrites.publish(
                    request,
                    batches.get(i),
                    outcome -> assertThat(results.put(ordinal, formatOutcome(outcome)))
                            .isNull());
        }
        request.flush();
        assertThat(results).hasSameSizeAs(batches);
        return List.copyOf(results.values());
    }

    private static String formatOutcome(Outcome<Long> outcome) {
        return outcome instanceof Outcome.Done<Long> done
                ? done.result().toString()
                : outcome.error().map(rejection -> rejection.code().name()).orElse("unknown");
    }

    private List<Kind> publishCommandKinds() {
        return leader.raft.entries().stream()
                .filter(entry -> entry.type() == EntryType.COMMAND)
                .map(entry -> Command.kindOf(entry.payload()))
                .filter(kind -> kind != Kind.RAISE_LEVEL && kind != Kind.CREATE_TOPIC)
                .toList();
    }

    private List<String> bodies(int queueId) throws IOException {
        List<String> bodies = new ArrayList<>();
        for (StoredMessage message : leader.messages(1, queueId)) {
            assertThat(message.offset()).isEqualTo(bodies.size());
            bodies.add(Message.parseFrom(message.bytes()).getBody().toStringUtf8());
        }
        return bodies;
    }

    @Test
    void smallBatchesShareAnEntryAndEachQueueHasOnlyItsOwnMessages() throws IOException {
        assertThat(publish(batchPerQueue(1))).containsOnly("0");
        assertThat(publish(batchPerQueue(2))).containsOnly("2");

        assertThat(publishCommandKinds()).containsExactly(Kind.PUBLISH_MULTI, Kind.PUBLISH_MULTI);
        assertThat(bodies(7)).containsExactly("7a1", "7b1", "7a2", "7b2");
        assertThat(leader.compactBatchApplier.storedMessageCounters().messages())
                .isEqualTo(4 * QUEUES);
    }

    @Test
    void multiQueueRequestIsCountedAsProducerActivity() {
        PublishTopicResolver door = LeaderFixture.topicResolver(
                leader.proposer, leader.state, leader.autoCreate, leader.gate, leader.clock);
        DelayedMessageAdmission delays =
                new DelayedMessageAdmission("g1", leader.features, leader.pendingTable, any -> Optional.empty());

        publish(
                new CompactBatchPublisher(leader.proposer, door, leader.features, delays, leader.clock),
                batchPerQueue(1));

        assertThat(publishCommandKinds()).containsExactly(Kind.PUBLISH_MULTI);
        assertThat(door.lookupCount()).isPositive();
    }

    @Test
    void responsesToMultiQueueAndSingleQueueEntriesGoThroughTheThrottle() {
        AtomicInteger throttledBytes = new AtomicInteger();
        leader.gate = new WriteGate() {
            @Override
            public Optional<String> rejectionReason() {
                return Optional.empty();
            }

            @Override
            public void respondWithThrottling(int topicId, int sizeBytes, Runnable response) {
                throttledBytes.addAndGet(sizeBytes);
                response.run();
            }
        };

        for (List<byte[]> batches : List.of(batchPerQueue(1), batchPerQueue(2).subList(0, 1))) {
            publish(batches);
            assertThat(throttledBytes.getAndSet(0))
                    .isGreaterThanOrEqualTo(
                            batches.stream().mapToInt(batch -> batch.length).sum());
        }
    }

    @Test
    void belowFeatureLevel14EachBatchHasItsOwnEntry() {
        leader = leaderAtFeatureLevel(Feature.MULTI_QUEUE_ENTRIES.level() - 1);

        assertThat(publish(batchPerQueue(1))).containsOnly("0");
        assertThat(publishCommandKinds()).hasSize(QUEUES).containsOnly(Kind.PUBLISH_COMPACT);
    }

    @Test
    void rejectedBatchDoesNotFailTheOthers() throws IOException {
        List<byte[]> batches = batchPerQueue(1);
        batches.get(1)[batches.get(1).length - 1] ^= 1;
        batches.set(2, batch(1, QUEUES, 1, "no such queue"));
        batches.set(3, batch(1, 3, 1, ""));

        List<String> results = publish(batches);

        assertThat(results.subList(0, 4))
                .containsExactly("0", "MESSAGE_CORRUPTED", "TOPIC_NOT_FOUND", "MESSAGE_BODY_EMPTY");
        assertThat(results.subList(4, QUEUES)).containsOnly("0");
        assertThat(bodies(1)).isEmpty();
        assertThat(bodies(4)).containsExactly("4a1", "4b1");
    }

    @Test
    void everyBatchIsRejectedWhileTheTopicOrTheLogAcceptsNothing() {
        leader.raft.rejectProposalsWith(new ProposeResult.Busy("full"));
        assertThat(publish(batchPerQueue(1))).containsOnly("TOO_MANY_REQUESTS");

        leader.raft.acceptAllProposals();
        leader.gate = LeaderFixture.rejectingWriteGate("orders", "full");
        assertThat(publish(batchPerQueue(1))).containsOnly("TOO_MANY_REQUESTS");
        assertThat(publishCommandKinds()).isEmpty();
    }

    @Test
    void largeBatchesStayInOrderAndEntrySizeIsBounded() throws IOException {
        List<byte[]> batches = new ArrayList<>();
        List<String> sent = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            sent.add(i + "x".repeat(i == 30 ? 9000 : 2000));
            batches.add(batch(1, 0, i + 1, sent.get(i)));
        }

        publish(batches);

        assertThat(bodies(0)).isEqualTo(sent);
        assertThat(publishCommandKinds())
                .containsExactly(Kind.PUBLISH_MULTI, Kind.PUBLISH_MULTI, Kind.PUBLISH_COMPACT, Kind.PUBLISH_MULTI);
    }

    @Test
    void retriesOfSingleAndMultiQueueEntriesAreDeduplicatedAfterARestart() throws IOException {
        publish(batchPerQueue(1));
        publish(List.of(batch(1, 5, 2, "5a2", "5b2")));
        leader.store.flush();
        leader = new LeaderFixture(leader.store, leader.raft.entries());

        assertThat(publish(List.of(batchPerQueue(1).get(7)))).containsExactly("0");
        assertThat(publish(batchPerQueue(2))).containsOnly("2");
        assertThat(publish(batchPerQueue(2))).containsOnly("2");
        assertThat(publish(batchPerQueue(1))).containsOnly("ILLEGAL_MESSAGE_ID");
        assertThat(bodies(5)).containsExactly("5a1", "5b1", "5a2", "5b2");
        assertThat(bodies(7)).containsExactly("7a1", "7b1", "7a2", "7b2");
    }

    @Test
    void compressedAndTaggedBatchesOfOneEntryAreDecodedIndependently() throws IOException {
        List<byte[]> batches = batchPerQueue(1);
        for (int queue = 1; queue <= 2; queue++) {
            CompactBatchBuilder builder = new CompactBatchBuilder(new byte[8], "");
            builder.add(ByteBuffer.wrap(("" + queue).repeat(500).getBytes(UTF_8)));
            batches.set(queue, CompactBatches.sealToBytes(builder, BodyCompressionCodec.LZ4, 1, queue, 1));
        }
        batches.set(3, CompactBatches.taggedBatch(1, 3, 1, "blue", "colour"));

        publish(batches);

        assertThat(publishCommandKinds()).containsExactly(Kind.PUBLISH_MULTI);
        assertThat(bodies(1)).containsExactly("1".repeat(500));
        assertThat(bodies(2)).containsExactly("2".repeat(500));
        assertThat(leader.queues.locate(1, 3, 0, 1).get(0).tagHash(0)).isEqualTo(BytesHash.ofTag("blue"));
    }

    @Test
    void logAndStateWrittenAtFeatureLevel14AreReadable() throws IOException {
        if (!Files.exists(GOLDEN_DATA_PATH) && "write".equals(System.getProperty("argosy.golden"))) {
            writeGoldenRows();
        }
        StateStore store = new InMemoryStateStore(Feature.LEVEL_FIRST);
        List<LogEntry> log = new ArrayList<>();
        try (StateStore.Batch rows = store.newBatch()) {
            for (String line : Files.readAllLines(GOLDEN_DATA_PATH)) {
                String[] fields = line.split(" ", -1);
                byte[] value = HexFormat.of().parseHex(fields[2]);
                if (fields[0].equals("entry")) {
                    log.add(LogEntry.of(log.size() + 1, 1, EntryType.valueOf(fields[1]), ByteBuffer.wrap(value)));
                } else {
                    rows.put(Family.valueOf(fields[0]), HexFormat.of().parseHex(fields[1]), value);
                }
            }
            store.write(rows, log.size());
        }
        store.flush();
        leader = new LeaderFixture(store, log);

        assertThat(publish(batchPerQueue(2)).subList(6, QUEUES)).containsOnly("2");
        assertThat(bodies(5)).containsExactly("5a1", "5b1", "5a2", "5b2", "alone");
        assertThat(bodies(7)).containsExactly("7a1", "7b1", "7a2", "7b2");
    }

    /** Every kind of journal record, an index row with two runs, and both kinds of producer rows. */
    private void writeGoldenRows() throws IOException {
        leader.startAtLevel(Feature.MULTI_QUEUE_ENTRIES.level());
        publish(batchPerQueue(1));
        publish(batchPerQueue(2));
        publish(List.of(batch(1, 5, 3, "alone")));
        HexFormat hex = HexFormat.of();
        List<String> lines = new ArrayList<>();
        for (LogEntry entry : leader.raft.entries()) {
            byte[] payload = new byte[entry.payloadBytes()];
            entry.payload().get(payload);
            lines.add("entry " + entry.type() + " " + hex.formatHex(payload));
        }
        byte[] end = new byte[64];
        Arrays.fill(end, (byte) 0xff);
        for (Family family : Family.values()) {
            leader.store.scan(
                    family,
                    new byte[0],
                    end,
                    (key, value) -> lines.add(family + " " + hex.formatHex(key) + " " + hex.formatHex(value)));
        }
        Files.createDirectories(GOLDEN_DATA_PATH.resolveSibling(""));
        Files.write(GOLDEN_DATA_PATH, lines);
    }
}
