package io.argosy.cli.combination;

import static io.argosy.cli.combination.Scenario.pick;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;
import static org.apache.kafka.common.IsolationLevel.READ_UNCOMMITTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.query.DisplayMessage;
import io.argosy.broker.Broker;
import io.argosy.cli.Run;
import io.argosy.cli.combination.TopicModel.Entry;
import io.argosy.cli.combination.TopicModel.Row;
import io.argosy.client.PullConsumer;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.FindMessagesRequest;
import io.argosy.proto.v1.FoundMessage;
import io.argosy.proto.v1.GroupQueueInfo;
import java.io.IOException;
import java.net.URLEncoder;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The {@link Reader}s of operators: offsets, lag, searches and exports. */
final class AdminReaders {

    private static final ObjectMapper JSON = new ObjectMapper();

    private AdminReaders() {}

    static void offsetsAndLag(Scenario scenario, RandomGenerator random) throws Exception {
        TopicModel model = scenario.model;
        Map<Integer, Long> kafkaOffsets = new TreeMap<>();
        scenario.kafka
                .admin
                .listConsumerGroupOffsets(scenario.kafkaGroup)
                .partitionsToOffsetAndMetadata()
                .get()
                .forEach((partition, offset) -> kafkaOffsets.put(partition.partition(), offset.offset()));
        assertThat(kafkaOffsets).as("Kafka offsets").isEqualTo(model.kafkaOffsets);
        try (PullConsumer consumer =
                scenario.argosy.pullConsumer(scenario.pullGroup).build()) {
            model.pullOffsets.forEach((queue, offset) -> assertThat(consumer.committed(scenario.queue(queue)))
                    .as("pull offset")
                    .hasValue(offset));
        }
        Map.of(scenario.kafkaGroup, model.kafkaOffsets, scenario.pullGroup, model.pullOffsets)
                .forEach((group, offsets) -> offsets.forEach((queue, offset) -> assertThat(
                                lagOf(scenario, scenario.layout.groupOf(queue), group))
                        .as("lag of %s", group)
                        .containsEntry(
                                queue,
                                model.end(queue, READ_UNCOMMITTED) - Math.max(offset, model.startOffsets[queue]))));
    }

    static Map<Integer, Long> lagOf(Scenario scenario, String host, String group) {
        return scenario
                .admin(
                        host,
                        stub -> stub.describeGroup(
                                DescribeGroupRequest.newBuilder().setName(group).build()))
                .getQueuesList()
                .stream()
                .collect(Collectors.toMap(
                        queue -> scenario.layout.partitionsOf(host).get(queue.getQueueId()), GroupQueueInfo::getLag));
    }

    /** The leader must replicate without TLS to exactly the followers with which it shares the setting. */
    static void plaintextPeers(Scenario scenario, RandomGenerator random) {
        Set<Integer> allowing = scenario.layout.plaintextReplicas;
        for (String group : scenario.layout.replicatedGroups()) {
            int expected = allowing.contains(scenario.leaderId(group).replica()) ? allowing.size() - 1 : 0;
            Broker leader = scenario.leader(group);
            await().pollInSameThread()
                    .pollDelay(Duration.ZERO)
                    .untilAsserted(() -> assertThat(Scenario.metric(leader, "argosy_raft_plaintext_peers"))
                            .as(group)
                            .isEqualTo(expected));
        }
    }

    static void list(Scenario scenario, RandomGenerator random) {
        assertFinds(
                scenario,
                random,
                FindMessagesRequest.newBuilder().setTopic(scenario.topic).setNewestFirst(random.nextBoolean()),
                entry -> true);
    }

    static void searchByKey(Scenario scenario, RandomGenerator random) {
        String key = pick(random, ClientOperations.KAFKA_KEYS);
        var request = FindMessagesRequest.newBuilder()
                .setKey(URLEncoder.encode(key, ISO_8859_1))
                .setNewestFirst(random.nextBoolean());
        if (!request.getKey().equals(key)) {
            request.setBinaryKey(ByteString.copyFrom(key, ISO_8859_1));
        }
        assertFinds(scenario, random, request, entry -> !scenario.model.isDeleted && key.equals(entry.content.key()));
    }

    /** Also looks for messages that are truncated, compacted or aborted by now. Those of a deleted topic are still found. */
    static void searchById(Scenario scenario, RandomGenerator random) {
        if (!scenario.model.isDeleted && scenario.model.committed().stream().anyMatch(entry -> entry.id == null)) {
            list(scenario, random);
        }
        List<String> ids = scenario.model.entries.stream()
                .flatMap(entry -> Stream.ofNullable(entry.id))
                .toList();
        for (int i = 0; i < 2 && !ids.isEmpty(); i++) {
            String id = pick(random, ids);
            assertFinds(
                    scenario, random, FindMessagesRequest.newBuilder().setMessageId(id), entry -> id.equals(entry.id));
        }
    }

