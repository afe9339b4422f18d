package io.argosy.broker.log.search;

import static io.argosy.broker.TestProtos.parse;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.TestProtos.sendRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.Seeds;
import io.argosy.broker.leader.publish.CompactBatches;
import io.argosy.broker.leader.retention.TrimFixture;
import io.argosy.broker.log.BloomFilter;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.log.search.MessageHistory.EventType;
import io.argosy.broker.state.command.CancelPendingMessage;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.CopyPendingToStore;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishMultiQueue;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.command.ReleasePendingBatch;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.message.RecordBatchExpander;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.queue.MessageHashes;
import io.argosy.broker.state.queue.PublishOutcome;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.RecordCodec;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.broker.state.release.ConditionalEnqueueApplier;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.transaction.TransactionFixture;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.batch.CompactBatchBuilder.HeaderFields;
import io.argosy.wire.batch.MessageIdFormatter;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Searches in the log of one replica, with filters, without them, and with damaged ones. */
class MessageSearchTest {

    private static final long LOG_BYTES_PER_INDEX_PART = 4 << 10;

    @TempDir
    private Path directory;

    /** Keys of messages that wait, which is what a scan of their family visits. */
    private final AtomicLong scannedKeyCount = new AtomicLong();

    private final InMemoryStateStore store = new InMemoryStateStore();
    private final LeaderFixture leader = new LeaderFixture(scanCountingStore(store, scannedKeyCount));
    private final FaultyLog log = new FaultyLog(leader.raft.log());
    private final MessageLog messageLog = new MessageLog(() -> log);
    private Optional<LogIndexer> indexer = Optional.empty();
    private long logBytesPerIndexPart = LOG_BYTES_PER_INDEX_PART;
    private volatile boolean writeRateIsHigh;
    private LongSupplier nanoClock = () -> 0;

    @AfterEach
    void stop() throws IOException {
        if (indexer.isPresent()) {
            indexer.get().close();
        }
    }

    private static StateStore scanCountingStore(StateStore store, AtomicLong visited) {
        return (StateStore) Proxy.newProxyInstance(
                StateStore.class.getClassLoader(), new Class<?>[] {StateStore.class}, (proxy, method, arguments) -> {
                    if (method.isDefault()) {
                        return InvocationHandler.invokeDefault(proxy, method, arguments);
                    }
                    if (!method.getName().startsWith("scan") || arguments[0] != StateStore.Family.META) {
                        return method.invoke(store, arguments);
                    }
                    Object[] counted = arguments.clone();
                    @SuppressWarnings("unchecked")
                    BiPredicate<byte[], byte[]> visitor = (BiPredicate<byte[], byte[]>) arguments[3];
                    counted[3] = (BiPredicate<byte[], byte[]>) (key, value) -> {
                        visited.incrementAndGet();
                        return visitor.test(key, value);
                    };
                    return method.invoke(store, counted);
                });
    }

    private MessageSearch search() {
        if (indexer.isEmpty()) {
            indexer = Optional.of(LogIndexer.start(
                    leader.raft,
                    messageLog,
                    leader.clock,
                    new FileSystemDisk(),
                    directory,
                    logBytesPerIndexPart,
                    bytes -> writeRateIsHigh));
        }
        return new MessageSearch(
                indexer.get(),
                leader.raft,
                messageLog,
                new MessageSearch.SearchSources(
                        leader.topics,
                        leader.queues,
                        new QueueReader(messageLog, leader.topics, leader.state.queues()),
                        leader.pendingTable),
                nanoClock);
    }

    /** Until all but the last entries have their filter. */
    private void awaitIndex() {
        MessageSearch search = search();
        await().until(() -> search.index().files().ranges().values().stream()
                        .mapToLong(IndexedLogRange::logBytes)
                        .sum()
                > leader.raft.status().logBytes() - 3 * LOG_BYTES_PER_INDEX_PART);
    }

    private static String id(int number) {
        return MessageIdFormatter.format(7, MessageIdFormatter.toMessageIdSeconds(1_700_000_000_000L), number);
    }

    private Code send(String topic, String id, String key, SystemProperties.Builder more) {
        return send(topic, id, key, more, 1);
    }

    private Code send(String topic, String id, String key, SystemProperties.Builder more, int bodyBytes) {
        return leader.send(sendRequest(Message.newBuilder()
                        .setTopic(resource(topic))
                        .setSystemProperties(more.setMessageId(id).addKeys(key))
                        .putUserProperties("number", id.substring(30))
                        .setBody(ByteString.copyFrom(new byte[bodyBytes]))))
                .getStatus()
                .getCode();
    }

    private void send(String topic, int number, String key) {
        assertThat(send(topic, id(number), key, SystemProperties.newBuilder())).isEqualTo(Code.OK);
    }

    /** As our own clients send them. */
    private void sendBatch(String topic, int first, List<String> keys) {
        ByteBuffer payload = batch(topic, 0, first, keys).bytes();
        leader.raft.propose(payload, LogEntry.crcOf(payload), result -> {});
    }

    /** In one entry, each message in a batch of its own, for alternating queues. */
    private void sendToManyQueues(String topic, int first, List<String> keys) {
        leader.commit(new PublishMultiQueue(
                leader.nowMillis.get(),
                IntStream.range(0, keys.size())
                        .mapToObj(i -> batch(topic, i % 3, first + i, List.of(keys.get(i))))
                        .toList()));
    }

    private CompactBatch batch(String topic, int queueId, int first, List<String> keys) {
        CompactBatchBuilder builder = new CompactBatchBuilder(new byte[1 << 16], "host");
        for (String key : keys) {
            builder.add(
                    ByteBuffer.wrap("in a batch".getBytes(StandardCharsets.UTF_8)),
                    Optional.empty(),
                    List.of(key),
                    Map.of());
        }
        long bornMillis = 1_700_000_000_000L;
        var header = new HeaderFields(
                queueId, 7, first + 1, bornMillis, MessageIdFormatter.toMessageIdSeconds(bornMillis), first);
        byte[] batch = builder.seal(header).toByteBuffer().array();
        CompactBatch.writeTimestampAndTopicId(batch, 0, leader.nowMillis.get(), topicId(topic));
        return CompactBatch.of(ByteBuffer.wrap(batch));
    }

    private MessageSearchQuery query(String topic, String key, boolean newestFirst, int limit, String next) {
        return new MessageSearchQuery(
                "", Set.of(topicId(topic)), key, MessageFilter.ALL, 0, Long.MAX_VALUE, newestFirst, limit, next);
    }

    private static String idOf(MessageSearchHit message) {
        return parse(Message.parser(), message.bytes()).getSystemProperties().getMessageId();
    }

