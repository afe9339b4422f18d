package io.argosy.broker.state.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.retention.AtEachRetentionLevel;
import io.argosy.broker.leader.retention.TrimFixture;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.LogReader;
import io.argosy.raft.RaftNode.TrimmedException;
import java.lang.ref.WeakReference;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class QueueIndexTest {

    private static final int TOPIC = 1;

    private final InMemoryStateStore store = new InMemoryStateStore();
    private final LeaderFixture leader = new LeaderFixture(store);

    private long publish(int queueId, long timeMillis, int count) {
        return leader.commit(batch(TOPIC, queueId, timeMillis, count));
    }

    private static PublishBatch batch(int topicId, int queueId, long timeMillis, int count) {
        PublishBatch.Builder batch =
                new PublishBatch.Builder(topicId, queueId, timeMillis, ClientHash.NONE, count, count * 4);
        for (int i = 0; i < count; i++) {
            ByteString bytes = ByteString.copyFromUtf8(String.format(Locale.ROOT, "m%03d", i));
            batch.add(bytes.asReadOnlyByteBuffer(), 0, 4, i % 2);
        }
        return batch.build();
    }

    private void createTopic(Duration retention) {
        leader.commit(new CreateTopic(1, "orders", 4, retention));
    }

    private static String texts(List<StoredMessage> messages) {
        return messages.stream()
                .map(message -> message.offset() + ":"
                        + ByteString.copyFrom(message.bytes()).toStringUtf8())
                .collect(Collectors.joining(" "));
    }

    @Test
    void minimumOffsetLookupAvoidsUnnecessaryIndexScans() {
        store.setFeatureLevel(Feature.HISTORY_FILES.level() - 1);
        AtomicInteger backwardSeeks = new AtomicInteger();
        LeaderFixture counted =
                new LeaderFixture(countingProxy(StateStore.class, store, "scanBackwards", backwardSeeks));
        backwardSeeks.set(0);
        counted.commit(new CreateTopic(1, "orders", 4, Duration.ofHours(1)));
        long[] indexes = IntStream.range(0, 200)
                .mapToLong(i -> counted.commit(batch(TOPIC, i / 199, 10, 2)))
                .toArray();
        for (int trimmed = 10; trimmed <= 100; trimmed += 10) {
            counted.commit(new TrimLog(20, indexes[trimmed - 1]));
            assertThat(counted.queues.firstMessageAtOrAfter(TOPIC, 0, 0).map(MessagePosition::logIndex))
                    .contains(indexes[trimmed]);
            assertThat(counted.queues.minOffset(TOPIC, 0)).isEqualTo(2L * trimmed);
            assertThat(counted.queues.minOffset(TOPIC, 1)).isZero();
        }
        assertThat(backwardSeeks).hasValue(0);

        counted.commit(new TrimLog(20, indexes[189]));
        long visited = store.visitedRows();

        assertThat(counted.queues.minOffset(TOPIC, 1)).isZero();
        assertThat(store.visitedRows()).isEqualTo(visited);
        assertThat(counted.queues.minOffset(TOPIC, 0))
                .as("after a trim of too many rows to scan")
                .isEqualTo(380);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void sequentialReadersGetTheirOwnRowsAndOneReaderNeedsNoBackwardSeek(int readerCount) {
        AtomicInteger backwardSeeks = new AtomicInteger();
        LeaderFixture counted =
                new LeaderFixture(countingProxy(StateStore.class, store, "scanBackwards", backwardSeeks));
        counted.commit(new CreateTopic(1, "orders", 4, Duration.ofHours(1)));
        long[] indexes = IntStream.range(0, 300)
                .mapToLong(i -> counted.commit(batch(TOPIC, 0, 10, 2)))
                .toArray();
        counted.queues.minOffset(TOPIC, 0);
        backwardSeeks.set(0);

        for (int position = 0; position < 300; position++) {
            for (int reader = 0; reader < readerCount; reader++) {
                int offset = 300 * reader + position;
                var ranges = counted.queues.locate(TOPIC, 0, new OffsetInterval(offset, 600), 1, 1, Long.MAX_VALUE);
                assertThat(ranges.get(0).baseOffset()).isEqualTo(offset);
                assertThat(ranges.get(0).logIndex()).isEqualTo(indexes[offset / 2]);
            }
        }

        if (readerCount == 1) {
            assertThat(backwardSeeks).hasValue(0);
        }
    }

    @Test
    void minimumOffsetsOfManyShortQueuesShareTheirScans() {
        store.setFeatureLevel(Feature.HISTORY_FILES.level() - 1);
        AtomicInteger scans = new AtomicInteger();
        LeaderFixture counted = new LeaderFixture(countingProxy(StateStore.class, store, "scan", scans));
        counted.commit(new CreateTopic(1, "orders", 200, Duration.ofHours(1)));
        long[] indexes = IntStream.range(0, 600)
                .mapToLong(i -> counted.commit(batch(TOPIC, i % 200, 10, 2)))
                .toArray();
        counted.commit(new TrimLog(20, indexes[299]));
        scans.set(0);

        for (int queueId = 0; queueId < 200; queueId++) {
            assertThat(counted.queues.minOffset(TOPIC, queueId)).isEqualTo(queueId < 100 ? 4 : 2);
        }
        assertThat(scans).hasValue(4);
    }

    @Test
    void locateClipsRangesToTheRequest() {
        createTopic(Duration.ofHours(1));
        long first = publish(0, 10, 3);
        publish(1, 10, 7);
        long second = publish(0, 20, 4);

        List<ConsecutiveMessageRange> ranges = leader.queues.locate(TOPIC, 0, 2, 3);

        assertThat(ranges).extracting(ConsecutiveMessageRange::baseOffset).containsExactly(2L, 3L);
        assertThat(ranges).extracting(ConsecutiveMessageRange::count).containsExactly(1, 2);
        assertThat(ranges).extracting(ConsecutiveMessageRange::firstOrdinal).containsExactly(2, 0);
        assertThat(ranges).extracting(ConsecutiveMessageRange::logIndex).containsExactly(first, second);
        assertThat(ranges.get(1).tagHash(0)).isZero();
        assertThat(ranges.get(1).tagHash(1)).isEqualTo(1);
        assertThat(ranges.get(1).subRange(4, 5).tagHash(0)).isEqualTo(1);
        assertThat(leader.queues.locate(TOPIC, 0, 7, 10)).isEmpty();
        assertThat(leader.queues.locate(TOPIC, 2, 0, 10)).isEmpty();
        assertThat(leader.queues.locate(99, 0, 0, 10)).isEmpty();
        assertThat(leader.queues.locate(TOPIC, 4, 0, 10)).isEmpty();
    }

    @Test
    void readerReturnsMessageBytesFromCacheAndFromDisk() {
        createTopic(Duration.ofHours(1));
        publish(0, 10, 3);
        publish(1, 10, 1);
        publish(0, 20, 2);
        QueueReader reader = new QueueReader(leader.messageLog, leader.topics, leader.state.queues());
        List<ConsecutiveMessageRange> ranges = leader.queues.locate(TOPIC, 0, 1, 3);

        String cached = texts(reader.read(TOPIC, 0, ranges, 1000).join());
        leader.raft.setCacheEnabled(false);
        String read = texts(reader.read(TOPIC, 0, ranges, 1000).join());

        assertThat(cached).isEqualTo("1:m001 2:m002 3:m000").isEqualTo(read);
        assertThat(reader.read(TOPIC, 0, ranges, 5).join()).hasSize(2);
        assertThat(reader.read(TOPIC, 0, ranges, 1).join()).hasSize(1);
        assertThat(reader.read(TOPIC, 0, List.of(), 1).join()).isEmpty();
    }

    @Test
    void incrementallyConsumedBatchIsReadFromDiskOnce() {
        createTopic(Duration.ofHours(1));
        publish(0, 10, 9);
        leader.raft.setCacheEnabled(false);
        AtomicInteger reads = new AtomicInteger();
        QueueReader reader = new QueueReader(
                new MessageLog(() -> countingProxy(LogReader.class, leader.raft.log(), "read", reads)),
                leader.topics,
                leader.state.queues());

        for (int offset = 0; offset < 9; offset += 3) {
            List<StoredMessage> messages = reader.read(TOPIC, 0, leader.queues.locate(TOPIC, 0, offset, 3), 1000)
                    .join();
            assertThat(messages).hasSize(3);
            assertThat(messages.get(0).offset()).isEqualTo(offset);
        }

        assertThat(reads).hasValue(1);
    }

    /** From the disk an entry comes with what was read around it. */
    @Test
    void readerCacheIsNoLargerThanItsMessages() {
        createTopic(Duration.ofHours(1));
        int messages = 2000;
        for (int i = 0; i < messages; i++) {
            publish(0, 10, 1);
        }
        leader.raft.setCacheEnabled(false);
        List<WeakReference<byte[]>> buffers = new ArrayList<>();
        QueueReader reader = new QueueReader(
                new MessageLog(() -> oversizedBufferReader(leader.raft.log(), buffers)),
                leader.topics,
                leader.state.queues());

        List<StoredMessage> response = new ArrayList<>();
        for (int offset = 0; offset < messages; offset++) {
            response.addAll(reader.read(TOPIC, 0, leader.queues.locate(TOPIC, 0, offset, 1), 1000)
                    .join());
        }

        System.gc();
        assertThat(buffers).hasSize(messages);
        assertThat(buffers.stream().filter(buffer -> buffer.get() != null).count())
                .as("buffers of the disk that are still in memory")
                .isLessThan(10);
        assertThat(response).hasSize(messages);
        assertThat(reader.read(TOPIC, 0, leader.queues.locate(TOPIC, 0, 7, 1), 1000)
                        .join())
                .hasSize(1);
        assertThat(buffers).as("it keeps messages").hasSize(messages);
    }

    private static LogReader oversizedBufferReader(LogReader log, List<WeakReference<byte[]>> buffers) {
        return (LogReader) Proxy.newProxyInstance(
                LogReader.class.getClassLoader(), new Class<?>[] {LogReader.class}, (proxy, method, arguments) -> {
                    if (!method.getName().equals("read")) {
                        return method.invoke(log, arguments);
                    }
                    LogEntry entry = log.readBlocking((long) arguments[0], 1).get(0);
                    ByteBuffer buffer = ByteBuffer.allocate(64 << 10);
                    buffers.add(new WeakReference<>(buffer.array()));
                    entry.encodeHeader(buffer);
                    LogEntry.DecodeResult decoded =
                            LogEntry.decode(buffer.put(entry.payload()).flip());
                    return CompletableFuture.completedFuture(
                            List.of(((LogEntry.DecodeResult.Complete) decoded).entry()));
                });
    }

    @Test
    void readerReportsTrimmedMessages() {
        createTopic(Duration.ofHours(1));
        publish(0, 10, 3);
        publish(0, 20, 2);
        List<ConsecutiveMessageRange> ranges = leader.queues.locate(TOPIC, 0, 0, 10);
        leader.raft.trim(2);
        QueueReader reader = new QueueReader(leader.messageLog, leader.topics, leader.state.queues());

        assertThatThrownBy(() -> reader.read(TOPIC, 0, ranges, 1000).join())
                .isInstanceOf(CompletionException.class)
                .hasCauseInstanceOf(TrimmedException.class);
        assertThat(texts(reader.read(TOPIC, 0, ranges.subList(1, 2), 1000).join()))
                .isEqualTo("3:m000 4:m001");
    }

    @Test
    void offsetAtFindsTheFirstMessageAtOrAfterTheTimestamp() {
        createTopic(Duration.ofHours(1));
        publish(0, 10, 3);
        publish(0, 20, 2);
        publish(0, 20, 1);
        publish(0, 30, 1);

        assertThat(leader.queues.offsetAt(TOPIC, 0, 0)).isZero();
        assertThat(leader.queues.offsetAt(TOPIC, 0, 10)).isZero();
        assertThat(leader.queues.offsetAt(TOPIC, 0, 11)).isEqualTo(3);
        assertThat(leader.queues.offsetAt(TOPIC, 0, 20)).isEqualTo(3);
        assertThat(leader.queues.offsetAt(TOPIC, 0, 21)).isEqualTo(6);
        assertThat(leader.queues.offsetAt(TOPIC, 0, 31)).isEqualTo(7);
        assertThat(leader.queues.offsetAt(TOPIC, 1, 5)).isZero();
    }

    @AtEachRetentionLevel
    void trimMovesTheFirstOffsetOfEveryQueue(int level) {
        leader.startAtLevel(level);
        createTopic(Duration.ofHours(1));
        publish(0, 10, 3);
        publish(1, 10, 2);
        long index = publish(0, 20, 2);
        publish(0, 30, 2);
        publish(2, 30, 1);

        TrimFixture.deleteUpTo(leader, index);

        assertThat(leader.queues.minOffset(TOPIC, 0)).isEqualTo(5);
        assertThat(leader.queues.minOffset(TOPIC, 1)).isEqualTo(2);
        assertThat(leader.queues.minOffset(TOPIC, 2)).isZero();
        assertThat(leader.queues.minOffset(TOPIC, 3)).isZero();
        assertThat(leader.queues.maxOffset(TOPIC, 1)).isEqualTo(2);
        assertThat(leader.queues.locate(TOPIC, 0, 0, 10))
                .extracting(ConsecutiveMessageRange::baseOffset)
                .containsExactly(5L);
    }

    @AtEachRetentionLevel
    void expiryAdvancesTheFirstOffsetOfShortRetentionTopics(int level) {
        leader.startAtLevel(level);
        createTopic(Duration.ofSeconds(10));
        publish(0, 10_000, 1);
        publish(0, 14_000, 1);
        publish(0, 15_000, 1);

        TrimFixture.deleteExpired(leader, 25_000);

        assertThat(leader.queues.minOffset(TOPIC, 0)).isEqualTo(2);
    }

    @AtEachRetentionLevel
    void offsetsContinueAfterEverythingWasTrimmedAndAfterARestart(int level) {
        leader.startAtLevel(level);
        createTopic(Duration.ofHours(1));
        publish(0, 10, 3);
        TrimFixture.deleteUpTo(leader, publish(0, 10, 3));
        TrimFixture.deleteUpTo(leader, 1);
        store.flush();

        LeaderFixture restarted = new LeaderFixture(store.crashAndReopen(), leader.raft.entries());

        assertThat(restarted.queues.minOffset(TOPIC, 0)).isEqualTo(6);
        assertThat(restarted.queues.maxOffset(TOPIC, 0)).isEqualTo(6);
        assertThat(restarted.queues.nextOffset(restarted.topics.topic(TOPIC).orElseThrow(), 0))
                .isEqualTo(6);
    }

    @AtEachRetentionLevel
    @Tag("R59")
    void firstOffsetIsTheSameIfATrimIsAppliedInTheSameBatch(int level) {
        leader.startAtLevel(level);
        createTopic(Duration.ofHours(1));
        publish(0, 10, 3);
        store.flush();
        long second = publish(0, 20, 3);
        publish(0, 30, 3);
        TrimFixture.deleteUpTo(leader, second);
        assertThat(leader.queues.minOffset(TOPIC, 0)).isEqualTo(6);

        LeaderFixture inOneRun = new LeaderFixture(store.crashAndReopen(), leader.raft.entries());

        assertThat(inOneRun.queues.minOffset(TOPIC, 0)).isEqualTo(6);
    }

    @AtEachRetentionLevel
    void trimRemovesAllIndexKeysExceptTheLast(int level) {
        leader.startAtLevel(level);
        createTopic(Duration.ofHours(1));
        for (int i = 0; i < 50; i++) {
            publish(i % 2, 10, 1);
        }
        long last = leader.raft.entries().size();

        TrimFixture.deleteUpTo(leader, last);
        leader.commit(new CreateTopic(20, "other", 1, Duration.ofHours(1)));

        int[] keys = new int[1];
        store.scan(Family.QUEUE_INDEX, new byte[16], new byte[] {127}, (key, value) -> {
            keys[0]++;
            return true;
        });
        assertThat(keys[0]).isEqualTo(2);
        assertThat(leader.queues.minOffset(TOPIC, 0)).isEqualTo(25);
        publish(0, 30, 1);
        assertThat(leader.queues.minOffset(TOPIC, 0)).isEqualTo(25);
        assertThat(leader.queues.maxOffset(TOPIC, 0)).isEqualTo(26);
    }

    @Test
    void recreatedTopicStartsEmpty() {
        createTopic(Duration.ofHours(1));
        publish(0, 10, 3);
        leader.commit(new DeleteTopic(20, "orders"));
        assertThat(leader.topics.topic("orders")).isEqualTo(Optional.empty());
        createTopic(Duration.ofHours(1));

        int newId = leader.topics.topic("orders").orElseThrow().topicId();
        assertThat(newId).isEqualTo(2);
        assertThat(leader.queues.maxOffset(newId, 0)).isZero();
        assertThat(leader.queues.maxOffset(TOPIC, 0)).isZero();
        assertThat(leader.queues.locate(TOPIC, 0, 0, 10)).isEmpty();
    }

    /** After a deleted topic, RocksDB would step over all of that topic's keys for each queue. */
    @Test
    void firstAppendToANewQueueNeedsNoIndexLookup() {
        createTopic(Duration.ofHours(1));
        publish(0, 10, 3);
        store.flush();
        AtomicInteger searches = new AtomicInteger();
        LeaderFixture restarted = new LeaderFixture(
                countingProxy(StateStore.class, store, "scanBackwards", searches), leader.raft.entries());
        searches.set(0); // Others look for their last rows at a start.

        restarted.commit(new CreateTopic(1, "payments", 4, Duration.ofHours(1)));
        int payments = restarted.topics.topic("payments").orElseThrow().topicId();
        restarted.commit(batch(payments, 2, 20, 1));
        assertThat(searches).hasValue(0);

        restarted.commit(batch(TOPIC, 0, 20, 1));
        assertThat(searches).hasPositiveValue();
        assertThat(restarted.queues.maxOffset(payments, 2)).isEqualTo(1);
        assertThat(restarted.queues.maxOffset(TOPIC, 0)).isEqualTo(4);
    }

    private static <T> T countingProxy(Class<T> face, T counted, String name, AtomicInteger calls) {
        return face.cast(Proxy.newProxyInstance(
                face.getClassLoader(), new Class<?>[] {face}, (proxy, method, arguments) -> {
                    calls.addAndGet(method.getName().equals(name) ? 1 : 0);
                    return method.invoke(counted, arguments);
                }));
    }

    @Test
    void thousandsOfUnusedQueuesCreateNoIndexKeys() {
        for (int i = 0; i < 200; i++) {
            leader.commit(new CreateTopic(1, "topic" + i, 5000, Duration.ofHours(1)));
        }

        assertThat(leader.topics.all()).hasSize(200);
        int[] keys = new int[1];
        store.scan(Family.QUEUE_INDEX, new byte[16], new byte[] {127}, (key, value) -> {
            keys[0]++;
            return true;
        });
        assertThat(keys[0]).isZero();
    }
}
