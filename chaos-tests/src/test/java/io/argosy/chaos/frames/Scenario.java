package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.AdminRequests.createTopics;
import static io.argosy.chaos.frames.AdminRequests.newTopic;
import static io.argosy.chaos.frames.Requests.at;
import static io.argosy.chaos.frames.Requests.listOffsets;
import static io.argosy.chaos.frames.Requests.metadata;
import static io.argosy.chaos.frames.Requests.plainLogin;
import static io.argosy.chaos.frames.Requests.produce;
import static io.argosy.chaos.frames.Requests.saslHandshake;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.chaos.PollingWaiter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** One run of a scenario: its connections, its own topics and consumer groups, and its observations. */
final class Scenario implements AutoCloseable {

    private static final Pattern ERROR = Pattern.compile("errorCode=\\w+");

    private final String name;
    private final int port;
    private final boolean needsLogin;
    private final int nodeId;
    private final Consumer<String> topicDeleter;
    private final ResponseFormatter formatter;
    private final List<FrameConnection> connections = new ArrayList<>();

    /** Formatted at the end, when all aliases are known. */
    private final List<Map.Entry<String, Object>> observations = new ArrayList<>();

    private int nameCount;

    /** The ID is zero if the topic was not created. */
    record Topic(String name, Uuid id) {}

    /** @param needsLogin whether connections log in, by default as the superuser */
    Scenario(String name, int port, boolean needsLogin, Consumer<String> topicDeleter) {
        this.name = name;
        this.port = port;
        this.needsLogin = needsLogin;
        this.topicDeleter = topicDeleter;
        PollingWaiter.await(
                "a broker",
                () -> !((MetadataResponseData) call(metadata())).brokers().isEmpty());
        MetadataResponseData cluster = (MetadataResponseData) call(metadata());
        nodeId = cluster.brokers().iterator().next().nodeId();
        formatter = new ResponseFormatter(nodeId, port);
        alias(cluster.clusterId(), "CLUSTER");
    }

    int nodeId() {
        return nodeId;
    }

    FrameConnection connect() {
        return needsLogin ? connectAs(Users.SUPERUSER) : connectAnonymously();
    }

    FrameConnection connectAs(String user) {
        FrameConnection connection = connectAnonymously();
        connection.send(saslHandshake("PLAIN")).receive();
        assertThat(connection.send(plainLogin(user)).receive()).hasFieldOrPropertyWithValue("errorCode", (short) 0);
        return connection;
    }

    FrameConnection connectAnonymously() {
        return connectAnonymously("frames");
    }

    FrameConnection connectAnonymously(String clientId) {
        FrameConnection connection = new FrameConnection(port, clientId);
        connections.add(connection);
        return connection;
    }

    /** Uses the highest version, and a new connection. */
    Object call(ApiMessage request) {
        return call(request, Requests.highestVersion(ApiKeys.forId(request.apiKey())));
    }

    Object call(ApiMessage request, int version) {
        try (FrameConnection connection = connect()) {
            return connection.send(request, version).receive();
        }
    }

    Object callAs(String user, ApiMessage request) {
        try (FrameConnection connection = connectAs(user)) {
            return connection.send(request).receive();
        }
    }

    String format(Object response) {
        return formatter.format(response);
    }

    /** Reduces a response to its distinct errors. */
    String errors(Object response) {
        String text = format(response);
        if (text.equals(FrameConnection.CLOSED)) {
            return text;
        }
        return ERROR.matcher(text)
                .results()
                .map(MatchResult::group)
                .distinct()
                .reduce((a, b) -> a + ' ' + b)
                .orElse("ok");
    }

    /** Sends a request and observes its response. */
    void ask(String label, ApiMessage request) {
        observe(label, call(request));
    }

    void observe(String label, Object value) {
        observations.add(Map.entry(label, value));
    }

    void observeEachVersion(ApiKeys api, IntFunction<Object> response) {
        for (int version = api.oldestVersion(); version <= Requests.highestVersion(api); version++) {
            observe(api.name() + " v" + version, response.apply(version));
        }
    }

    /** Sends a request that must succeed. */
    void given(ApiMessage request) {
        assertSuccess(call(request));
    }

    void assertSuccess(Object response) {
        assertThat(format(response)).matches(Scenario::isSuccess, "success");
    }

    void awaitSuccess(ApiMessage request) {
        awaitResponse(() -> call(request), Scenario::isSuccess);
    }

    private static boolean isSuccess(String response) {
        return !response.equals(FrameConnection.CLOSED) && !response.contains("errorCode=");
    }

    void awaitResponse(ApiMessage request, String part) {
        awaitResponse(() -> call(request), text -> text.contains(part));
    }

    String awaitResponse(Supplier<Object> response, Predicate<String> condition) {
        return await().atMost(FrameConnection.TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .until(() -> formatter.format(response.get()), condition);
    }

    void alias(Object value, String alias) {
        formatter.alias(value, alias);
    }

    String group() {
        return newName("", "GROUP");
    }

    Topic unknownTopic() {
        return new Topic(newName("", "UNKNOWN"), Uuid.ZERO_UUID);
    }

    /** Creates a topic with these batches in partition 0. */
    Topic topic(MemoryRecords... batches) {
        Topic topic = createTopic(newName("", "TOPIC"));
        Stream.of(batches).forEach(batch -> given(produce(topic, batch)));
        return topic;
    }

    /** Creates a topic with these settings, which needs a login. */
    Topic topicWith(String... settings) {
        String topicName = newName("", "TOPIC");
        given(createTopics(newTopic(topicName, settings).setNumPartitions(FrameSuite.PARTITIONS)));
        return createTopic(topicName);
    }

    Topic createTopic(String topicName) {
        awaitSuccess(metadata(topicName).setAllowAutoTopicCreation(true));
        Topic topic = new Topic(topicName, describe(topicName).topicId());
        alias(topic.id(), "ID");
        for (int partition = 0; partition < FrameSuite.PARTITIONS; partition++) {
            awaitSuccess(listOffsets(topic, at(Requests.LATEST).setPartitionIndex(partition)));
        }
        return topic;
    }

    /** Kafka's broker applies changes after it has responded, but in order, so a later topic shows that it has them. */
    void awaitEarlierChanges() {
        topic();
    }

    MetadataResponseTopic describe(String topicName) {
        return ((MetadataResponseData) call(metadata(topicName))).topics().find(topicName);
    }

    void delete(Topic topic) {
        topicDeleter.accept(topic.name());
        awaitResponse(metadata(topic.name()), "UNKNOWN_TOPIC_OR_PARTITION");
        awaitResponse(listOffsets(topic, at(Requests.LATEST)), "UNKNOWN_TOPIC_OR_PARTITION");
    }

    String newName(String prefix, String alias) {
        String unique = prefix + name.replace('.', '-') + '-' + ++nameCount;
        alias(unique, alias);
        return unique;
    }

    List<String> lines() {
        return observations.stream()
                .map(each -> name + '/' + each.getKey() + ": " + formatter.format(each.getValue()))
                .toList();
    }

    @Override
    public void close() {
        connections.forEach(FrameConnection::close);
    }
}