    private List<String> searchAllPages(String topic, String key, boolean newestFirst, int limit) {
        List<String> found = new ArrayList<>();
        String next = "";
        do {
            MessageSearch.Page page = search().find(query(topic, key, newestFirst, limit, next));
            assertThat(page.messages()).hasSizeLessThanOrEqualTo(limit);
            page.messages().forEach(message -> found.add(idOf(message)));
            next = page.nextPageToken();
        } while (!next.isEmpty());
        return found;
    }

    @ParameterizedTest
    @CsvSource({"1, false", "2, false", "100, false", "1, true", "2, true", "100, true"})
    void copiedAndDelayedMessagesAreFoundInLogOrderAfterTheirEntriesAreTrimmed(int limit, boolean moved) {
        store.setFeatureLevel(moved ? Feature.LEVEL_SUPPORTED : Feature.HISTORY_FILES.level() - 1);
        leader.features.reload(store);
        send("orders", 0, "k");
        sendBatch("orders", 1, List.of("k", "other", "k"));
        SystemProperties.Builder delayed = SystemProperties.newBuilder()
                .setMessageType(MessageType.DELAY)
                .setDeliveryTimestamp(Timestamp.newBuilder().setSeconds(leader.nowMillis.get() / 1000 + 3600));
        assertThat(send("orders", id(4), "k", delayed)).isEqualTo(Code.OK);
        sendToManyQueues("orders", 5, List.of("k", "k", "other", "k"));
        if (moved) {
            TrimFixture.moveAndTrimWholeLog(leader);
        } else {
            TrimFixture.saveMessagesAndTrimWholeLog(leader);
        }
        send("orders", 9, "k");
        List<String> expected = IntStream.of(0, 1, 3, 4, 5, 6, 8, 9)
                .mapToObj(MessageSearchTest::id)
                .toList();

        assertThat(searchAllPages("orders", "k", false, limit)).isEqualTo(expected);
        assertThat(searchAllPages("orders", "k", true, limit)).isEqualTo(reversed(expected));
        assertThat(searchAllPages("orders", "", false, limit)).hasSize(9);
        MessageSearchQuery byId =
                new MessageSearchQuery(id(7), Set.of(), "", MessageFilter.ALL, 0, Long.MAX_VALUE, false, limit, "");
        assertThat(search().find(byId).messages()).map(MessageSearchTest::idOf).containsExactly(id(7));

        // Every page now reaches its time limit at once.
        AtomicLong nanos = new AtomicLong();
        nanoClock = () -> nanos.addAndGet(Duration.ofMinutes(1).toNanos());
        assertThat(searchAllPages("orders", "k", false, limit)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void kafkaRecordsAreFoundByKeyAndIdInTheIndexedLogAndAfterATrim(boolean trimmed) {
        send("orders", 0, "other");
        TestRecordBatch batch =
                TestRecordBatch.of("no key").add(1, new byte[] {'k'}, null).codec(RecordCodec.GZIP);
        List<PublishRecords> parts = IntStream.range(0, 2)
                .mapToObj(
                        i -> new PublishRecords(leader.nowMillis.get(), topicId("orders"), i, 0, -1 - i, batch.build()))
                .toList();
        ByteBuffer payload = PublishRecords.encodeAll(parts);
        leader.raft.propose(payload, LogEntry.crcOf(payload), result -> {});
        assertThat(send("orders", id(1), "other", SystemProperties.newBuilder(), 20_000))
                .isEqualTo(Code.OK);
        awaitIndex();
        if (trimmed) {
            TrimFixture.moveAndTrimWholeLog(leader);
        }

        List<String> ids = parts.stream()
                .map(part -> RecordBatchExpander.messageId(part, 1))
                .toList();
        assertThat(searchAllPages("orders", "k", false, 1)).isEqualTo(ids);
        assertThat(searchAllPages("orders", "k", true, 1)).isEqualTo(reversed(ids));
        assertThat(searchAllPages("orders", "", true, 1)).hasSize(6).containsAll(ids);
        assertThat(search().find(queryById(ids.get(1))).messages())
                .map(MessageSearchTest::idOf)
                .containsExactly(ids.get(1));
        assertThat(search().find(queryById(ids.get(1).substring(0, 33) + "2")).messages())
                .isEmpty();
    }

    /** Whatever comes in, in whichever pages it is asked for: each message once, in order. */
    @ParameterizedTest
    @Seeds(ordinary = 1, longRun = 4)
    void searchesFindEachMessageOnce(long seed) throws Exception {
        Random random = new Random(seed);
        List<String> topics = List.of("orders", "bills");
        send("orders", 0, "first");
        send("bills", 1, "first");
        Map<String, List<String>> byTopic =
                Map.of("orders", new ArrayList<>(List.of(id(0))), "bills", new ArrayList<>(List.of(id(1))));
        Map<String, List<String>> withKey = Map.of("orders", new ArrayList<>(), "bills", new ArrayList<>());
        int number = 2;
        while (number < 600) {
            String topic = topics.get(random.nextInt(2));
            List<String> keys = new ArrayList<>();
            for (int i = random.nextInt(3) == 0 ? random.nextInt(1, 20) : 1; i > 0; i--) {
                keys.add("k" + random.nextInt(10));
            }
            if (keys.size() % 3 == 0) {
                sendToManyQueues(topic, number, keys);
            } else if (keys.size() > 1) {
                sendBatch(topic, number, keys);
            } else {
                send(topic, number, keys.get(0));
                if (random.nextInt(5) == 0) {
                    send(topic, number, keys.get(0)); // A retry after a lost response.
                }
            }
            for (String key : keys) {
                byTopic.getOrDefault(topic, List.of()).add(id(number));
                if (key.equals("k3")) {
                    withKey.getOrDefault(topic, List.of()).add(id(number));
                }
                number++;
            }
        }
        for (int round = 0; round < 3; round++) {
            for (String topic : topics) {
                for (int limit : new int[] {1000, 7, 1}) {
                    assertThat(searchAllPages(topic, "", false, limit)).isEqualTo(byTopic.get(topic));
                    assertThat(searchAllPages(topic, "k3", false, limit)).isEqualTo(withKey.get(topic));
                    assertThat(searchAllPages(topic, "", true, limit))
                            .isEqualTo(reversed(byTopic.getOrDefault(topic, List.of())));
                    assertThat(searchAllPages(topic, "k3", true, limit))
                            .isEqualTo(reversed(withKey.getOrDefault(topic, List.of())));
                }
            }
            if (round == 0) {
                awaitIndex();
            } else {
                restartWithCorruptIndex(random);
            }
        }
    }

    @Test
    void movedMessagesAreFoundOnceInBothDirectionsBeforeAndAfterARewrite() {
        for (int first = 0; first < 40; first += 10) {
            send("orders", first, "k");
            sendBatch("orders", first + 1, List.of("k", "k", "k"));
            send("bills", 100 + first, "k");
            sendToManyQueues("orders", first + 4, Collections.nCopies(6, "k"));
            if (first < 30) {
                TrimFixture.moveAndTrimWholeLog(leader);
            }
        }
        List<String> ids =
                IntStream.range(0, 40).mapToObj(MessageSearchTest::id).toList();
        AtomicLong nanos = new AtomicLong();

        for (long nanosPerStep : new long[] {0, Duration.ofMinutes(1).toNanos(), 0}) {
            nanoClock = () -> nanos.addAndGet(nanosPerStep);
            for (String key : List.of("k", "")) {
                for (int limit : new int[] {1, 7, 100}) {
                    assertThat(searchAllPages("orders", key, false, limit)).isEqualTo(ids);
                    assertThat(searchAllPages("orders", key, true, limit)).isEqualTo(reversed(ids));
                }
            }
            TrimFixture.rewriteAllFiles(leader);
        }
        assertThat(ids)
                .allSatisfy(id -> assertThat(search().find(queryById(id)).messages())
                        .map(MessageSearchTest::idOf)
                        .containsExactly(id));
    }

    @ParameterizedTest
    @CsvSource({"true, ''", "true, a", "false, ''", "false, a"})
    void followerOfATopicFindsAndTracesATransactionOnlyOnceItIsCommitted(boolean commits, String key) {
        send("orders", 0, "other");
        var steps = new TransactionFixture(() -> leader);
        var open = steps.begin(steps.init("open"));
        steps.send(open, 0, "a");
        String id = RecordBatchExpander.messageId(
                PublishRecords.decode(leader.messageLog
                        .cachedEntry(leader.raft.status().lastIndex())
                        .orElseThrow()
                        .payload()),
                0);
        MessageSearch.Page before = search().find(query("orders", key, false, 10, ""));
        assertThat(before.messages()).map(MessageSearchTest::idOf).doesNotContain(id);
        assertThat(history(id).events()).isEmpty();

        steps.end(open, commits);

        assertThat(search().find(query("orders", key, false, 10, before.logEndPageToken()))
                        .messages())
                .hasSize(commits ? 1 : 0);
        assertThat(history(id).events()).hasSize(commits ? 1 : 0);
    }

    @Test
    void truncatedMessagesOfABatchAreNotFound() {
        leader.commit(new CreateTopic(1, "orders", 1, Duration.ofDays(3)));
        sendBatch("orders", 0, List.of("k", "k", "k"));

        leader.commit(new DeleteBefore(
                1,
                List.of(new DeleteBefore.StartOffset(
                        leader.state.topics().topic("orders").orElseThrow().topicId(), 0, 2))));

        assertThat(searchAllPages("orders", "k", true, 10)).hasSize(1);
    }

    @Test
    void searchByIdFindsAMovedMessageAlthoughTheLogHasACopy() {
        send("orders", 1, "k");
        TrimFixture.moveAndTrimWholeLog(leader);
        send("bills", 1, "k");

        assertThat(search().find(queryById(id(1))).messages()).hasSize(2);
    }

    @Test
    void movedMessageIsExplainedUntilItIsDeleted() {
        send("orders", 1, "k");
        GroupQueueKey billing = startGroupProgressInQueue();
        TrimFixture.moveAndTrimWholeLog(leader);

        assertThat(eventTypes(id(1))).containsExactly(EventType.STORED);
        assertThat(history(id(1)).groupStatuses())
                .extracting(MessageHistory.GroupStatus::state)
                .containsExactly(MessageHistory.DeliveryState.UNREAD);

        leader.commit(
                new DeleteBefore(1, List.of(new DeleteBefore.StartOffset(billing.topicId(), billing.queueId(), 1))));
        assertThat(search().find(queryById(id(1))).messages()).isEmpty();
        assertThat(searchAllPages("orders", "k", true, 1)).isEmpty();
    }

    @Test
    void searchFailsInsteadOfOmittingTheMessagesOfAMissingFile() throws IOException {
        leader.commit(new CreateTopic(1, "orders", 1, Duration.ofDays(3)));
        for (int number = 0; number < 3; number++) {
            sendBatch("orders", number, List.of("k"));
            TrimFixture.moveAndTrimWholeLog(leader);
        }
        var directory = leader.state.localHistory().directory();
        directory.delete(directory.names().get(1));

        for (String key : List.of("k", "")) {
            for (boolean newestFirst : List.of(false, true)) {
                assertThatThrownBy(() -> searchAllPages("orders", key, newestFirst, 10))
                        .isInstanceOf(RaftNode.NotCommittedException.class);
            }
        }
        assertThatThrownBy(() -> history(id(1))).isInstanceOf(RaftNode.NotCommittedException.class);
    }

    private static List<String> reversed(List<String> all) {
        List<String> turned = new ArrayList<>(all);
        Collections.reverse(turned);
        return turned;
    }

    /** A byte is wrong somewhere in the index, and its last file is cut. */
    private void restartWithCorruptIndex(Random random) throws IOException {
        stop();
        indexer = Optional.empty();
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                byte[] bytes = Files.readAllBytes(file);
                if (bytes.length > 0) {
                    bytes[random.nextInt(bytes.length)] ^= 1;
                    Files.write(file, java.util.Arrays.copyOf(bytes, bytes.length - random.nextInt(bytes.length)));
                }
            }
        }
        awaitIndex();
    }

