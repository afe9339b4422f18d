package io.argosy.broker.leader.publish;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.resource;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import com.google.protobuf.UnknownFieldSet;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.LeaderFixture.Response;
import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendResultEntry;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import io.argosy.wire.grpc.EventLoops;
import io.argosy.wire.testing.Background;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Sends that arrive while an entry is in flight. The tests pause the log to cause that. */
final class SendBatcherTest {

    private static final int QUEUES = 64;

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());

    @BeforeEach
    void stallLog() {
        leader.commit(new CreateTopic(1, "orders", QUEUES, Duration.ofHours(1)));
        leader.raft.pauseCommits();
    }

    @Test
    void firstSendIsProposedImmediatelyAndLaterSendsAreBatchedInOrder() {
        List<Response> responses =
                List.of(startSend(message("a")), startSend(message("b"), message("c")), startSend(message("d")));

        leader.raft.resumeCommits();

        assertThat(messagesPerEntry()).containsExactly(1, 3);
        assertThat(results(responses)).extracting(SendResultEntry::getOffset).containsExactly(0L, 1L, 2L, 3L);
        assertThat(results(responses)).extracting(SendResultEntry::getMessageId).containsExactly("a", "b", "c", "d");
    }

    @Test
    void networkThreadRespondsAndProposesTheNextEntry() throws Exception {
        var networkThread = EventLoops.newGroup("test-network", 1);
        CountDownLatch busy = new CountDownLatch(1);
        try {
            List<Response> responses = networkThread
                    .submit(() -> List.of(startSend(message("a")), startSend(message("b"))))
                    .get();
            networkThread.execute(() -> Background.await(busy));

            leader.raft.resumeCommits();

            assertThat(messagesPerEntry()).containsExactly(1);
            assertThat(responses).noneMatch(response -> response.completed);
            busy.countDown();
            await().until(() ->
                    networkThread.submit(() -> responses.get(1).completed).get());
            assertThat(results(responses))
                    .extracting(SendResultEntry::getOffset)
                    .containsExactly(0L, 1L);
        } finally {
            busy.countDown();
            var _ = networkThread.shutdownGracefully(0, 0, TimeUnit.SECONDS).sync();
        }
    }

    @Test
    void laneContinuesAfterItsNetworkThreadHasStopped() throws Exception {
        var networkThread = EventLoops.newGroup("test-network", 1);
        Response first = networkThread.submit(() -> startSend(message("a"))).get();
        Response second = startSend(message("b"));
        var _ = networkThread.shutdownGracefully(0, 0, TimeUnit.SECONDS).sync();

        leader.raft.resumeCommits();

        assertThat(results(List.of(first, second)))
                .extracting(SendResultEntry::getOffset)
                .containsExactly(0L, 1L);
    }

    @Test
    void invalidSendDoesNotFailOthersInItsBatch() {
        List<Response> responses = List.of(
                startSend(message("a")),
                startSend(message("b")),
                startSend(message("c").clearBody()),
                startSend(message("d")));

        leader.raft.resumeCommits();

        assertThat(results(responses))
                .extracting(result -> result.getStatus().getCode())
                .containsExactly(Code.OK, Code.OK, Code.MESSAGE_BODY_EMPTY, Code.OK);
        assertThat(messagesPerEntry()).containsExactly(1, 2);
    }

    @Test
    void duplicatesAreDetectedWithinAndAcrossEntries() {
        List<Response> responses = List.of("a", "b", "a", "b", "c").stream()
                .map(id -> startSend(message(id)))
                .toList();

        leader.raft.resumeCommits();

        assertThat(results(responses)).extracting(SendResultEntry::getOffset).containsExactly(0L, 1L, 0L, 1L, 2L);
    }

    @Test
    void usersWithTheSameClientIdAreIsolated() {
        List<Response> responses = new ArrayList<>(List.of(startSend(message("a")), startSend(message("b"))));
        leader.user = "bob";
        responses.add(startSend(message("b")));

        leader.raft.resumeCommits();

        assertThat(results(responses)).extracting(SendResultEntry::getOffset).containsExactly(0L, 2L, 1L);
    }

    @Test
    void consecutiveRemotingSendsOfOneSenderShareALogEntry() {
        List<Response> responses =
                List.of(remotingSend(1, "a"), remotingSend(1, "b"), remotingSend(1, "c"), remotingSend(2, "c"));

        leader.raft.resumeCommits();

        assertThat(messagesPerEntry()).containsExactly(1, 2, 1);
        assertThat(results(responses)).extracting(SendResultEntry::getOffset).containsExactly(0L, 1L, 2L, 3L);
    }

    @Test
    void halfAndDelayedMessagesAreBatchedSeparatelyAndGetUniqueHandles() {
        List<Response> halves = new ArrayList<>();
        List<Response> delayed = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            halves.add(startSend(halfMessage("half" + i)));
            delayed.add(startSend(delayedMessage("soon" + i, 60)));
            startSend(message("normal" + i));
        }
        delayed.add(startSend(delayedMessage("later", 61)));

        leader.raft.resumeCommits();

        assertThat(messagesPerEntry()).containsExactly(1, 1, 1, 1, 2, 2, 2);
        List<String> names = new ArrayList<>();
        results(halves).forEach(result -> names.add(result.getTransactionId()));
        results(delayed).forEach(result -> names.add(result.getRecallHandle()));
        assertThat(names)
                .extracting(name -> RecallHandle.decode(name).orElseThrow().delayedMessageTicket())
                .hasSize(7)
                .doesNotHaveDuplicates();
        assertThat(leader.pendingTable.totals().messages()).isEqualTo(7);
    }

    @Test
    void sendsQueuedBehindALostEntryAreRerouted() {
        startSend(message("a"));
        Response lost = startSend(message("b").setBody(body(SendBatcher.ENTRY_BYTES - 1000)));
        leader.raft.rejectProposalsWith(new ProposeResult.Indeterminate(1));
        Response next = startSend(message("c").setBody(body(1000)));
        leader.raft.acceptAllProposals();

        leader.raft.resumeCommits();

        assertThat(lost.outcomeUnknown).isTrue();
        assertThat(next.notLeader).isTrue();
        assertThat(results(List.of(startSend(message("b")), startSend(message("c")))))
                .extracting(SendResultEntry::getOffset)
                .containsExactly(1L, 2L);
    }

    @Test
    void busyLogRejectsTheWholeBatchAndLaterSendsContinue() {
        startSend(message("a"));
        List<Response> rejected = List.of(startSend(message("b")), startSend(message("c")));
        leader.raft.rejectProposalsWith(new ProposeResult.Busy("too much"));
        leader.raft.resumeCommits();
        leader.raft.acceptAllProposals();

        assertThat(results(rejected))
                .extracting(result -> result.getStatus().getCode())
                .containsExactly(Code.TOO_MANY_REQUESTS, Code.TOO_MANY_REQUESTS);
        assertThat(results(List.of(startSend(message("b")))).get(0).getOffset()).isEqualTo(1);
    }

    @Test
    void sendThatWaitedTooLongIsNotStored() {
        startSend(message("a"));
        Response stale = startSend(message("b"));
        leader.nowMillis.addAndGet(SendBatcher.WAIT_MILLIS_MAX + 1);

        leader.raft.resumeCommits();

        assertThat(stale.notLeader).isTrue();
        assertThat(messagesPerEntry()).containsExactly(1);
    }

    @Test
    void queuedSendsAreBoundedWhileTheLogStalls() {
        int bytes = SendBatcher.ENTRY_BYTES - 1000;
        IntStream.range(0, QUEUES).forEach(queue -> startSend(messageForQueue("first" + queue, queue)));
        leader.raft.rejectProposalsWith(new ProposeResult.Busy("too much"));

        List<Response> responses = IntStream.range(0, QUEUES)
                .mapToObj(queue ->
                        startSend(messageForQueue("next" + queue, queue).setBody(body(bytes))))
                .toList();

        assertThat(responses.stream().filter(response -> !response.completed))
                .hasSize(SendBatcher.BUFFERED_BYTES_MAX / bytes);
    }

    @Test
    void callsOfEachThreadKeepTheirOrder() {
        startSend(message("first"));
        leader.raft.resumeCommits();

        List<CompletableFuture<List<Response>>> threads = IntStream.range(0, 4)
                .mapToObj(thread -> CompletableFuture.supplyAsync(
                        () -> IntStream.range(0, 500)
                                .mapToObj(i ->
                                        startSend(message(thread + "/" + i).setBody(body(i % 50 == 0 ? 200_000 : 1))))
                                .toList(),
                        task -> new Thread(task).start()))
                .toList();
        threads.forEach(CompletableFuture::join);

        for (CompletableFuture<List<Response>> thread : threads) {
            assertThat(results(thread.join()).stream()
                            .map(SendResultEntry::getOffset)
                            .toList())
                    .doesNotHaveDuplicates()
                    .isSorted();
        }
    }

    private static ByteString body(int bytes) {
        return ByteString.copyFrom(new byte[bytes]);
    }

    private static Message.Builder message(String id) {
        return messageForQueue(id, 0);
    }

    private static Message.Builder messageForQueue(String id, int queueId) {
        return Message.newBuilder()
                .setTopic(resource("orders"))
                .setSystemProperties(propertiesWithId(id).setQueueId(queueId))
                .setBody(body(1));
    }

    private static Message.Builder halfMessage(String id) {
        Message.Builder message = message(id);
        message.getSystemPropertiesBuilder().setMessageType(MessageType.TRANSACTION);
        return message;
    }

    private Message.Builder delayedMessage(String id, int seconds) {
        Message.Builder message = message(id);
        message.getSystemPropertiesBuilder()
                .setDeliveryTimestamp(Timestamp.newBuilder().setSeconds(leader.nowMillis.get() / 1000 + seconds));
        return message;
    }

    private Response remotingSend(long sender, String id) {
        var field = UnknownFieldSet.Field.newBuilder().addFixed64(sender).build();
        var unknown = UnknownFieldSet.newBuilder().addField(1000, field).build();
        var request = SendMessageRequest.newBuilder().addMessages(message(id)).setUnknownFields(unknown);
        return leader.startSend(request.build().toByteString());
    }

    private Response startSend(Message.Builder... messages) {
        SendMessageRequest.Builder request = SendMessageRequest.newBuilder();
        List.of(messages).forEach(request::addMessages);
        return leader.startSend(request.build().toByteString());
    }

    private static List<SendResultEntry> results(List<Response> responses) {
        return responses.stream()
                .flatMap(response -> response.response().orElseThrow().getEntriesList().stream())
                .toList();
    }

    /** Of those after the topic. */
    private List<Integer> messagesPerEntry() {
        return leader.raft.entries().stream()
                .skip(1)
                .map(LogEntry::payload)
                .map(payload -> Command.kindOf(payload) == Command.Kind.HOLD
                        ? StorePendingMessages.decode(payload).messages().count()
                        : PublishBatch.of(payload).count())
                .toList();
    }
}
