package io.argosy.cli.combination;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.broker.BrokerInternals;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.ChangeImportRequest;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DescribeImportsRequest;
import io.argosy.proto.v1.FindMessagesRequest;
import io.argosy.proto.v1.FoundMessage;
import io.argosy.proto.v1.ImportMessagesRequest;
import io.argosy.proto.v1.ImportMessagesResponse;
import io.argosy.proto.v1.ImportRecord;
import io.argosy.proto.v1.ImportStartOffset;
import io.argosy.proto.v1.ReadImportedRequest;
import io.argosy.proto.v1.TopicImport;
import io.argosy.server.remoting.StoredRemotingMessage;
import io.argosy.server.remoting.StoredRemotingMessageBuilder;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.apache.kafka.common.IsolationLevel;

/**
 * A topic with one queue on the last host, which takes an import from RocketMQ. Its messages are older than its retention, so only the
 * import keeps them until the opening. Its first use creates it.
 */
final class MigratedTopic {

    private static final long START_OFFSET = 5_000_000_000L;

    private record Copy(long offset, String body, long storeMillis) {}

    private final Scenario scenario;
    private final String topic;
    private final String host;
    private final List<Copy> copies = new ArrayList<>();
    private final List<String> pendingBodies = new ArrayList<>();
    private int topicId;
    private int requestCount;
    private long endOffset = START_OFFSET;
    private long storeMillis;
    private boolean isOpen;

    MigratedTopic(Scenario scenario) {
        this.scenario = scenario;
        this.topic = scenario.topic + "-migrated";
        List<String> hosts = scenario.layout.hosts();
        this.host = hosts.get(hosts.size() - 1);
    }

    boolean isImporting() {
        return topicId != 0 && !isOpen;
    }

    boolean isOpen() {
        return isOpen;
    }

    // ---- operations

    /** Sends each request twice, as after a lost response. Some messages share a time, and some are skipped. */
    String importMessages(RandomGenerator random) {
        beginIfMissing();
        var request = messages().setFirstOffset(endOffset);
        // Every third request.
        boolean skips = ++requestCount % 3 == 2;
        for (int count = random.nextInt(1, 6); count > 0; count--) {
            storeMillis += random.nextInt(2);
            if (skips) {
                request.addMessagesBuilder();
            } else {
                var copy = new Copy(endOffset, topic + "-" + endOffset, storeMillis);
                copies.add(copy);
                request.addMessagesBuilder().setRecord(recordOf(copy.body));
            }
            endOffset++;
        }
        sendTwice(request.build());
        return request.getMessagesCount() + (skips ? " skipped messages" : " messages");
    }

    String open() {
        var forever = AlterTopicRequest.newBuilder()
                .setName(topic)
                .setRetentionMillis(TopicLimits.RETENTION_FOREVER.toMillis());
        scenario.admin(host, stub -> stub.alterTopic(forever.build()));
        change(ChangeImportRequest.newBuilder().setOpen(true));
        isOpen = true;
        scenario.awaitRoute(topic, 1);
        return "";
    }

    String importADueMessage() {
        String body = topic + "-pending-" + pendingBodies.size();
        var request =
                messages().setCursor(ImportRecord.newBuilder().setKey("cursor").setVersion(pendingBodies.size()));
        request.addMessagesBuilder().setRecord(recordOf(body)).setDueMillis(1);
        sendTwice(request.build());
        pendingBodies.add(body);
        await().until(() -> describe().getEndOffsets(0) >= endOffset + pendingBodies.size());
        return body;
    }

    // ---- reader

    void verify(RandomGenerator random) throws IOException {
        if (topicId == 0) {
            return;
        }
        TopicImport described = describe();
        assertThat(described.getTopic().getImporting()).isEqualTo(!isOpen);
        assertThat(described.getEndOffsets(0)).isEqualTo(endOffset + pendingBodies.size());
        assertThat(described.getStartOffsets(0)).isEqualTo(START_OFFSET);
        assertThat(readBack()).isEqualTo(copies);
        var state = BrokerInternals.stateOf(scenario.leader(host));
        assertThat(state.consumerGroups().messagesDeletedWithoutConsumerGroup(topicId))
                .isZero();
        if (!copies.isEmpty()) {
            assertSearchFinds(Scenario.pick(random, copies));
        }
        if (isOpen) {
            verifyConsumers();
        }
    }