    @Test
    void recordsOfABatchThatIsMarkedKeylessAreNotRead() {
        send("orders", 0, "k");
        ByteBuffer undecodable =
                TestRecordBatch.of("a").codec(RecordCodec.GZIP).bytes().putInt(RecordBatch.HEADER_BYTES, 0);
        long index = leader.commit(new PublishRecords(
                leader.nowMillis.get(),
                topicId("orders"),
                0,
                0,
                1,
                RecordBatch.of(undecodable).withKeylessMark()));
        logBytesPerIndexPart = leader.raft.status().logBytes();

        await().untilAsserted(() -> assertThat(search().index().files().ranges().values())
                .map(IndexedLogRange::toIndex)
                .containsExactly(index));
        assertThat(searchAllPages("orders", "k", false, 10)).containsExactly(id(0));
    }

    @Test
    void indexRangeEndsEarlyWhenItHasTooManyKeys() {
        logBytesPerIndexPart = Long.MAX_VALUE;
        send("orders", 0, "other");
        TestRecordBatch keys = TestRecordBatch.of();
        IntStream.range(0, LogIndexer.RANGE_HASHES_MAX / 100).forEach(i -> keys.add(1, new byte[] {'k'}, null));
        var records = new PublishRecords(leader.nowMillis.get(), topicId("orders"), 0, 0, 1, keys.build());
        long first = leader.commit(records);
        IntStream.range(0, 100).forEach(i -> leader.commit(records));

        await().untilAsserted(() -> assertThat(search().index().files().ranges().values())
                .map(IndexedLogRange::toIndex)
                .containsExactly(first + 99));
    }

