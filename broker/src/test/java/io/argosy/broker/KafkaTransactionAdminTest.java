package io.argosy.broker;

import static io.argosy.broker.KafkaAdminClient.assertRejected;
import static io.argosy.broker.KafkaAdminClient.auditEvents;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.FinishTransactionRequest;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.User;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Lists and describes transactions with Kafka's admin client, as a user with a permission on only some IDs. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class KafkaTransactionAdminTest {
    private static final String SECRET = "a-secret-of-all-users";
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
                                User.newBuilder().setName("app")))
                .setAccess(AccessMode.ACCESS_MODE_ON)
                .addGrants(TestProtos.grant("app", GrantedAction.GRANTED_ACTION_PUBLISH, "topic:orders"))
                .addGrants(TestProtos.grant("app", GrantedAction.GRANTED_ACTION_PUBLISH, "transaction:app-*"));
        assertThat(server.adminChannel()
                        .replaceSettings(AccessSettings.replaceRequest(settings.build(), 1))
                        .getStatus()
                        .getCode())
                .isEqualTo(AdminCode.ADMIN_CODE_OK);
        app = KafkaAdminClient.logIn(server.broker, "app", SECRET);
        begin("app-committed", "orders").commitTransaction();
        begin("app-aborted", "orders").abortTransaction();
        begin("app-empty");
        begin("app-open", "orders", "secrets");
        begin("other", "orders");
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
            root.admin().fenceProducers(ids).all().get();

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
