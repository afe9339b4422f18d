package io.argosy.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.argosy.broker.protocol.kafka.RandomKafkaMessages;
import io.argosy.broker.state.records.RecordCodec;
import io.argosy.broker.state.records.TestRecordBatch;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/** Sends seeded requests of every advertised API to a test's broker. Most values are plausible, to get past validation. */
final class KafkaFrameFuzzer {
    private static final String NAME = "fuzzed";
    private static final long[] EDGES = {
        0, 1, -1, -2, -3, Integer.MAX_VALUE, Integer.MIN_VALUE, Long.MAX_VALUE, Long.MIN_VALUE
    };

    private final int port;
    private final Random random;
    private final List<ApiVersion> apis;
    private final Uuid topicId;

    KafkaFrameFuzzer(int port, long seed) {
        this.port = port;
        this.random = new Random(seed);
        try (var client = new KafkaTestClient(port)) {
            apis = List.copyOf(client.<ApiVersionsResponseData>call(new ApiVersionsRequestData(), 0)
                    .apiKeys());
            topicId = createTopic(client, NAME);
        }
    }

    static Uuid createTopic(KafkaTestClient client, String name) {
        var request = new MetadataRequestData()
                .setTopics(List.of(new MetadataRequestData.MetadataRequestTopic().setName(name)));
        return await().until(
                        () -> client.<MetadataResponseData>call(request, 12)
                                .topics()
                                .find(name),
                        topic -> topic.errorCode() == 0)
                .topicId();
    }

    /** Sends up to three frames, some of them damaged, and reads until the broker has closed the connection. */
    void sendMutatedFrames() throws IOException {
        var messages = new RandomKafkaMessages(
                random, (field, type) -> random.nextInt(12) > 0 ? plausible(field, type) : edge(type));
        var frames = new ByteArrayOutputStream();
        for (int left = 1 + random.nextInt(3); left > 0; left--) {
            byte[] frame = frame(apis.get(random.nextInt(apis.size())), messages);
            frames.writeBytes(random.nextBoolean() ? mutate(frame, 1) : frame);
        }
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            if (trySend(socket, frames.toByteArray())) {
                readToEnd(socket);
            }
        }
    }

    /** For each API, sends a request with one very long array on many connections, and reads only after the check. */
    void sendWideFrames(int connections, int arrayIndex, Runnable check) throws IOException {
        for (ApiVersion api : apis) {
            AtomicInteger arraysBefore = new AtomicInteger(arrayIndex);
            byte[] frame = frame(
                    api,
                    new RandomKafkaMessages(
                            random,
                            (field, type) -> type.isArray() && arraysBefore.getAndDecrement() == 0
                                    ? (Object) 45_000
                                    : plausible(field, type)));
            List<Socket> sockets = new ArrayList<>();
            try {
                for (int i = 0; i < connections; i++) {
                    sockets.add(new Socket(InetAddress.getLoopbackAddress(), port));
                    trySend(sockets.get(i), frame);
                }
                check.run();
                for (Socket socket : sockets) {
                    readToEnd(socket);
                }
            } finally {
                for (Socket socket : sockets) {
                    socket.close();
                }
            }
        }
    }

    /** Returns false if the broker has reset the connection, which is a valid reaction. */
    private static boolean trySend(Socket socket, byte[] bytes) throws IOException {
        try {
            socket.getOutputStream().write(bytes);
            return true;
        } catch (SocketException reset) {
            return false;
        }
    }

    private static void readToEnd(Socket socket) throws IOException {
        socket.setSoTimeout(60_000);
        try {
            socket.shutdownOutput();
            socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (SocketException reset) {
            socket.close(); // The broker closed the connection before it had read everything.
        }
    }

    private byte[] frame(ApiVersion api, RandomKafkaMessages messages) {
        ApiMessageType type = ApiMessageType.fromApiKey(api.apiKey());
        int version = random.nextInt(Math.max(api.minVersion(), type.lowestSupportedVersion()), api.maxVersion() + 1);
        // A plausible deletion would leave the later requests without their topic.
        var values = type == ApiMessageType.DELETE_TOPICS
                ? new RandomKafkaMessages(random, (field, kind) -> null)
                : messages;
        return values.requestFrame(type, version);
    }

    private @Nullable Object plausible(String field, Type type) {
        if (type.isArray()) {
            return 1;
        }
        return switch (field) {
            case "records" -> MemoryRecords.readableRecords(batch());
            case "metadata", "assignment" -> ByteBuffer.wrap(mutate(new byte[14], 0));
            case "transactional_id" -> type.isNullable() ? RandomKafkaMessages.Overrides.NULL : NAME;
            case "topic_id" -> topicId;
            case "resource_type" -> (byte) 2;
            case "member_id" -> random.nextBoolean() ? "" : NAME;
            case "max_records" -> 10;
            case "group_id" -> NAME + random.nextInt(20);
            case "protocol_type" -> "consumer";
            case "acks",
                    "current_leader_epoch",
                    "last_fetched_epoch",
                    "replica_id",
                    "session_epoch",
                    "generation_id_or_member_epoch" -> number(type, -1);
            default ->
                type.toString().endsWith("STRING")
                        ? NAME
                        : number(type, field.endsWith("_ms") ? 10_000 : field.endsWith("_bytes") ? 1 << 20 : 0);
        };
    }

    private @Nullable Object edge(Type type) {
        return number(type, EDGES[random.nextInt(EDGES.length)]);
    }

    private static @Nullable Object number(Type type, long value) {
        return switch (type.toString()) {
            case "INT8" -> (byte) value;
            case "INT16" -> (short) value;
            case "INT32" -> (int) value;
            case "INT64" -> value;
            default -> null;
        };
    }

    /** Returns a batch whose checksum is right even if its content is damaged. */
    private ByteBuffer batch() {
        RecordCodec codec = List.of(RecordCodec.values()).get(random.nextInt(RecordCodec.values().length));
        byte[] bytes = ByteString.copyFrom(
                        TestRecordBatch.of("a", "b".repeat(20)).codec(codec).bytes())
                .toByteArray();
        return TestRecordBatch.withChecksum(ByteBuffer.wrap(random.nextBoolean() ? mutate(bytes, 0) : bytes));
    }

    private byte[] mutate(byte[] bytes, int from) {
        for (int left = 1 + random.nextInt(2); left > 0; left--) {
            int at = random.nextInt(from, bytes.length - 3);
            switch (random.nextInt(4)) {
                case 0 -> bytes[at] ^= (byte) (1 << random.nextInt(8));
                case 1 -> bytes[at + 3] = (byte) random.nextInt();
                case 2 -> ByteBuffer.wrap(bytes).putInt(at, (int) EDGES[random.nextInt(EDGES.length)]);
                default -> System.arraycopy(bytes, at + 1, bytes, at, bytes.length - at - 1);
            }
        }
        return bytes;
    }

    /** Returns the metric lines of the Kafka rejections that have occurred. */
    static String rejectionMetrics(int opsPort) throws IOException {
        return String.join(
                "\n",
                metrics(opsPort)
                        .lines()
                        .filter(line -> line.matches("argosy_refused_total.*Kafka.* [1-9].*"))
                        .toList());
    }

    static String metrics(int opsPort) throws IOException {
        try (InputStream in =
                URI.create("http://127.0.0.1:" + opsPort + "/metrics").toURL().openStream()) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }
}