    @Test
    void searchReadsLittleOfTheLog() {
        for (int i = 0; i < 2000; i++) {
            send("orders", i, "order-" + i);
        }
        awaitIndex();

        MessageSearch.Page page = search().find(query("orders", "order-700", true, 10, ""));

        assertThat(page.messages()).extracting(MessageSearchTest::idOf).containsExactly(id(700));
        assertThat(page.readBytes()).isLessThan(leader.raft.status().logBytes() / 10);
        assertThat(search().find(queryById(id(1234))).messages()).hasSize(1);
        assertThat(search().find(queryById(id(5000))).messages()).isEmpty();
    }

    private int topicId(String topic) {
        return leader.topics.topic(topic).orElseThrow().topicId();
    }

    private MessageSearch.Page searchTopics(Set<Integer> topicIds, String key) {
        return search().find(new MessageSearchQuery(
                "", topicIds, key, MessageFilter.ALL, 0, Long.MAX_VALUE, false, 100, ""));
    }

    @Test
    void multiTopicSearchReadsFewEntriesAndExcludesOtherTopics() {
        for (int i = 0; i < 2000; i++) {
            send(List.of("orders", "bills", "hidden").get(i % 3), i, "order-" + i / 3);
        }
        sendBatch("bills", 3000, List.of("other", "order-200"));
        sendBatch("hidden", 3002, List.of("order-200"));
        awaitIndex();
        Set<Integer> topicIds = new HashSet<>(Set.of(topicId("orders"), topicId("bills")));
        IntStream.range(100, 5000).forEach(topicIds::add);

        MessageSearch.Page page = searchTopics(topicIds, "order-200");

        assertThat(page.messages()).extracting(MessageSearchTest::idOf).containsExactly(id(600), id(601), id(3001));
        assertThat(page.readBytes()).isLessThan(leader.raft.status().logBytes() / 10);
    }

    @Test
    void olderPerTopicBloomFiltersRemainUsable() throws IOException {
        send("orders", 1, "order-1");
        send("bills", 2, "order-1");
        // It has one of the two, so that the answer tells whether it was asked, and how.
        ByteBuffer filter = BloomFilter.of(
                new long[] {MessageHashes.ofKeyInTopic(topicId("bills"), StandardCharsets.UTF_8.encode("order-1"))}, 1);
        ByteBuffer file = ByteBuffer.allocate(60 + filter.remaining())
                .putInt(0x41525131)
                .putLong(1)
                .putLong(leader.raft.status().lastIndex())
                .put(new byte[24])
                .putInt(filter.remaining())
                .putInt(0)
                .putInt(LogEntry.crcOf(filter));
        file.putInt(LogEntry.crcOf(file.slice(0, 56))).put(filter);
        Files.write(directory.resolve("0000000001.filters"), file.array());

        assertThat(searchTopics(Set.of(topicId("orders"), topicId("bills")), "order-1")
                        .messages())
                .hasSize(2);
        assertThat(searchTopics(Set.of(topicId("orders")), "order-1").messages())
                .isEmpty();
    }

    /** As the client for Rust writes it. */
    @Test
    void lowerCaseIdIsFound() {
        String id = "01AABBCCDDEEFF00010b3cd0e20000abcd";
        assertThat(send("orders", id, "k", SystemProperties.newBuilder())).isEqualTo(Code.OK);
        for (int i = 0; i < 100; i++) {
            sendBatch("orders", i, List.of("k" + i));
        }
        awaitIndex();

        assertThat(search().find(queryById(id)).messages())
                .extracting(MessageSearchTest::idOf)
                .containsExactly(id);
        assertThat(eventTypes(id)).containsExactly(EventType.STORED);
    }

    private static MessageSearchQuery queryById(String id) {
        return new MessageSearchQuery(id, Set.of(), "", MessageFilter.ALL, 0, Long.MAX_VALUE, false, 100, "");
    }

    @Test
    void searchFiltersByConditionAndTime() {
        send("orders", 0x10, "a");
        leader.nowMillis.addAndGet(60_000);
        long from = leader.nowMillis.get();
        send("orders", 0x11, "b");
        leader.nowMillis.addAndGet(60_000);
        send("orders", 0x12, "c");
        assertThat(findOrders("", MessageFilter.ALL, from, from + 1, true)).containsExactly(id(0x11));
        assertThat(findOrders("", MessageFilter.ofSql("number = '0012'"), 0, Long.MAX_VALUE, false))
                .containsExactly(id(0x12));
    }

    private Stream<String> findOrders(String key, MessageFilter filter, long from, long to, boolean newestFirst) {
        var query = new MessageSearchQuery("", Set.of(topicId("orders")), key, filter, from, to, newestFirst, 9, "");
        return search().find(query).messages().stream().map(MessageSearchTest::idOf);
    }

    @Test
    void keySearchAcceptsAnEndTimeInTheFuture() {
        send("orders", 0x10, "4711");
        long later = leader.nowMillis.get() + 1000;

        for (boolean newestFirst : List.of(true, false)) {
            assertThat(findOrders("4711", MessageFilter.ALL, 0, later, newestFirst))
                    .containsExactly(id(0x10));
        }
    }

    @Test
    void messageHistoryIncludesAllConsumerGroups() {
        send("orders", 1, "4711");
        send("orders", 1, "4711");
        GroupQueueKey billing = startGroupProgressInQueue();
        GroupQueueKey audit = new GroupQueueKey("audit", topicId("orders"), billing.queueId());
        commitConsumerProgress(audit, new ProgressChange.Opened(0));
        long now = leader.nowMillis.get();
        commitConsumerProgress(billing, new ProgressChange.Leased(0, 1, new Lease(1, now + 1000, 5, "c1", 0, true)));
        commitConsumerProgress(billing, new ProgressChange.Leased(0, 1, new Lease(1, now + 100, 5, "", 0, false)));
        commitConsumerProgress(billing, new ProgressChange.Leased(0, 1, new Lease(2, now + 1000, 6, "c2", 0, true)));
        commitConsumerProgress(billing, new ProgressChange.Acked(0, 1));

        MessageHistory life = history(id(1));

        assertThat(life.complete()).isTrue();
        assertThat(life.events())
                .extracting(MessageHistory.Event::type)
                .containsExactly(
                        EventType.STORED,
                        EventType.SENT_AGAIN,
                        EventType.TAKEN,
                        EventType.RETURNED,
                        EventType.TAKEN,
                        EventType.ACKNOWLEDGED);
        assertThat(life.events()).extracting(MessageHistory.Event::client).contains("c1", "c2");
        assertThat(life.groupStatuses())
                .extracting(MessageHistory.GroupStatus::group, MessageHistory.GroupStatus::state)
                .containsExactly(
                        tuple("audit", MessageHistory.DeliveryState.UNREAD),
                        tuple("billing", MessageHistory.DeliveryState.DONE));
    }

