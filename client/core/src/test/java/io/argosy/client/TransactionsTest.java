package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.RecoverOrphanedTransactionCommand;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.proto.v2.TransactionResolution;
import io.argosy.proto.v2.TransactionSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TransactionsTest extends FakeClusterFixture {

    @BeforeEach
    void start() throws Exception {
        startClusterAndClient(1);
        cluster.createTopic("payments", 2);
    }

    @Test
    void halfMessageIsInvisibleUntilCommit() {
        try (Producer producer = client.producer().build()) {
            Transaction kept = producer.sendInTransaction(textMessage("payments", "kept"));
            Transaction dropped = producer.sendInTransaction(textMessage("payments", "dropped"));
            assertThat(cluster.storedMessages("payments")).isEmpty();

            kept.commit();
            kept.commit();
            dropped.rollback();

            assertThat(cluster.storedMessages("payments"))
                    .singleElement()
                    .satisfies(
                            message -> assertThat(message.getSystemProperties().getMessageId())
                                    .isEqualTo(kept.receipt().messageId()));
            assertThatThrownBy(dropped::commit).isInstanceOf(ArgosyException.Refused.class);
        }
    }

    /** Brokers of an older version end each transaction by a call of its own. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void manyTransactionsAreInFlightAtOnceAndShareRequests(boolean old) {
        cluster.legacyServer = old;
        List<CompletableFuture<Void>> ends = new ArrayList<>();
        try (Producer producer = client.producer().build()) {
            for (int i = 0; i < 1_000; i++) {
                ends.add(producer.sendInTransactionAsync(textMessage("payments", "p" + i))
                        .thenCompose(Transaction::commitAsync));
            }
            ends.forEach(CompletableFuture::join);
        }

        assertThat(cluster.storedMessages("payments")).hasSize(1_000);
        assertThat(cluster.arrivals.size()).isLessThan(500);
        assertThat(cluster.endTransactionRequests).hasSizeGreaterThanOrEqualTo(1_000);
        int together = cluster.transactionCountsPerEndRequest.stream()
                .mapToInt(Integer::intValue)
                .sum();
        assertThat(together).isBetween(old ? 0 : 500, old ? 0 : 1_000);
    }

    @Test
    void checkerResolvesTransactionsOfOtherProducers() {
        try (Producer producer = client.producer()
                .transactionChecker(
                        message -> switch (message.messageId()) {
                            case "done" -> TransactionDecision.COMMIT;
                            case "undone" -> TransactionDecision.ROLLBACK;
                            case "broken" -> throw new IllegalStateException("the database is down");
                            default -> TransactionDecision.UNKNOWN;
                        },
                        "payments")
                .build()) {
            await().untilAsserted(() -> assertThat(cluster.telemetryCommands)
                    .anySatisfy(command -> assertThat(
                                    command.getSettings().getPublishing().getTopicsList())
                            .extracting(Resource::getName)
                            .containsExactly("payments")));

            for (String id : List.of("open", "broken", "done", "undone")) {
                cluster.telemetryStreams.get(0).onNext(transactionCheckCommand(id));
            }

            await().until(() -> cluster.endTransactionRequests.size() == 2);
            assertThat(producer.bufferedBytes()).isZero();
        }

        assertThat(cluster.endTransactionRequests).allSatisfy(end -> {
            assertThat(end.getSource()).isEqualTo(TransactionSource.SOURCE_SERVER_CHECK);
            assertThat(end.getTopic().getName()).isEqualTo("payments");
            assertThat(end.getTransactionId()).isEqualTo("transaction-" + end.getMessageId());
            boolean done = end.getMessageId().equals("done");
            assertThat(end.getResolution())
                    .isEqualTo(done ? TransactionResolution.COMMIT : TransactionResolution.ROLLBACK);
        });
    }

    private static TelemetryCommand transactionCheckCommand(String id) {
        return TelemetryCommand.newBuilder()
                .setRecoverOrphanedTransactionCommand(RecoverOrphanedTransactionCommand.newBuilder()
                        .setTransactionId("transaction-" + id)
                        .setMessage(io.argosy.proto.v2.Message.newBuilder()
                                .setTopic(Resource.newBuilder().setName("payments"))
                                .setBody(ByteString.copyFromUtf8("x"))
                                .setSystemProperties(
                                        SystemProperties.newBuilder().setMessageId(id))))
                .build();
    }
}