    private List<Copy> readBack() {
        List<Copy> found = new ArrayList<>();
        long offset = START_OFFSET;
        while (offset < endOffset) {
            var request = ReadImportedRequest.newBuilder()
                    .setName(topic)
                    .setTopicId(topicId)
                    .setOffset(offset)
                    .setCountMax((int) (endOffset - offset));
            List<ByteString> records = scenario.admin(host, stub -> stub.readImported(request.build()))
                    .getRecordsList();
            assertThat(records).isNotEmpty();
            offset += records.size();
            records.stream()
                    .filter(record -> !record.isEmpty())
                    .map(record -> StoredRemotingMessage.decode(record.asReadOnlyByteBuffer()))
                    .forEach(copy ->
                            found.add(new Copy(copy.queueOffset(), copy.body().toStringUtf8(), copy.storeMillis())));
        }
        return found;
    }

    private void assertSearchFinds(Copy copy) {
        var request = FindMessagesRequest.newBuilder()
                .setTopic(topic)
                .setKey(copy.body)
                .setLimit(10)
                .setFromMillis(copy.storeMillis)
                .setToMillis(copy.storeMillis + 1);
        List<FoundMessage> found = new ArrayList<>();
        do {
            var page = scenario.admin(host, stub -> stub.findMessages(request.build()));
            found.addAll(page.getMessagesList());
            request.setNext(page.getNext());
        } while (!request.getNext().isEmpty());
        assertThat(found)
                .map(message -> new Copy(message.getOffset(), copy.body, message.getStoredMillis()))
                .containsExactly(copy);
    }

    private void verifyConsumers() throws IOException {
        List<String> bodies = Stream.concat(copies.stream().map(Copy::body), pendingBodies.stream())
                .toList();
        long end = endOffset + pendingBodies.size();
        var address = scenario.site.runner().clientAddress(host, 1);
        try (var remoting = new RocketMqConnections(address.port(), topic, List.of(0))) {
            assertThat(remoting.pullWithRemoting(0, START_OFFSET, 3).stream().flatMap(List::stream))
                    .map(TopicModel.Row::value)
                    .isEqualTo(bodies);
        }
        try (var kafka = new KafkaClients(address.toString(), topic, List.of(0))) {
            assertThat(kafka.read(0, START_OFFSET, end, IsolationLevel.READ_COMMITTED))
                    .map(record -> record.value())
                    .isEqualTo(bodies);
        }
        var queue = new QueueRef(topic, host, 0);
        PullConsumer consumer = scenario.pullConsumer;
        List<ReceivedMessage> pulled = new ArrayList<>();
        consumer.assign(queue, START_OFFSET);
        Scenario.repeatUntil(
                () -> consumer.position(queue) >= end, () -> pulled.addAll(consumer.poll(Duration.ofMillis(10))));
        consumer.unassign(queue);
        assertThat(pulled).map(message -> new String(message.body(), UTF_8)).isEqualTo(bodies);
    }

    void deleteTopic() {
        if (topicId != 0) {
            scenario.deletePermanently(host, topic);
        }
    }

    // ---- requests

    private void beginIfMissing() {
        if (topicId != 0) {
            return;
        }
        var request = CreateTopicRequest.newBuilder()
                .setName(topic)
                .setQueueCount(1)
                .setRetentionMillis(Duration.ofHours(1).toMillis());
        topicId = scenario.admin(host, stub -> stub.createTopic(request.build()))
                .getTopic()
                .getTopicId();
        change(ChangeImportRequest.newBuilder().setBeginWithQueues(1));
        change(ChangeImportRequest.newBuilder()
                .setStartOffset(ImportStartOffset.newBuilder().setOffset(START_OFFSET)));
        storeMillis = scenario.site.clock().millis() - Duration.ofDays(2).toMillis();
    }

    private ByteString recordOf(String body) {
        return new StoredRemotingMessageBuilder(topic, 0, endOffset)
                .id(body)
                .property("KEYS", body)
                .body(body)
                .storeMillis(storeMillis)
                .encode();
    }

    private ImportMessagesRequest.Builder messages() {
        return ImportMessagesRequest.newBuilder().setName(topic).setTopicId(topicId);
    }

    private void sendTwice(ImportMessagesRequest request) {
        ImportMessagesResponse first = scenario.admin(host, stub -> stub.importMessages(request));
        assertThat(first)
                .returns(false, ImportMessagesResponse::getConflict)
                .returns("", ImportMessagesResponse::getInvalidReason);
        assertThat(scenario.admin(host, stub -> stub.importMessages(request)).getConflict())
                .isTrue();
    }

    private void change(ChangeImportRequest.Builder step) {
        ChangeImportRequest request = step.setName(topic).setTopicId(topicId).build();
        assertThat(scenario.admin(host, stub -> stub.changeImport(request)).getConflict())
                .isFalse();
    }

    private TopicImport describe() {
        var request = DescribeImportsRequest.newBuilder().addNames(topic).build();
        return scenario.admin(host, stub -> stub.describeImports(request)).getTopics(0);
    }
}