    /** Of the group "billing", which has the only message. */
    private GroupQueueKey startGroupProgressInQueue() {
        MessageSearchHit found = search().find(queryById(id(1))).messages().get(0);
        GroupQueueKey queue = new GroupQueueKey("billing", found.topicId(), found.queueId());
        commitConsumerProgress(queue, new ProgressChange.Opened(0));
        return queue;
    }

    /** This replica started later, so only the delivery proves the commit. */
    @ParameterizedTest
    @CsvSource({"30, true", "1500000, false", "-30, false"})
    void commitTimeIsNotInferredFromALaterDelivery(long afterMillis, boolean known) {
        send("orders", 1, "4711");
        GroupQueueKey billing = startGroupProgressInQueue();
        long taken = leader.nowMillis.addAndGet(afterMillis);
        commitConsumerProgress(billing, new ProgressChange.Leased(0, 1, new Lease(1, taken + 1000, 5, "c1", 0, true)));

        assertThat(history(id(1)).events().get(0).committedMillis())
                .isEqualTo(known ? OptionalLong.of(taken) : OptionalLong.empty());
    }

    @Test
    void historyShowsNoRedeliveryAfterTheLastAttempt() {
        send("letters", 9, "k");
        send("orders", 1, "4711");
        GroupQueueKey billing = startGroupProgressInQueue();
        long now = leader.nowMillis.get();
        for (int attempt = 1; attempt <= 2; attempt++) {
            Lease rejected = new Lease(attempt, now + 100, 5, "", 0, Lease.Kind.TIMED, "failure " + attempt);
            commitConsumerProgress(
                    billing, new ProgressChange.Leased(0, 1, new Lease(attempt, now + 1000, 5, "c1", 0, true)));
            commitConsumerProgress(billing, new ProgressChange.Leased(0, 1, rejected));
            // As while it is moved.
            commitConsumerProgress(billing, new ProgressChange.Leased(0, 1, rejected.asReleased(true, now + 60_000)));
        }
        assertThat(history(id(1)).groupStatuses())
                .extracting(MessageHistory.GroupStatus::lastAttempt)
                .containsExactly(true);
        List<MessageHistory.Event> before = history(id(1)).events();

        assertThat(moveToDlq(billing, 5)).isEqualTo(ConditionalEnqueueApplier.Outcome.DONE);

        for (List<MessageHistory.Event> events : List.of(before, history(id(1)).events())) {
            assertThat(events)
                    .filteredOn(event -> event.type() == EventType.RETURNED)
                    .extracting(
                            MessageHistory.Event::failure,
                            MessageHistory.Event::lastAttempt,
                            MessageHistory.Event::dueOrVisibleAtMillis)
                    .containsExactly(tuple("failure 1", false, now + 100), tuple("failure 2", true, 0L));
        }
    }

    private MessageHistory history(String id) {
        return new MessageHistoryExplainer(
                        search(),
                        leader.groupTable,
                        (group, topic) -> Set.of(),
                        (group, attempt) -> attempt >= 2,
                        leader.clock)
                .history(new MessageHistory.Query(id, "", "", topicId -> true));
    }

    private Stream<EventType> eventTypes(String id) {
        return history(id).events().stream().map(MessageHistory.Event::type);
    }

    private void commitConsumerProgress(GroupQueueKey queue, ProgressChange... changes) {
        leader.commit(new UpdateConsumerProgress(
                leader.nowMillis.get(),
                List.of(queue.group()),
                Stream.of(changes).map(change -> new QueueChange(queue, change)).toList()));
    }

    @Test
    void uncommittedHalfMessageIsFound() {
        assertThat(send("bills", id(1), "4711", SystemProperties.newBuilder().setMessageType(MessageType.TRANSACTION)))
                .isEqualTo(Code.OK);

        MessageSearchHit found = search().find(queryById(id(1))).messages().get(0);

        assertThat(found.offset()).isEmpty();
        assertThat(found.dueMillis()).isEmpty();
        assertThat(search().find(query("bills", "4711", true, 9, "")).messages())
                .hasSize(1);
    }

    /** Returns the tickets of these half messages, sent in one entry. */
    private List<Long> storePending(LeaderFixture at, int... numbers) {
        long now = at.nowMillis.get();
        List<byte[]> messages = IntStream.of(numbers)
                .mapToObj(number -> Message.newBuilder()
                        .setSystemProperties(propertiesWithId(id(number)).addKeys("half"))
                        .build()
                        .toByteArray())
                .toList();
        int bytes = messages.get(0).length * numbers.length;
        var client = new PublishBatch.ClientHash(1, 2);
        var batch = new PublishBatch.Builder(topicId("bills"), 0, now, client, numbers.length, bytes);
        messages.forEach(message -> batch.add(ByteBuffer.wrap(message), 0, message.length, 0));
        var command = new StorePendingMessages(
                now, Collections.nCopies(numbers.length, new PendingReleaseCondition.Commit()), batch.build(), "");
        PublishOutcome outcome = at.commit(command, PublishOutcome.class);
        return IntStream.range(0, numbers.length).mapToObj(outcome::offset).toList();
    }

    @Test
    void pendingMessagesBatchedWithDuplicatesKeepTheirOwnHistories() {
        send("bills", 0, "first");
        storePending(leader, 1, 4);
        List<Long> tickets = storePending(leader, 1, 2, 3, 4, 5);

        leader.commit(new CancelPendingMessage(leader.nowMillis.get(), tickets.get(2), topicId("bills")));

        assertThat(searchAllPages("bills", "half", false, 9)).containsExactly(id(1), id(4), id(2), id(5));
        assertThat(eventTypes(id(2))).containsExactly(EventType.WAITS_FOR_COMMIT);
        assertThat(eventTypes(id(3))).containsExactly(EventType.WAITS_FOR_COMMIT, EventType.WITHDRAWN);
        leader.machine.flush();
        assertThat(storePending(new LeaderFixture(leader.store, leader.raft.entries()), 1, 2, 3, 4, 5))
                .as("after a restart")
                .isEqualTo(tickets);
    }

