package io.argosy.cli.migrate.source;

import com.google.protobuf.ByteString;
import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingJson;
import io.argosy.server.remoting.StoredRemotingMessageBuilder;
import io.argosy.wire.testing.Background;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.ServerSocketFactory;

/**
 * One server that responds as RocketMQ's name server and as the master of {@code broker-a}, from records that a test
 * appends. It delivers nothing itself. {@code RealRocketMqSourceTest} checks the same requests against RocketMQ.
 */
public final class FakeRocketMq implements AutoCloseable {

    private static final int PULL_COUNT_MAX = 32;

    private final ServerSocket server;
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final List<RemotingFrame> requests = new ArrayList<>();
    private final List<ByteString> commitLog = new ArrayList<>();
    private final Map<SourceQueue, List<Integer>> indexes = new HashMap<>();
    private final Map<SourceQueue, Long> starts = new HashMap<>();
    private final Map<String, SourceTopic> topics = new TreeMap<>();
    private final Map<String, String> groups = new TreeMap<>();
    private final Map<String, Map<Integer, Long>> offsets = new TreeMap<>();
    private final Map<String, String> settings = new TreeMap<>(Map.of(
            "messageDelayLevel", "1s 10s 1h",
            "timerWheelEnable", "true",
            "timerPrecisionMs", "1000",
            "fileReservedTime", "72"));
    private final Map<Integer, Function<RemotingFrame, RemotingFrame>> overrides = new HashMap<>();
    private final Map<Integer, Long> delayOffsets = new TreeMap<>();
    private final ByteBuffer timerCheckpoint = ByteBuffer.allocate(56);
    private final Map<String, String> masters = new TreeMap<>();

    /** Runs before each request is served, and can change the data. */
    volatile Runnable beforeRequest = () -> {};

    public FakeRocketMq() throws IOException {
        this(ServerSocketFactory.getDefault());
    }

    public FakeRocketMq(ServerSocketFactory factory) throws IOException {
        server = factory.createServerSocket(0, 50, InetAddress.getLoopbackAddress());
        masters.put("broker-a", address());
        Background.THREADS.execute(this::accept);
    }

    public String address() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    public SourceAccess access() {
        return TestAccess.of(address(), Duration.ofMinutes(1));
    }

    /** Lets this name server list another fake as the master of a broker. */
    public synchronized void register(String broker, FakeRocketMq master) {
        masters.put(broker, master.address());
    }

    public synchronized void putTopic(SourceTopic topic) {
        topics.put(topic.name(), topic);
    }

    /** @param jsonMembers settings that replace the defaults, each followed by a comma */
    public synchronized void putGroup(String group, String jsonMembers) {
        groups.put(
                group,
                "{\"consumeEnable\":true,\"retryQueueNums\":1,\"retryMaxTimes\":16," + jsonMembers + "\"brokerId\":0}");
    }

    public synchronized void set(String setting, String value) {
        settings.put(setting, value);
    }

    public synchronized void commitOffset(String group, SourceQueue queue, long offset) {
        offsets.computeIfAbsent(queue.topic() + '@' + group, key -> new TreeMap<>())
                .put(queue.id(), offset);
    }

    synchronized void setDelayOffset(int level, long offset) {
        delayOffsets.put(level, offset);
    }

    synchronized void setTimerCheckpoint(long readMillis, long queueOffset) {
        timerCheckpoint.putLong(0, readMillis).putLong(16, queueOffset);
    }

    /** Responds to all requests with this code in the same way. */
    public synchronized void respond(int requestCode, int responseCode, String remark, String body) {
        overrides.put(
                requestCode,
                request -> request.response(responseCode, remark, Map.of(), ByteString.copyFromUtf8(body)));
    }

    /** Responds to all requests with this code successfully, with these fields. */
    synchronized void respond(int requestCode, Map<String, String> fields) {
        overrides.put(requestCode, request -> request.response(0, "", fields, ByteString.EMPTY));
    }

    public synchronized void append(SourceQueue queue, UnaryOperator<StoredRemotingMessageBuilder> message) {
        topics.putIfAbsent(queue.topic(), SourceTopic.of(queue.topic(), queue.id() + 1));
        var builder = new StoredRemotingMessageBuilder(
                queue.topic(), queue.id(), index(queue).size());
        index(queue).add(commitLog.size());
        commitLog.add(message.apply(builder.commitLogOffset(commitLog.size())).encode());
    }

    public synchronized void deleteBefore(SourceQueue queue, long offset) {
        starts.put(queue, offset);
    }

    /** Changes the first byte of a record's body. */
    public synchronized void corrupt(SourceQueue queue, int offset) {
        byte[] bytes = commitLog.get(index(queue).get(offset)).toByteArray();
        bytes[88] ^= 1;
        commitLog.set(index(queue).get(offset), ByteString.copyFrom(bytes));
    }

    /** @param record the number of a record among those of all queues */
    synchronized void redirect(SourceQueue queue, int offset, int record) {
        index(queue).set(offset, record);
    }

    public synchronized List<RemotingFrame> requests() {
        return List.copyOf(requests);
    }

    private List<Integer> index(SourceQueue queue) {
        return indexes.computeIfAbsent(queue, absent -> new ArrayList<>());
    }