    private static void assertFinds(
            Scenario scenario, RandomGenerator random, FindMessagesRequest.Builder request, Predicate<Entry> matches) {
        scenario.layout.hosts().forEach(host -> assertFindsOn(host, scenario, random, request, matches));
    }

    /** Reads all pages of a search, and checks that no message changes its ID. Ignores dead-letter copies. */
    private static void assertFindsOn(
            String host,
            Scenario scenario,
            RandomGenerator random,
            FindMessagesRequest.Builder request,
            Predicate<Entry> matches) {
        List<Integer> queues = scenario.layout.partitionsOf(host);
        if (scenario.offloads.hasFiles()) {
            // A search covers offloaded files only with a time range.
            request.setFromMillis(1)
                    .setToMillis(
                            scenario.site.clock().millis() + Duration.ofDays(1).toMillis());
        }
        String search = request.setWithHeldBack(true)
                .setLimit(random.nextInt(3, 30))
                .toString()
                .replace('\n', ' ');
        List<FoundMessage> found = new ArrayList<>();
        do {
            var page = scenario.admin(host, stub -> stub.findMessages(request.build()));
            page.getMessagesList().stream()
                    .filter(hit -> !hit.getTopic().equals(scenario.shareGroup.deadLetterTopic))
                    .forEach(found::add);
            assertThat(found).as(search).hasSizeLessThanOrEqualTo(scenario.model.entries.size());
            request.setNext(page.getNext());
        } while (!request.getNext().isEmpty());
        if (request.getNewestFirst()) {
            Collections.reverse(found);
        }
        found.sort(Comparator.comparingInt(FoundMessage::getQueueId));
        List<Entry> expected = scenario.model.committed().stream()
                .filter(matches.and(entry -> queues.contains(entry.queue)))
                .sorted(Comparator.comparingInt(entry -> entry.queue))
                .toList();
        assertThat(found)
                .as(search)
                .map(hit -> RocketMqConnections.rowOf(
                        queues.get(hit.getQueueId()), hit.getOffset(), DisplayMessage.parse(hit.getMessage())))
                .isEqualTo(ClientReaders.textRows(expected));
        for (int i = 0; i < found.size(); i++) {
            Entry entry = expected.get(i);
            String id = DisplayMessage.parse(found.get(i).getMessage())
                    .getSystemProperties()
                    .getMessageId();
            entry.id = Objects.requireNonNullElse(entry.id, id);
            assertThat(id).as("ID of %s", entry.row()).isEqualTo(entry.id);
            assertThat(found.get(i).getHeldBackBy().getTransaction().getTransactionalId())
                    .as("the transaction before %s", entry.row())
                    .isEqualTo(scenario.model.blockingTransaction(entry));
        }
    }

    static void export(Scenario scenario, RandomGenerator random) throws IOException {
        Run export = scenario.export();
        List<Row> rows = new ArrayList<>();
        for (String line : export.lines()) {
            JsonNode message = JSON.readTree(line);
            String key = message.has("keyBase64")
                    ? new String(message.get("keyBase64").binaryValue(), ISO_8859_1)
                    : message.at("/keys/0").textValue();
            String value = message.path("tombstone").asBoolean()
                    ? null
                    : message.get("body").asText();
            int queue = scenario.layout
                    .partitionsOf(message.get("brokerGroup").asText())
                    .get(message.get("queueId").asInt());
            rows.add(new Row(queue, message.get("queueOffset").asLong(), key, value));
            for (Entry entry : scenario.model.entries) {
                if (entry.isKafkaRecord && entry.row().equals(rows.get(rows.size() - 1))) {
                    assertThat(Instant.parse(message.get("bornAt").asText()).toEpochMilli())
                            .isEqualTo(entry.recordMillis);
                }
            }
        }
        assertThat(rows)
                .as(export.err())
                .containsExactlyInAnyOrderElementsOf(scenario.model.readable(READ_COMMITTED).stream()
                        .map(Entry::row)
                        .toList());
        List<String> blocking = scenario.model.committed().stream()
                .map(scenario.model::blockingTransaction)
                .filter(id -> !id.isEmpty())
                .toList();
        export.assertExitCode(blocking.isEmpty() ? CliExitCodes.OK : CliExitCodes.PARTIAL);
        blocking.forEach(export::assertErrContains);
    }
}