    @Test
    void historyOfABatchedPendingMessageIsReported() {
        send("bills", 1, "first");
        long now = leader.nowMillis.get();
        CompactBatch batch = CompactBatch.of(
                CompactBatches.command(CompactBatches.pendingBatch(9, 0, 1, 0, 0, 0), now, topicId("bills")));
        long first = PendingMessage.ticket(leader.commit(new StorePendingBatch(now, "", "bills", batch)), 0);
        assertThat(searchAllPages("bills", "key1", true, 9)).containsExactly(batch.messageId(1));

        leader.commit(new CancelPendingMessage(now, first + 1, batch.topicId()));
        leader.commit(new ReleasePendingBatch(now + 5, first, batch));
        for (int i = 2; i < 200; i++) {
            send("orders", i, "others");
        }
        awaitIndex();

        assertThat(eventTypes(batch.messageId(1))).containsExactly(EventType.WAITS_FOR_COMMIT, EventType.WITHDRAWN);
        assertThat(history(batch.messageId(2)).events())
                .extracting(MessageHistory.Event::type, MessageHistory.Event::timestampMillis)
                .containsExactly(tuple(EventType.WAITS_FOR_COMMIT, now), tuple(EventType.COMMITTED, now + 5));
        assertThat(search().find(query("bills", "key2", true, 9, "")).messages())
                .singleElement()
                .satisfies(found -> assertThat(found.offset()).isPresent());
    }

    /** More than a broker may hold at once, and time is up again and again. */
    @Test
    void largeMessagesWithOneKeyComeInPages() {
        List<String> sent = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            assertThat(send("orders", id(i), "k", SystemProperties.newBuilder(), 2 << 20))
                    .isEqualTo(Code.OK);
            sent.add(id(i));
        }
        logBytesPerIndexPart = Long.MAX_VALUE; // Nothing has a filter.
        AtomicLong now = new AtomicLong();
        nanoClock = () -> now.addAndGet(Duration.ofSeconds(3).toNanos());

