package io.argosy.broker.leader.timer;

import static io.argosy.broker.BrokerFixtures.ALLOW_ALL;
import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.api.ErrorCode.MESSAGE_PROPERTIES_TOO_LARGE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.Timestamp;
import io.argosy.broker.BatchWrites;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.LeaderFixture.Response;
import io.argosy.broker.TestProtos;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.core.ResourceAuthorizer;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.publish.CompactBatches;
import io.argosy.broker.protocol.rocketmq.LeaderRpcHandler;
import io.argosy.broker.protocol.rocketmq.ProducerRpcMethods;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ReleasePendingBatch;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v1.EndTransactionsRequest;
import io.argosy.proto.v1.EndTransactionsResponse;
import io.argosy.proto.v1.FailedEnd;
import io.argosy.proto.v1.TicketRun;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.EndTransactionRequest;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.batch.MessageIdFormatter;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Half and delayed messages that come in compact batches, and the ends of their transactions by tickets. */
class CompactPendingMessagesTest {

    private static final int TOPIC_ID = 1;
    private static final int QUEUE_ID = 2;
    private static final CallContext CALLER =
            new CallContext("c", new AuthenticationResult("shop", ""), "", "JAVA", "5", "", "grpc-java", 0, 0);

    private final InMemoryStateStore store = new InMemoryStateStore();
    private LeaderFixture leader = new LeaderFixture(store);
    private ResourceAuthorizer authorizer = ALLOW_ALL;

    private Outcome<Long> send(long sequence, long... dueMillis) {
        return publish(CompactBatches.pendingBatch(9, QUEUE_ID, sequence, dueMillis));
    }

    private Outcome<Long> publish(byte[] batch) {
        List<Outcome<Long>> outcomes = new ArrayList<>();
        BatchWrites.publish(leader.batchPublisher(), CALLER, "bills", batch, outcomes::add);
        assertThat(outcomes).hasSize(1);
        return outcomes.get(0);
    }

    /** Returns the first ticket. */
    private long storePending(long... dueMillis) {
        return ((Outcome.Done<Long>) send(1, dueMillis)).result();
    }

    private static TicketRun.Builder transactionTicketRange(long first, int count, boolean commit) {
        return TicketRun.newBuilder()
                .setTopicId(TOPIC_ID)
                .setFirstTicket(first)
                .setCount(count)
                .setCommit(commit);
    }

    private static EndTransactionsRequest.Builder request(TicketRun.Builder... runs) {
        EndTransactionsRequest.Builder request =
                EndTransactionsRequest.newBuilder().setBrokerGroup("g1");
        Arrays.stream(runs).forEach(request::addRuns);
        return request;
    }

    private EndTransactionsResponse endTransactions(EndTransactionsRequest.Builder request) {
        Queue<Runnable> work = new ArrayDeque<>();
        TransactionResolver resolver = new TransactionResolver(
                "g1", leader.proposer, leader.pendingTable, leader.pendingReader, leader.clock, work::add);
        Response response = new Response();
        LeaderRpcHandler.withRequestParser(
                        EndTransactionsRequest.parser(),
                        ProducerRpcMethods.endTransactionsHandler(new EndTransactionProcessor(
                                resolver, new TopicAccessChecker(leader.topics, authorizer))))
                .handle(CALLER, request.build().toByteString(), response);
        while (!work.isEmpty()) {
            work.remove().run();
        }
        assertThat(response.bytes()).hasSize(1);
        return TestProtos.parse(
                EndTransactionsResponse.parser(), response.bytes().get(0));
    }

    /** Returns the numbers of those that fail. */
    private List<Integer> endTransactionsAndListFailures(EndTransactionsRequest.Builder request) {
        EndTransactionsResponse response = endTransactions(request);
        assertOk(response.getStatus());
        assertThat(response.getResultsList()).isEmpty();
        assertThat(response.getFailuresList())
                .allMatch(failed -> failed.getStatus().getCode() == Code.INVALID_TRANSACTION_ID);
        return response.getFailuresList().stream().map(FailedEnd::getNumber).toList();
    }

    private static Message parseMessage(ByteBuffer bytes) {
        return TestProtos.parse(Message.parser(), bytes);
    }

    private List<Message> deliveredMessages() {
        return leader.messages(TOPIC_ID, QUEUE_ID).stream()
                .map(stored -> parseMessage(stored.bytes()))
                .toList();
    }

    private List<String> bodies() {
        return deliveredMessages().stream()
                .map(message -> message.getBody().toStringUtf8())
                .toList();
    }

    private ByteBuffer entry(long index) {
        return leader.raft.log().cachedEntry(index).orElseThrow().payload();
    }

    private Command.Kind lastCommandKind() {
        return Command.kindOf(entry(leader.raft.status().lastIndex()));
    }

    private PendingMessage loadPending(long ticket) {
        return leader.pendingTable
                .find(ticket)
                .flatMap(leader.pendingReader::loadPayload)
                .orElseThrow();
    }