    private void accept() {
        try {
            while (true) {
                Socket socket = server.accept();
                socket.setTcpNoDelay(true);
                sockets.add(socket);
                Background.THREADS.execute(() -> serve(socket));
            }
        } catch (IOException e) {
            if (!server.isClosed()) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private void serve(Socket socket) {
        try (socket) {
            DataInputStream in = new DataInputStream(socket.getInputStream());
            while (!server.isClosed()) {
                RemotingFrame response = handle(SourceConnection.readFrame(in));
                socket.getOutputStream().write(response.encodePrefixAndHeader());
                response.body().writeTo(socket.getOutputStream());
            }
        } catch (IOException disconnected) {
            sockets.remove(socket);
        }
    }

    private synchronized RemotingFrame handle(RemotingFrame request) {
        requests.add(request);
        beforeRequest.run();
        String topic = request.fields().getOrDefault("topic", "");
        SourceQueue queue = new SourceQueue(topic, number(request, "queueId"));
        return overrides
                .getOrDefault(request.code(), _ -> switch (request.code()) {
                    case 106 ->
                        text(
                                request,
                                "{\"brokerAddrTable\":"
                                        + object(
                                                masters,
                                                address ->
                                                        "{\"cluster\":\"C\",\"brokerAddrs\":{0:\"" + address + "\"}}")
                                        + '}');
                    case 105 -> error(request, 17, "no route");
                    case 202 -> error(request, topics.containsKey(topic) ? 0 : 17, "");
                    case 21 -> text(request, "{\"topicConfigTable\":" + object(topics, SourceTopic::encode) + '}');
                    case 201 -> text(request, "{\"subscriptionGroupTable\":" + object(groups, json -> json) + '}');
                    case 203 -> error(request, 206, "not online");
                    case 43 ->
                        text(
                                request,
                                "{\"offsetTable\":" + object(offsets, queues -> object(queues, String::valueOf)) + '}');
                    case 45 -> text(request, "{\"offsetTable\":" + object(delayOffsets, String::valueOf) + '}');
                    case 60 -> request.response(0, "", Map.of(), ByteString.copyFrom(timerCheckpoint.array()));
                    case 26 ->
                        text(
                                request,
                                settings.entrySet().stream()
                                        .map(String::valueOf)
                                        .collect(Collectors.joining("\n")));
                    case 28 -> text(request, "{\"table\":{\"dispatchBehindBytes\":\"0\"}}");
                    case 30 -> offset(request, index(queue).size());
                    case 31 -> offset(request, starts.getOrDefault(queue, 0L));
                    case 11 -> pull(request, queue);
                    case 321 -> queryIndex(request, queue);
                    case 33 -> view(request);
                    default -> error(request, 3, "request type " + request.code() + " not supported");
                })
                .apply(request);
    }

    private RemotingFrame pull(RemotingFrame request, SourceQueue queue) {
        if (Optional.ofNullable(topics.get(queue.topic()))
                .filter(SourceTopic::isSealed)
                .isPresent()) {
            return error(request, 1, "queueId[" + queue.id() + "] is illegal");
        }
        ByteString records = ByteString.copyFrom(index(queue).stream()
                .skip(number(request, "queueOffset"))
                .limit(Math.min(PULL_COUNT_MAX, number(request, "maxMsgNums")))
                .filter(record -> record < commitLog.size())
                .map(commitLog::get)
                .toList());
        return request.response(records.isEmpty() ? 20 : 0, "", Map.of(), records);
    }

    private RemotingFrame queryIndex(RemotingFrame request, SourceQueue queue) {
        int first = number(request, "index");
        return text(
                request,
                IntStream.range(first, Math.min(index(queue).size(), first + number(request, "count")))
                        .mapToObj(offset -> "{\"physicSize\":100,\"physicOffset\":"
                                + index(queue).get(offset) + '}')
                        .collect(Collectors.joining(",", "{\"queueData\":[", "]}")));
    }

    private RemotingFrame view(RemotingFrame request) {
        int record = number(request, "offset");
        return record < commitLog.size()
                ? request.response(0, "", Map.of(), commitLog.get(record))
                : error(request, 1, "can not find message by the offset, " + record);
    }

    private static int number(RemotingFrame request, String field) {
        return Integer.parseInt(request.fields().getOrDefault(field, "0"));
    }

    /** Like RocketMQ, it does not quote numeric keys. */
    private static <V> String object(Map<?, V> members, Function<V, String> encoder) {
        return '{'
                + RemotingJson.join(
                        members.entrySet(),
                        member -> (member.getKey() instanceof String name ? RemotingJson.quoted(name) : member.getKey())
                                + ":" + encoder.apply(member.getValue()))
                + '}';
    }

    private static RemotingFrame text(RemotingFrame request, String body) {
        return request.response(0, "", Map.of(), ByteString.copyFromUtf8(body));
    }

    private static RemotingFrame offset(RemotingFrame request, long offset) {
        return request.response(0, "", Map.of("offset", String.valueOf(offset)), ByteString.EMPTY);
    }

    private static RemotingFrame error(RemotingFrame request, int code, String remark) {
        return request.response(code, remark, Map.of(), ByteString.EMPTY);
    }

    /** Ends all connections, as a restart does. */
    public void disconnect() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        disconnect();
    }
}
