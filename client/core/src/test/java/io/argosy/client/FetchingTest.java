package io.argosy.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.client.internal.RouteQueue;
import io.argosy.client.sim.LoopbackCluster;
import io.argosy.proto.v1.FetchResponse;
import io.argosy.proto.v1.Run;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.batch.MessageIdFormatter;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A pull consumer on Fetch streams. */
final class FetchingTest extends LoopbackFixture {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final QueueRef QUEUE = new QueueRef("t", "g1", 0);

    @BeforeEach
    void start() throws Exception {
        cluster = new LoopbackCluster(3);
        cluster.createTopic("t", 1);
        client = LoopbackCluster.longTimeoutClient(cluster.allEndpoints());
    }

    private static List<ReceivedMessage> read(PullConsumer consumer, int count) {
        List<ReceivedMessage> messages = new ArrayList<>();
        while (messages.size() < count) {
            messages.addAll(consumer.poll(TIMEOUT));
        }
        return messages;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void fetchedMessagesKeepTheirAttributes(boolean compact) {
        List<Message> published = new ArrayList<>();
        for (int i = 0; i < 25; i++) {
            published.add(Message.newBuilder()
                    .setTopic(RouteQueue.resource("", "t"))
                    .setBody(ByteString.copyFromUtf8("body " + i))
                    .putAllUserProperties(i % 2 == 0 ? Map.of() : Map.of("a", "b" + i, "c", "d"))
                    .setSystemProperties(SystemProperties.newBuilder()
                            .setTag("tag" + i)
                            .addAllKeys(i % 3 == 0 ? List.of() : List.of("k1", "k" + i))
                            .setBornHost("host")
                            .setBornTimestamp(
                                    com.google.protobuf.Timestamp.newBuilder().setSeconds(1))
                            .setMessageId("id" + i))
                    .build());
        }
        publishInBatches(published);
        if (!compact) {
            cluster.changeResponses(
                    FetchResponse.class, (replica, response) -> withProtobufBatches(response, published));
        }
        try (PullConsumer consumer = client.pullConsumer("g").batch(4).build()) {
            consumer.assign(QUEUE, 3);
            List<ReceivedMessage> messages = read(consumer, 22);

            for (int i = 3; i < 25; i++) {
                ReceivedMessage message = messages.get(i - 3);
                assertThat(new String(message.body(), UTF_8)).isEqualTo("body " + i);
                assertThat(message.bodySizeBytes()).isEqualTo(message.body().length);
                assertThat(message.bodyBuffer().remaining()).isEqualTo(message.body().length);
                assertThat(message.queueOffset()).isEqualTo(i);
                assertThat(message.queue()).isEqualTo(QUEUE);
                assertThat(message.tag()).hasValue("tag" + i);
                assertThat(message.keys()).isEqualTo(i % 3 == 0 ? List.of() : List.of("k1", "k" + i));
                assertThat(message.properties()).isEqualTo(i % 2 == 0 ? Map.of() : Map.of("a", "b" + i, "c", "d"));
                assertThat(message.bornHost()).isEqualTo("host");
                assertThat(message.bornAt()).isEqualTo(Instant.ofEpochSecond(1));
                assertThat(message.storedAt()).isEqualTo(Instant.ofEpochMilli(1));
                assertThat(message.deliveryAttempt()).isZero();
                String compactId = MessageIdFormatter.format(77, 5, i);
                assertThat(message.messageId()).isEqualTo(compact ? compactId : "id" + i);
            }
            assertThat(consumer.position(QUEUE)).isEqualTo(25);
        }
    }

    @Test
    void corruptBatchIsRefetchedFromAnotherReplica() {
        publish(100);
        Set<Integer> asked = ConcurrentHashMap.newKeySet();
        cluster.changeResponses(FetchResponse.class, (replica, response) -> {
            asked.add(replica);
            return isFirstContactedReplica(replica) ? corruptResponse(response) : response;
        });
        try (PullConsumer consumer = client.pullConsumer("g").build()) {
            consumer.assignTopic("t");

            assertInOrder(read(consumer, 100));
            assertThat(asked).hasSizeGreaterThan(1);
        }
    }

    @Test
    void batchCorruptOnAllReplicasIsReportedAndCanBeSkipped() {
        publish(30);
        cluster.changeResponses(
                FetchResponse.class,
                (replica, response) ->
                        response.getRunsCount() > 0 && response.getRuns(0).getBaseOffset() < 10
                                ? corruptResponse(response)
                                : response);
        try (PullConsumer consumer = client.pullConsumer("g").build()) {
            consumer.assign(QUEUE, 0);

            assertThatThrownBy(() -> read(consumer, 1)).isInstanceOf(ArgosyException.Refused.class);
            consumer.seek(QUEUE, 10);
            assertThat(read(consumer, 20).get(0).queueOffset()).isEqualTo(10);
        }
    }

    @Test
    void consumerSwitchesReplicaIfAMessageIsMissing() {
        publish(100);
        cluster.changeResponses(
                FetchResponse.class,
                (replica, response) ->
                        isFirstContactedReplica(replica) ? withError(response, Code.HA_NOT_AVAILABLE) : response);
        try (PullConsumer consumer = client.pullConsumer("g").build()) {
            consumer.assignTopic("t");

            assertInOrder(read(consumer, 100));
        }
    }

    @Test
    void messageMissingOnAllReplicasIsReported() {
        publish(10);
        cluster.changeResponses(FetchResponse.class, (replica, response) -> withError(response, Code.INTERNAL_ERROR));
        try (PullConsumer consumer = client.pullConsumer("g").build()) {
            consumer.assign(QUEUE, 0);

            assertThatThrownBy(() -> consumer.poll(TIMEOUT)).isInstanceOf(ArgosyException.Refused.class);
        }
    }

    @Test
    void outOfRangeOffsetIsReportedAndSeekRecovers() {
        publish(10);
        try (PullConsumer consumer = client.pullConsumer("g").build()) {
            consumer.assign(QUEUE, 11);

            assertThatThrownBy(() -> consumer.poll(TIMEOUT))
                    .isInstanceOf(ArgosyException.Refused.class)
                    .hasMessageContaining("OFFSET_NOT_FOUND");
            consumer.seek(QUEUE, 9);
            assertThat(consumer.poll(TIMEOUT)).hasSize(1);
        }
    }

    @Test
    void prefetchStaysWithinTheBufferLimit() {
        cluster.createTopic("t", 4);
        publish(5_000);
        AtomicLong sent = new AtomicLong();
        cluster.changeResponses(FetchResponse.class, (replica, response) -> {
            sent.addAndGet(
                    response.getRunsList().stream().mapToLong(Run::getCount).sum());
            return response;
        });
        try (PullConsumer consumer = client.pullConsumer("g")
                .bufferBytes(1)
                .longPolling(Duration.ofSeconds(1))
                .build()) {
            consumer.assignTopic("t");
            await().until(() -> sent.get() > 0);
            List<ReceivedMessage> first = consumer.poll(TIMEOUT);

            assertThat(sent.get()).isLessThan(5_000);
            List<ReceivedMessage> all = new ArrayList<>(first);
            all.addAll(read(consumer, 5_000 - first.size()));
            assertInOrder(all);
        }
    }

    private final AtomicInteger firstContactedReplicaId = new AtomicInteger();

    /** Mostly the leader, but the client need not know it yet. */
    private boolean isFirstContactedReplica(int replica) {
        return firstContactedReplicaId.updateAndGet(first -> first == 0 ? replica : first) == replica;
    }

    private int publishedCount;

    private void publish(int count) {
        publishInBatches(Stream.generate(() -> Message.newBuilder()
                        .setBody(ByteString.copyFromUtf8("m" + publishedCount++))
                        .putUserProperties("padding", "x".repeat(30))
                        .build())
                .limit(count)
                .toList());
    }

    private void publishInBatches(List<Message> messages) {
        for (int from = 0; from < messages.size(); from += 10) {
            List<Message> batch = messages.subList(from, Math.min(from + 10, messages.size()));
            cluster.configure(group -> group.log().publish("t", batch));
        }
    }

    /** Replaces each batch by the format in which the messages of RocketMQ gRPC clients are stored. */
    private static FetchResponse withProtobufBatches(FetchResponse response, List<Message> queue) {
        FetchResponse.Builder result = response.toBuilder();
        for (Run.Builder run : result.getRunsBuilderList()) {
            int offset = (int) run.getBaseOffset();
            List<Message> messages = queue.subList(offset - run.getFirstOrdinal(), offset + run.getCount());
            int bytes = messages.stream().mapToInt(Message::getSerializedSize).sum();
            ByteBuffer payload = ByteBuffer.allocate(36 + 8 * messages.size() + bytes);
            payload.put(0, (byte) 1).put(1, (byte) 1).putShort(34, (short) messages.size());
            payload.position(36);
            messages.forEach(
                    message -> payload.putInt(message.getSerializedSize()).putInt(0));
            messages.forEach(message -> payload.put(message.toByteArray()));
            run.setPayload(ByteString.copyFrom(payload.flip()));
        }
        return result.build();
    }

    private static void assertInOrder(List<ReceivedMessage> messages) {
        for (int i = 0; i < messages.size(); i++) {
            assertThat(messages.get(i).queueOffset()).isEqualTo(i);
            assertThat(new String(messages.get(i).body(), UTF_8)).isEqualTo("m" + i);
        }
    }

    private static FetchResponse withError(FetchResponse response, Code code) {
        return response.toBuilder().clearRuns().setCode(code.getNumber()).build();
    }

    private static FetchResponse corruptResponse(FetchResponse response) {
        FetchResponse.Builder result = response.toBuilder().clearRuns();
        for (Run run : response.getRunsList()) {
            byte[] payload = run.getPayload().toByteArray();
            payload[payload.length - 1] ^= 1;
            result.addRuns(run.toBuilder().setPayload(ByteString.copyFrom(payload)));
        }
        return result.build();
    }
}