    /** Its client was told by another replica that the level has risen; that one may have stored the batch. */
    @Test
    void leaderBelowTheFeatureLevelAsksForARetry() {
        leader.startAtLevel(Feature.BATCH_VERSION_2.level() - 1);

        assertThat(send(1, 0).error()).map(BrokerError::code).contains(ErrorCode.TOO_MANY_REQUESTS);
        assertThat(leader.pendingTable.totals().messages()).isZero();
    }

    @Test
    void batchRetriedAtTheNextLeaderKeepsItsPendingMessageIds() {
        long first = storePending(0, 0, 0);

        leader = new LeaderFixture(store.crashAndReopen(), leader.raft.entries());

        assertThat(send(1, 0, 0, 0)).isEqualTo(new Outcome.Done<>(first));
        assertThat(leader.pendingTable.totals().messages()).isEqualTo(3);
        assertThat(endTransactionsAndListFailures(request(transactionTicketRange(
                        PendingMessage.ticket(leader.raft.status().lastIndex(), 0), 3, true))))
                .as("the entry of the repetition")
                .containsExactly(0, 1, 2);
        assertThat(deliveredMessages()).isEmpty();
    }

    @Test
    void fullyCommittedBatchIsEnqueuedIntactExactlyOnce() {
        long first = storePending(0, 0, 0);

        assertThat(endTransactionsAndListFailures(request(transactionTicketRange(first, 3, true))))
                .isEmpty();
        assertThat(lastCommandKind()).isEqualTo(Command.Kind.RELEASE_COMPACT);
        long released = leader.raft.status().lastIndex();
        assertThat(endTransactionsAndListFailures(request(transactionTicketRange(first, 3, true))))
                .isEmpty();
        assertThat(endTransactionsAndListFailures(request(transactionTicketRange(first, 3, false))))
                .containsExactly(0, 1, 2);
        assertThat(leader.raft.status().lastIndex()).isEqualTo(released);
        assertThat(leader.commit(ReleasePendingBatch.decode(entry(released)), Integer.class))
                .as("by a leader that had not seen it")
                .isZero();

        assertThat(deliveredMessages())
                .extracting(
                        message -> message.getBody().toStringUtf8(),
                        message -> message.getSystemProperties().getMessageId(),
                        message -> message.getSystemProperties().getMessageType())
                .containsExactly(
                        tuple("m0", MessageIdFormatter.format(9, 7, 100), MessageType.TRANSACTION),
                        tuple("m1", MessageIdFormatter.format(9, 7, 101), MessageType.TRANSACTION),
                        tuple("m2", MessageIdFormatter.format(9, 7, 102), MessageType.TRANSACTION));
        assertThat(leader.pendingTable.totals().messages()).isZero();
    }

    @Test
    void individuallyResolvedMessageKeepsItsOutcomeWhenItsBatchIsResolved() {
        long first = storePending(0, 0, 0, 0, 0);
        assertThat(endTransactionsAndListFailures(request(
                        transactionTicketRange(first + 1, 1, false), transactionTicketRange(first + 3, 1, true))))
                .isEmpty();

        assertThat(endTransactionsAndListFailures(request(transactionTicketRange(first, 5, true))))
                .containsExactly(1);

        assertThat(bodies()).containsExactly("m3", "m0", "m2", "m4");
    }

    @Test
    void halfMessagesOfABatchCanBeCommittedSeparatelyInAnyOrder() {
        long first = storePending(new long[100]);

        assertThat(endTransactionsAndListFailures(request(
                        transactionTicketRange(first + 70, 30, true),
                        transactionTicketRange(first + 33, 1, true),
                        transactionTicketRange(first, 33, true))))
                .isEmpty();

        assertThat(lastCommandKind()).isEqualTo(Command.Kind.RELEASE);
        assertThat(bodies())
                .containsExactlyInAnyOrderElementsOf(IntStream.range(0, 100)
                        .filter(i -> i <= 33 || i >= 70)
                        .mapToObj(i -> "m" + i)
                        .toList());
        assertThat(deliveredMessages())
                .allMatch(message -> message.getSystemProperties()
                        .getKeys(0)
                        .substring(3)
                        .equals(message.getBody().toStringUtf8().substring(1)));
        assertThat(leader.pendingTable.totals().messages()).isEqualTo(36);
    }

    /** Transaction checks, listings and copies that outlive the log all use this form. */
    @Test
    void batchedMessageLooksLikeAnUnbatchedOne() {
        long due = leader.nowMillis.get() + 60_000;
        long delayed = storePending(due + 7, due);
        long half = ((Outcome.Done<Long>) send(2, 0, 0)).result();

        Message later = parseMessage(loadPending(delayed).bytes());

        assertThat(loadPending(delayed).dueMillis()).isEqualTo(due + 7);
        assertThat(loadPending(delayed).tagHash()).isZero();
        assertThat(later.getTopic().getName()).isEqualTo("bills");
        assertThat(later.getSystemProperties().getMessageType()).isEqualTo(MessageType.DELAY);
        assertThat(later.getSystemProperties().getDeliveryTimestamp())
                .isEqualTo(Timestamp.newBuilder()
                        .setSeconds(due / 1000)
                        .setNanos(7_000_000)
                        .build());
        assertThat(loadPending(half + 1).user()).isEqualTo("shop");
        assertThat(loadPending(half + 1).tagHash()).isEqualTo(BytesHash.ofTag("tag1"));
        assertThat(parseMessage(loadPending(half + 1).bytes())
                        .getSystemProperties()
                        .hasDeliveryTimestamp())
                .isFalse();
        assertThat(StorePendingBatch.decode(entry(PendingMessage.logIndexOf(half)))
                        .releaseCondition(1)
                        .code())
                .isZero();
    }