        assertThat(searchAllPages("orders", "k", true, 1000)).isEqualTo(reversed(sent));
        assertThat(searchAllPages("orders", "k", false, 1000)).isEqualTo(sent);
        MessageSearchQuery query = query("orders", "k", true, 1000, "");
        MessageFilter oldest = MessageFilter.ofSql("number = '0000'");
        MessageSearch.Page page = search().find(withFilter(query, oldest, ""));
        for (int pages = 1; page.messages().isEmpty(); pages++) {
            assertThat(page.nextPageToken()).isNotEmpty();
            assertThat(pages).isLessThan(sent.size());
            page = search().find(withFilter(query, oldest, page.nextPageToken()));
        }
        assertThat(page.messages()).extracting(MessageSearchTest::idOf).containsExactly(id(0));
    }

    private static MessageSearchQuery withFilter(MessageSearchQuery query, MessageFilter filter, String next) {
        return new MessageSearchQuery(
                "",
                query.topicIds(),
                query.key(),
                filter,
                0,
                Long.MAX_VALUE,
                query.newestFirst(),
                query.limit(),
                next,
                false);
    }

    private void sendDelayed(int number, int days) {
        var delayed = SystemProperties.newBuilder().setMessageType(MessageType.DELAY);
        delayed.getDeliveryTimestampBuilder().setSeconds(leader.nowMillis.get() / 1000 + 86_400L * days);
        assertThat(send("orders", id(number), "later", delayed)).isEqualTo(Code.OK);
    }

    /** The log ends with the entry that moves all that waits into the state. */
    private void copyPendingToStoreAndTrim() {
        long last = leader.raft.status().lastIndex();
        List<CopyPendingToStore.Message> kept = new ArrayList<>();
        leader.pendingTable.scanMessagesInLog(0, Long.MAX_VALUE, message -> {
            PendingMessage whole = leader.pendingReader.loadPayload(message).orElseThrow();
            return kept.add(new CopyPendingToStore.Message(whole.ticket(), whole.tagHash(), whole.bytes()));
        });
        leader.commit(new CopyPendingToStore(leader.nowMillis.get(), kept, List.of()));
        leader.raft.trim(last);
    }

    /** Time is up after each of them. */
    @Test
    void searchOfPendingMessagesResumesWhereItStopped() {
        int count = 200;
        for (int i = 0; i < count; i++) {
            sendDelayed(i, 1 + i % 7);
        }
        scannedKeyCount.set(0);
        assertThat(searchAllPages("orders", "other", true, 9)).isEmpty();
        assertThat(scannedKeyCount).as("the log has all").hasValue(0);

        copyPendingToStoreAndTrim();
        AtomicLong now = new AtomicLong();
        nanoClock = () -> now.addAndGet(Duration.ofSeconds(3).toNanos());
        for (boolean newestFirst : new boolean[] {true, false}) {
            scannedKeyCount.set(0);
            assertThat(searchAllPages("orders", "other", newestFirst, 9)).isEmpty();
            assertThat(scannedKeyCount).hasValueBetween(count, 3L * count);
            assertThat(searchAllPages("orders", "later", newestFirst, 1000))
                    .hasSize(count)
                    .doesNotHaveDuplicates();
        }
    }

    @Test
    void pendingMessageIsFoundAfterItsLogIsTrimmed() {
        for (int i = 0; i < 3; i++) {
            sendDelayed(i, 3 - i);
        }
        copyPendingToStoreAndTrim();
        send("orders", 3, "later");

        assertThat(search().find(queryById(id(1))).messages())
                .extracting(
                        MessageSearchTest::idOf, message -> message.dueMillis().isPresent())
                .containsExactly(tuple(id(1), true));
        for (int limit : new int[] {1, 9}) {
            assertThat(searchAllPages("orders", "later", false, limit)).containsExactly(id(0), id(1), id(2), id(3));
            assertThat(searchAllPages("orders", "later", true, limit)).containsExactly(id(3), id(2), id(1), id(0));
        }
        assertThat(eventTypes(id(2))).containsExactly(EventType.WAITS_FOR_TIME);
        assertThat(search().find(queryById(id(9))).messages()).isEmpty();
    }

    @Test
    void corruptMessageIsFoundAfterRepair() {
        for (int i = 0; i < 100; i++) {
            send("orders", i, "k" + i);
        }
        long damaged = leader.raft.status().lastIndex() - 50;
        log.corruptIndexes.add(damaged);
        awaitIndex();
        assertThat(searchAllPages("orders", "", true, 1000)).hasSize(99);
        assertThat(searchAllPages("orders", "", false, 1000)).hasSize(99);

        log.corruptIndexes.clear();

        assertThat(search().find(queryById(id(49))).messages()).hasSize(1);
        assertThat(searchAllPages("orders", "k49", true, 9)).containsExactly(id(49));
    }

    @Test
    void backfilledLogIsIndexed() {
        for (int i = 0; i < 200; i++) {
            send("orders", i, "k" + i);
        }
        log.firstAvailableIndex = 150;
        search();
        NavigableMap<Long, IndexedLogRange> parts = search().index().files().ranges();
        await().until(() -> parts.containsKey(150L));

        log.firstAvailableIndex = 0;

        await().until(() -> parts.containsKey(1L));
        awaitIndex();
    }

    @Test
    void unreadableBloomFilterFileIsIgnored() throws IOException {
        Files.createDirectory(directory.resolve("0000000007.filters"));
        for (int i = 0; i < 100; i++) {
            send("orders", i, "k" + i);
        }
        awaitIndex();
        assertThat(searchAllPages("orders", "k7", true, 9)).containsExactly(id(7));
    }

    @Test
    void tailShowsNoDuplicatesFromALaggingReplica() {
        send("orders", 1, "k");
        String ahead =
                SearchPosition.after(leader.raft.status().lastIndex() + 100).toString();

        for (String key : List.of("", "k")) {
            MessageSearch.Page page = search().find(query("orders", key, false, 9, ahead));
            assertThat(page.messages()).isEmpty();
            assertThat(page.nextPageToken()).isEmpty();
            assertThat(page.logEndPageToken()).isEqualTo(ahead);
            assertThat(search().find(query("orders", key, true, 9, ahead)).messages())
                    .hasSize(1);
        }
    }

    @Test
    void atAHighWriteRateTheIndexerReadsOnlyTheTailCacheAndFillsTheGapLater() {
        for (int i = 0; i < 200; i++) {
            send("orders", i, "early");
        }
        log.firstCachedIndex = leader.raft.status().lastIndex() + 1;
        writeRateIsHigh = true;
        LogIndexer index = search().index();
        await().pollInterval(Duration.ofMillis(10)).until(() -> {
            for (int i = 0; i < 20; i++) {
                send("orders", i, "late");
            }
            return !index.files().ranges().isEmpty();
        });
        assertThat(index.files().ranges().firstKey()).isGreaterThanOrEqualTo(log.firstCachedIndex);
        assertThat(log.diskReads).hasValue(0);

        writeRateIsHigh = false;

        long last = index.files().ranges().lastEntry().getValue().toIndex();
        await().until(() -> LongStream.rangeClosed(1, last)
                .allMatch(at -> index.files().ranges().values().stream()
                                .filter(part -> part.fromIndex() <= at && at <= part.toIndex())
                                .count()
                        == 1));
    }

    @Test
    void commitTimeIsUnknownForEntriesFromBeforeStartup() {
        send("orders", 1, "k");
        long before = leader.raft.status().lastIndex();
        LogIndexer index = search().index();
        await().until(() -> {
            send("orders", 2, "k");
            return index.commitTimeOf(leader.raft.status().lastIndex() - 1).isPresent();
        });
        assertThat(index.commitTimeOf(before)).isEmpty();
        awaitIndex();
        assertThat(index.commitTimeOf(before)).isEmpty();
    }

    /** Commands that the applier rejected, and outcomes from before a backward seek, do not count. */
    @Test
    void messageHistoryOmitsCommandsThatHadNoEffect() {
        send("letters", 9, "k");
        send("orders", 1, "4711");
        int topicId = topicId("orders");
        GroupQueueKey billing = startGroupProgressInQueue();
        long now = leader.nowMillis.get();
        Lease lease = new Lease(1, now + 1000, 5, "c1", 0, true);

        commitConsumerProgress(billing, new ProgressChange.Leased(0, 1, lease.asUndelivered()));
        assertThat(history(id(1)).groupStatuses())
                .extracting(MessageHistory.GroupStatus::state)
                .containsExactly(MessageHistory.DeliveryState.UNREAD);

        commitConsumerProgress(billing, new ProgressChange.Leased(0, 1, lease));
        assertThat(moveToDlq(billing, 6)).isEqualTo(ConditionalEnqueueApplier.Outcome.NO_CAUSE);
        assertThat(eventTypes(id(1))).containsExactly(EventType.STORED, EventType.TAKEN);

        assertThat(moveToDlq(billing, 5)).isEqualTo(ConditionalEnqueueApplier.Outcome.DONE);
        assertThat(eventTypes(id(1))).endsWith(EventType.DEAD_LETTER);
        assertThat(deliveryStateInTopic(topicId)).isEqualTo(MessageHistory.DeliveryState.DEAD_LETTER);

        commitConsumerProgress(billing, new ProgressChange.OffsetReset(0, 6));
        commitConsumerProgress(billing, new ProgressChange.Leased(0, 1, new Lease(1, now + 1000, 7, "c1", 0, true)));
        commitConsumerProgress(billing, new ProgressChange.Acked(0, 1));
        assertThat(deliveryStateInTopic(topicId)).isEqualTo(MessageHistory.DeliveryState.DONE);
    }

    @Test
    void historyTellsWhatEachGroupDidWithAnExpiredMessage() {
        leader.send(sendRequest(Message.newBuilder()
                .setTopic(resource("orders"))
                .setSystemProperties(SystemProperties.newBuilder().setMessageId(id(1)))
                .putUserProperties("ARGOSY_TTL_MS", "1000")
                .setBody(ByteString.copyFromUtf8("body"))));
        leader.commit(new CreateTopic(leader.nowMillis.get(), "%DLQ%b", 1, CreateTopic.RETENTION_DEFAULT));
        int topicId = leader.topics.topic("orders").orElseThrow().topicId();
        int queueId = search().find(queryById(id(1))).messages().get(0).queueId();
        long now = leader.nowMillis.addAndGet(1000);
        ProgressChange opened = new ProgressChange.Opened(0);
        commitConsumerProgress(new GroupQueueKey("a", topicId, queueId), opened, new ProgressChange.Acked(0, 1, true));
        commitConsumerProgress(
                new GroupQueueKey("b", topicId, queueId),
                opened,
                new ProgressChange.Leased(0, 1, new Lease(0, now, 0, "", 0, false)));
        commitConsumerProgress(new GroupQueueKey("c", topicId, queueId), opened);
        commitConsumerProgress(new GroupQueueKey("d", topicId, queueId), new ProgressChange.PullCommitted(0));
        ByteBuffer bytes = leader.messages(topicId, queueId).get(0).bytes();
        int dlqId = leader.topics.topic("%DLQ%b").orElseThrow().topicId();
        var move = new ConditionalEnqueue(
                now,
                new ConditionalEnqueue.Expired(
                        List.of(new ConditionalEnqueue.LeasedMessage("b", topicId, queueId, 0, 0))),
                new PublishBatch.Builder(dlqId, 0, now, PublishBatch.ClientHash.NONE, 1, bytes.remaining())
                        .add(bytes, bytes.position(), bytes.remaining(), 0)
                        .build());
        leader.commit(move);
        leader.commit(move);

        assertThat(eventTypes(id(1))).containsExactly(EventType.STORED, EventType.EXPIRED, EventType.DEAD_LETTER);
        assertThat(history(id(1)).groupStatuses())
                .extracting(status -> status.state().name())
                .containsExactly("EXPIRED", "DEAD_LETTER", "EXPIRED_PENDING", "UNREAD");
    }

    @Test
    void seekDoesNotAppearInTheHistoryOfUnaffectedMessages() {
        send("orders", 1, "4711");
        int topicId = leader.topics.topic("orders").orElseThrow().topicId();
        int queueId = search().find(queryById(id(1))).messages().get(0).queueId();
        GroupQueueKey billing = new GroupQueueKey("billing", topicId, queueId);
        GroupQueueKey audit = new GroupQueueKey("audit", topicId, queueId);
        commitConsumerProgress(audit, new ProgressChange.Opened(0));
        commitConsumerProgress(audit, new ProgressChange.OffsetReset(0, 6));
        commitConsumerProgress(billing, new ProgressChange.Opened(0));
        Lease lease = new Lease(1, leader.nowMillis.get() + 1000, 5, "c1", 0, true);
        commitConsumerProgress(billing, new ProgressChange.Leased(0, 1, lease));
        commitConsumerProgress(billing, new ProgressChange.Acked(0, 1));
        commitConsumerProgress(billing, new ProgressChange.OffsetReset(1, 6));
        commitConsumerProgress(billing, new ProgressChange.Skipped(1));
        // As where messages come in order.
        commitConsumerProgress(billing, new ProgressChange.OffsetReset(0, 7), new ProgressChange.Acked(0, 1));

        assertThat(eventTypes(id(1))).containsExactly(EventType.STORED, EventType.TAKEN, EventType.ACKNOWLEDGED);
        assertThat(history(id(1)).groupStatuses())
                .extracting(MessageHistory.GroupStatus::state)
                .containsExactly(MessageHistory.DeliveryState.UNREAD, MessageHistory.DeliveryState.DONE);

        commitConsumerProgress(billing, new ProgressChange.OffsetReset(0, 8));
        commitConsumerProgress(billing, new ProgressChange.Leased(0, 1, lease));
        commitConsumerProgress(billing, new ProgressChange.Skipped(0), new ProgressChange.Acked(0, 1));
        commitConsumerProgress(billing, new ProgressChange.OffsetReset(1, 9));

        assertThat(eventTypes(id(1)))
                .endsWith(EventType.ACKNOWLEDGED, EventType.WENT_BACK, EventType.TAKEN, EventType.PASSED_OVER);
        assertThat(history(id(1)).groupStatuses())
                .extracting(MessageHistory.GroupStatus::state)
                .containsExactly(MessageHistory.DeliveryState.UNREAD, MessageHistory.DeliveryState.PASSED_OVER);
    }

    @Test
    void transactionIsRecognizedIfOnlyItsEndIsInTheLog() {
        assertThat(send("bills", id(1), "4711", SystemProperties.newBuilder().setMessageType(MessageType.TRANSACTION)))
                .isEqualTo(Code.OK);
        sendDelayed(2, 1);
        List<Long> tickets = new ArrayList<>();
        leader.pendingTable.scanMessagesInLog(0, Long.MAX_VALUE, message -> tickets.add(message.ticket()));
        long last = leader.raft.status().lastIndex();
        for (int i = 0; i < 2; i++) {
            PendingMessage held = leader.pendingTable
                    .find(tickets.get(i))
                    .flatMap(leader.pendingReader::loadPayload)
                    .orElseThrow();
            leader.commit(new ConditionalEnqueue(
                    leader.nowMillis.get(),
                    new ConditionalEnqueue.PendingDue(List.of(held.ticket())),
                    batch(held.topicId(), held.bytes())));
        }
        leader.raft.trim(last);

        assertThat(eventTypes(id(1))).containsExactly(EventType.COMMITTED);
        assertThat(eventTypes(id(2))).containsExactly(EventType.CAME_DUE);
    }

    private PublishBatch batch(int topicId, ByteBuffer message) {
        return new PublishBatch.Builder(
                        topicId, 0, leader.nowMillis.get(), PublishBatch.ClientHash.NONE, 1, message.remaining())
                .add(message, message.position(), message.remaining(), 0)
                .build();
    }

    private MessageHistory.DeliveryState deliveryStateInTopic(int topicId) {
        return history(id(1)).groupStatuses().stream()
                .filter(fate -> fate.position().topicId() == topicId)
                .findFirst()
                .orElseThrow()
                .state();
    }

    /** Moves the group's first message to the topic "letters". */
    private ConditionalEnqueueApplier.Outcome moveToDlq(GroupQueueKey queue, long nonce) {
        ByteBuffer message = search().find(queryById(id(1))).messages().get(0).bytes();
        var leased = new ConditionalEnqueue.LeasedMessage(queue.group(), queue.topicId(), queue.queueId(), 0, nonce);
        var move = new ConditionalEnqueue(leader.nowMillis.get(), leased, batch(topicId("letters"), message));
        return leader.commit(move, ConditionalEnqueueApplier.Outcome.class);
    }

    /** Older programs named files so where the language of the system has Persian digits. */
    @Test
    void bloomFilterFilesWithLocalizedDigitsRemainUsable() throws IOException {
        for (int i = 0; i < 100; i++) {
            send("orders", i, "key" + i);
        }
        awaitIndex();
        indexer.orElseThrow().close();
        Set<Long> made = Set.copyOf(indexer.orElseThrow().files().ranges().keySet());
        Files.move(directory.resolve("0000000001.filters"), directory.resolve("\u06F0".repeat(9) + "\u06F1.filters"));

        try (SearchIndexFiles files = SearchIndexFiles.open(new FileSystemDisk(), directory)) {
            assertThat(files.ranges().keySet()).isEqualTo(made).isNotEmpty();
        }
    }
}
