package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.client.sim.SimulatedHost.Outgoing;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v1.EndTransactionsRequest;
import io.argosy.proto.v1.EndTransactionsResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.EndTransactionRequest;
import io.argosy.proto.v2.EndTransactionResponse;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.RecoverOrphanedTransactionCommand;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.Status;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.proto.v2.TransactionResolution;
import io.argosy.proto.v2.TransactionSource;
import io.argosy.wire.protocol.Statuses;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TransactionsTest extends LoopbackFixture {

    private final Queue<EndTransactionRequest> endRequests = new ConcurrentLinkedQueue<>();
    private final Map<String, TransactionResolution> resolutionsByTransactionId = new ConcurrentHashMap<>();

    @BeforeEach
    void start() throws Exception {
        startClusterAndClient(1);
        cluster.createTopic("payments", 2);
        cluster.serve(
                MessagingServiceGrpc.getEndTransactionMethod(),
                request -> EndTransactionResponse.newBuilder()
                        .setStatus(resolve(request))
                        .build());
    }

    private void serveBatchedEnds() {
        cluster.serve(
                CallsGrpc.getEndTransactionsMethod(),
                request -> EndTransactionsResponse.newBuilder()
                        .setStatus(Statuses.OK)
                        .addAllResults(request.getEndsList().stream()
                                .map(this::resolve)
                                .toList())
                        .build());
    }

    private Status resolve(EndTransactionRequest request) {
        endRequests.add(request);
        var first =
                resolutionsByTransactionId.computeIfAbsent(request.getTransactionId(), id -> request.getResolution());
        return Statuses.of(first == request.getResolution() ? Code.OK : Code.INVALID_TRANSACTION_ID);
    }

    private Stream<String> visibleMessageIds() {
        return cluster.storedMessages("payments").stream()
                .map(message -> message.getSystemProperties())
                .filter(system -> system.getMessageType() != MessageType.TRANSACTION
                        || resolutionsByTransactionId.get("half-" + system.getMessageId())
                                == TransactionResolution.COMMIT)
                .map(SystemProperties::getMessageId);
    }

    @Test
    void halfMessageIsInvisibleUntilCommit() {
        serveBatchedEnds();
        try (Producer producer = client.producer().build()) {
            Transaction kept = producer.sendInTransaction(textMessage("payments", "kept"));
            Transaction dropped = producer.sendInTransaction(textMessage("payments", "dropped"));
            assertThat(visibleMessageIds()).isEmpty();

            kept.commit();
            kept.commit();
            dropped.rollback();

            assertThat(visibleMessageIds()).containsExactly(kept.receipt().messageId());
            assertThatThrownBy(dropped::commit).isInstanceOf(ArgosyException.Refused.class);
        }
    }

    /** Brokers of an older version end each transaction by a call of its own. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void manyTransactionsAreInFlightAtOnceAndShareRequests(boolean old) {
        if (!old) {
            serveBatchedEnds();
        }
        List<CompletableFuture<Void>> ends = new ArrayList<>();
        try (Producer producer = client.producer().build()) {
            for (int i = 0; i < 1_000; i++) {
                ends.add(producer.sendInTransactionAsync(textMessage("payments", "p" + i))
                        .thenCompose(Transaction::commitAsync));
            }
            ends.forEach(CompletableFuture::join);
        }

        assertThat(visibleMessageIds()).hasSize(1_000);
        assertThat(cluster.arrivals.size()).isLessThan(500);
        assertThat(endRequests).hasSizeGreaterThanOrEqualTo(1_000);
        int together = cluster.requests(EndTransactionsRequest.class).stream()
                .mapToInt(EndTransactionsRequest::getEndsCount)
                .sum();
        assertThat(together).isBetween(old ? 0 : 500, old ? 0 : 1_000);
    }

    @Test
    void checkerResolvesTransactionsOfOtherProducers() {
        serveBatchedEnds();
        List<Outgoing<TelemetryCommand>> streams = new CopyOnWriteArrayList<>();
        cluster.configure(group -> group.hosts()
                .get(0)
                .registerMethod(MessagingServiceGrpc.getTelemetryMethod(), responses -> {
                    streams.add(responses);
                    return command -> responses.send(
                            command.toBuilder().setStatus(Statuses.OK).build());
                }));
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
            await().untilAsserted(() -> assertThat(cluster.requests(TelemetryCommand.class))
                    .anySatisfy(command -> assertThat(
                                    command.getSettings().getPublishing().getTopicsList())
                            .extracting(Resource::getName)
                            .containsExactly("payments")));

            for (String id : List.of("open", "broken", "done", "undone")) {
                cluster.configure(group -> streams.get(0).send(transactionCheckCommand(id)));
            }

            await().until(() -> endRequests.size() == 2);
            assertThat(producer.bufferedBytes()).isZero();
        }

        assertThat(endRequests).allSatisfy(end -> {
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