    private Outcome<Long> sendFromHost(String host) {
        CompactBatchBuilder builder = new CompactBatchBuilder(new byte[32_768], host);
        for (int i = 0; i < 32_768; i++) {
            builder.add(ByteBuffer.allocate(1), Optional.empty(), List.of(), Map.of());
            builder.setDueTime(CompactBatch.HALF_MESSAGE_DUE_TIME);
        }
        return publish(CompactBatches.sealToBytes(builder, 9, QUEUE_ID, 1));
    }

    @Test
    void oversizedBornHostIsRejected() {

        assertThat(sendFromHost("ü".repeat(128)).error()).map(BrokerError::code).contains(MESSAGE_PROPERTIES_TOO_LARGE);
        assertThat(leader.pendingTable.totals().messages()).isZero();
        assertThat(sendFromHost("h".repeat(255)).isDone()).isTrue();
    }

    @Test
    void commitOfAnUnreadableMessageDoesNotFailOtherCommits() {
        long lost = storePending(0, 0);
        long readable = ((Outcome.Done<Long>) send(2, 0, 0)).result();
        leader.raft.makeUnreadableUpTo(PendingMessage.logIndexOf(lost));

        EndTransactionsResponse response = endTransactions(
                request(transactionTicketRange(readable, 2, true), transactionTicketRange(lost, 2, true)));

        assertOk(response.getStatus());
        assertThat(response.getFailuresList())
                .extracting(FailedEnd::getNumber, failed -> failed.getStatus().getCode())
                .containsExactly(tuple(2, Code.TOO_MANY_REQUESTS), tuple(3, Code.TOO_MANY_REQUESTS));
        assertThat(bodies()).containsExactly("m0", "m1");
        assertThat(endTransactions(request(transactionTicketRange(lost, 2, true)))
                        .getStatus()
                        .getCode())
                .isEqualTo(Code.TOO_MANY_REQUESTS);
        leader.raft.makeUnreadableUpTo(0);
        assertThat(endTransactionsAndListFailures(request(transactionTicketRange(lost, 2, true))))
                .isEmpty();
    }

    @Test
    void deliveryTimeBeyondAYearIsRejected() {
        storePending(0);
        long last = leader.nowMillis.get() + Duration.ofDays(366).toMillis();

        assertThat(send(2, last, last + 1).error()).map(BrokerError::code).contains(ErrorCode.ILLEGAL_DELIVERY_TIME);
        assertThat(send(2, last).isDone()).isTrue();
    }

    @Test
    void commitHasNoEffectOnDelayedMessagesOrWithAWrongGroupOrTopic() {
        long due = leader.nowMillis.get() + 60_000;
        long first = storePending(0, 0);
        long delayed = ((Outcome.Done<Long>) send(2, due, due)).result();

        assertThat(endTransactionsAndListFailures(
                        request(transactionTicketRange(first, 2, true)).setBrokerGroup("g2")))
                .containsExactly(0, 1);
        assertThat(endTransactionsAndListFailures(
                        request(transactionTicketRange(first, 2, true).setTopicId(TOPIC_ID + 1))))
                .containsExactly(0, 1);
        assertThat(endTransactionsAndListFailures(request(transactionTicketRange(delayed, 2, true))))
                .containsExactly(0, 1);
        assertThat(deliveredMessages()).isEmpty();

        assertThat(endTransactionsAndListFailures(request(transactionTicketRange(first + 1, 2, true))))
                .containsExactly(1);
        assertThat(bodies()).containsExactly("m1");
    }

    @Test
    void unauthorizedOrOutOfRangeRequestsEndNoTransaction() {
        long first = storePending(0, 0);

        assertThat(List.of(
                        request(transactionTicketRange(first, 10_001, true)),
                        request(transactionTicketRange(first, -1, true), transactionTicketRange(first, 3, true)),
                        request(transactionTicketRange(first, 2, true), transactionTicketRange(first, 0, true)),
                        request(transactionTicketRange(first, 2, true))
                                .addEnds(EndTransactionRequest.getDefaultInstance())))
                .allMatch(request -> endTransactions(request).getStatus().getCode() == Code.BAD_REQUEST);
        authorizer = (caller, action, resource, name) -> false;
        assertThat(endTransactions(request(transactionTicketRange(first, 2, true)))
                        .getStatus()
                        .getCode())
                .isEqualTo(Code.FORBIDDEN);
        assertThat(deliveredMessages()).isEmpty();
    }
}
