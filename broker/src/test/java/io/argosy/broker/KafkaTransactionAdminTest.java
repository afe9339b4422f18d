package io.argosy.broker;

import static io.argosy.broker.KafkaAdminClient.assertRejected;
import static io.argosy.broker.KafkaAdminClient.auditEvents;
import static io.argosy.broker.RpcAuthorizationMatrixTest.TestUser.WATCHER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.broker.metrics.BrokerMetrics;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.FindMessagesRequest;
import io.argosy.proto.v1.FinishTransactionRequest;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.ListMissingRightsRequest;
import io.argosy.proto.v1.ListTransactionsRequest;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.User;
import io.grpc.stub.MetadataUtils;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lists and describes transactions with Kafka's admin client, as a user with a permission on only some IDs. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class KafkaTransactionAdminTest {
    private static final String SECRET = RpcAuthorizationMatrixTest.SECRET;
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    private final List<KafkaProducer<String, String>> producers = new ArrayList<>();
    private FileConfiguredBroker server;
    private KafkaAdminClient app;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        server = new FileConfiguredBroker(directory);
        var settings = AccessSettings.withUsers(
                        server.secret,
                        SECRET,
                        List.of(
                                User.newBuilder().setName("root").setSuperuser(true),
                                User.newBuilder().setName("app"),
                                User.newBuilder().setName(WATCHER.name())))
                .setAccess(AccessMode.ACCESS_MODE_ON)
                .addGrants(TestProtos.grant("app", GrantedAction.GRANTED_ACTION_PUBLISH, "topic:orders"))
                .addGrants(TestProtos.grant("app", GrantedAction.GRANTED_ACTION_PUBLISH, "transaction:app-*"));
        for (String resource : List.of("transaction:app-*", "topic:orders", "topic:shared", "group:*")) {
            settings.addGrants(TestProtos.grant(WATCHER.name(), GrantedAction.GRANTED_ACTION_DESCRIBE, resource));
        }
        assertThat(server.adminChannel()
                        .replaceSettings(AccessSettings.replaceRequest(settings.build(), 1))
                        .getStatus()
                        .getCode())
                .isEqualTo(AdminCode.ADMIN_CODE_OK);
        app = KafkaAdminClient.logIn(server.broker, "app", SECRET);
        begin("app-committed", "orders", "ledger").commitTransaction();
        begin("app-aborted", "orders").abortTransaction();
        begin("app-empty");
        begin("app-open", "orders", "secrets");
        begin("other", "orders", "refunds")
                .sendOffsetsToTransaction(
                        Map.of(new TopicPartition("ledger", 0), new OffsetAndMetadata(1)),
                        KafkaTransactionsTest.groupWithoutMember());
    }

    private KafkaProducer<String, String> begin(String id, String... topics) throws Exception {
        Map<String, Object> settings = new HashMap<>(KafkaAdminClient.loginSettings(server.broker, "root", SECRET));
        settings.putAll(Map.of("transactional.id", id, "transaction.timeout.ms", 600_000));
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        producers.add(producer);
        producer.initTransactions();
        producer.beginTransaction();
        for (String topic : topics) {
            producer.send(new ProducerRecord<>(topic, 0, null, id)).get();
        }
        return producer;
    }

    @AfterAll
    void stop() {
        producers.forEach(producer -> producer.close(Duration.ZERO));
        app.close();
        server.close();
    }

    private List<String> list(ListTransactionsOptions options) throws Exception {
        return app.admin().listTransactions(options).all().get().stream()
                .map(listing -> listing.transactionalId() + " " + listing.state())
                .toList();
    }

    @Test
    void listHasTheCallersIdsThatPassTheFilters() throws Exception {
        assertThat(list(new ListTransactionsOptions()))
                .containsExactlyInAnyOrder(
                        "app-aborted CompleteAbort",
                        "app-committed CompleteCommit",
                        "app-empty Empty",
                        "app-open Ongoing");
        assertThat(list(new ListTransactionsOptions().filterOnTransactionalIdPattern(".*ted")))
                .containsExactlyInAnyOrder("app-aborted CompleteAbort", "app-committed CompleteCommit");
        assertThat(list(new ListTransactionsOptions().filterStates(List.of(TransactionState.EMPTY))))
                .containsExactly("app-empty Empty");
        assertThat(list(new ListTransactionsOptions().filterProducerIds(List.of(1L))))
                .isEmpty();
    }

    @Test
    void slowListIsContinuedWithoutOmissionsOrDuplicates() throws Exception {
        List<String> ids =
                IntStream.range(0, 20).mapToObj(i -> "x".repeat(1000) + i).toList();
        try (var root = KafkaAdminClient.logIn(server.broker, "root", SECRET)) {
            // Within one call, the client backs off after each ID.
            for (String id : ids) {
                root.admin().fenceProducers(List.of(id)).all().get();
            }

            var slow = new ListTransactionsOptions().filterOnTransactionalIdPattern("(x*){300}x\\d+");
            assertThat(root.admin().listTransactions(slow).all().get())
                    .extracting(listing -> listing.transactionalId())
                    .containsExactlyInAnyOrderElementsOf(ids);
        }
    }

    /** These are the requests of Flink's POOLING strategy. */
    @Test
    void producersOfAPartitionLeadToItsOpenTransactions() throws Exception {
        List<ProducerState> active = app.admin()
                .describeProducers(List.of(ORDERS))
                .partitionResult(ORDERS)
                .get()
                .activeProducers();

        assertThat(active)
                .singleElement()
                .satisfies(producer ->
                        assertThat(producer.currentTransactionStartOffset()).hasValue(2));
        assertThat(list(new ListTransactionsOptions()
                        .filterProducerIds(List.of(active.get(0).producerId()))
                        .filterStates(List.of(TransactionState.ONGOING))))
                .containsExactly("app-open Ongoing");
    }

    @Test
    void descriptionHidesOtherIdsAndTopics() throws Exception {
        var described = app.admin().describeTransactions(List.of("app-open", "app-unused", "other", "unused"));

        TransactionDescription open = described.description("app-open").get();
        assertThat(open.topicPartitions()).containsExactly(ORDERS);
        assertThat(open.transactionTimeoutMs()).isEqualTo(600_000);
        assertRejected(described.description("app-unused"), Errors.TRANSACTIONAL_ID_NOT_FOUND, "");
        assertRejected(described.description("other"), Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, "");
        assertRejected(described.description("unused"), Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, "");
    }

    @Test
    void invalidIdIsNotSuggestedAsAPermission() {
        var described = app.admin().describeTransactions(List.of("*", "valid"));
        assertRejected(described.description("*"), Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, "");
        assertRejected(described.description("valid"), Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, "");

        assertThat(server.adminChannel()
                        .listMissingRights(ListMissingRightsRequest.getDefaultInstance())
                        .getRightsList())
                .extracting(missing -> missing.getResource())
                .contains("transaction:valid")
                .doesNotContain("transaction:*");
    }

    private AdminGrpc.AdminBlockingStub watcher() {
        return AdminGrpc.newBlockingStub(server.channel(server.broker.clientAddress()))
                .withInterceptors(
                        MetadataUtils.newAttachHeadersInterceptor(RpcAuthorizationMatrixTest.headers(WATCHER)));
    }

    @Test
    void operatorsListHidesOtherIdsAndTopics() {
        assertThat(watcher()
                        .listTransactions(ListTransactionsRequest.getDefaultInstance())
                        .getKafkaTransactionsList())
                .extracting(open -> open.getTransactionalId() + open.getTopicsList())
                .containsExactly("app-open[orders]");
    }

    @Test
    void heldBackMessageRevealsNoTransactionalIdTopicOrBodyWithoutPermission() throws Exception {
        begin("foreign", "shared", "secrets");
        try (var producer = new KafkaProducer<>(
                new HashMap<String, Object>(KafkaAdminClient.loginSettings(server.broker, "root", SECRET)),
                new StringSerializer(),
                new StringSerializer())) {
            producer.send(new ProducerRecord<>("shared", 0, "k", "confidential"))
                    .get();
            var list = FindMessagesRequest.newBuilder().setTopic("shared").setWithHeldBack(true);

            var listed = watcher().findMessages(list.build());

            assertThat(listed.getMessagesList()).singleElement().matches(found -> found.hasHeldBackBy());
            assertThat(listed.getBlockingTransactionsList()).hasSize(1);
            assertThat(listed + " "
                            + watcher()
                                    .describeTopic(DescribeTopicRequest.newBuilder()
                                            .setName("shared")
                                            .build()))
                    .doesNotContain("foreign", "secrets", "confidential");
            assertThat(watcher()
                            .findMessages(list.setBinaryKey(ByteString.copyFromUtf8("guess"))
                                    .build())
                            .getMessagesCount())
                    .as("a binary key alone tests nothing")
                    .isOne();
            for (var search : List.of(
                    list.clone().setTopic("secrets").setMessageId("x"),
                    list.clone().clearTopic().setKey("k"))) {
                assertThat(watcher().findMessages(search.build()).getBlockingTransactionsList())
                        .isEmpty();
            }
        } finally {
            finish(FinishTransactionRequest.newBuilder().setTransactionalId("foreign"));
        }
    }

    /** The second consumer group does not protect its unread messages, so nothing is stored about its topics. */
    @ParameterizedTest
    @ValueSource(strings = {"fresh", "console-consumer-1"})
    void consumerGroupThatNeverCommittedShowsItsTransactionsWithoutOtherIds(String group) {
        try (var consumer = consumer(group)) {
            consumer.subscribe(List.of("orders", "refunds"));
            await().pollInSameThread().untilAsserted(() -> {
                consumer.poll(Duration.ofMillis(50));
                assertThat(blocking(group)).containsExactly("app-open at orders 2", " at refunds 0");
            });
        }
    }

    @Test
    void transactionThatHasStagedAnOffsetHoldsBackItsConsumerGroup() {
        try (var consumer = consumer("g")) {
            consumer.subscribe(List.of("ledger"));
            await().pollInSameThread().untilAsserted(() -> {
                assertThat(consumer.poll(Duration.ofMillis(50))).isEmpty();
                assertThat(blocking("g")).containsExactly(" at ledger 0");
            });
        }
    }

    private KafkaConsumer<String, String> consumer(String group) {
        Map<String, Object> settings = new HashMap<>(KafkaAdminClient.loginSettings(server.broker, "root", SECRET));
        settings.putAll(Map.of(
                "group.id",
                group,
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "earliest",
                "enable.auto.commit",
                false));
        return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    }

    private List<String> blocking(String group) {
        return watcher()
                .describeGroup(DescribeGroupRequest.newBuilder().setName(group).build())
                .getBlockingTransactionsList()
                .stream()
                .map(each ->
                        each.getTransaction().getTransactionalId() + " at " + each.getTopic() + " " + each.getOffset())
                .toList();
    }

    @Test
    void gaugesShowTheOpenTransactionsAndOnlyOnTheLeaderTheOldestAge() {
        var table = server.broker.leader().state().transactions();
        long nowMillis = table.find("app-open").orElseThrow().beginMillis() + 90_000;
        var registry = new SimpleMeterRegistry();
        var leading = new AtomicBoolean(true);
        new BrokerMetrics(registry, () -> 0)
                .registerKafkaTransactions(table, leading::get, InstantSource.fixed(Instant.ofEpochMilli(nowMillis)));
        var oldest = registry.get("argosy.transactions.kafka.oldest.seconds").gauge();

        assertThat(oldest.value()).isEqualTo(90);
        leading.set(false);
        assertThat(oldest.value()).isZero();
        assertThat(registry.get("argosy.transactions.kafka.open").gauge().value())
                .isEqualTo(2);
    }

    @Test
    void operatorCanAbortButNotCommitAndIsAudited() throws Exception {
        begin("stuck", "invoices");
        var request = FinishTransactionRequest.newBuilder().setTransactionalId("stuck");

        assertThat(finish(request.setCommit(true))).isEqualTo(AdminCode.ADMIN_CODE_INVALID_ARGUMENT);
        assertThat(finish(request.setCommit(false))).isEqualTo(AdminCode.ADMIN_CODE_OK);
        assertThat(finish(request)).isEqualTo(AdminCode.ADMIN_CODE_NOT_FOUND);
        assertThat(auditEvents(server.adminChannel(), NoteKind.NOTE_KIND_CHANGE))
                .contains(" end transaction transaction:stuck");
    }

    private AdminCode finish(FinishTransactionRequest.Builder request) {
        return server.adminChannel()
                .finishTransaction(request.build())
                .getStatus()
                .getCode();
    }
}
