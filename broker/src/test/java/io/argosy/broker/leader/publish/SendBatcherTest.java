package io.argosy.broker.leader.publish;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import com.google.protobuf.UnknownFieldSet;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.LeaderFixture.Answer;
import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendResultEntry;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Calls that come while an entry is under way; here, the log is held for that. */
final class SendBatcherTest {

    private static final int QUEUES = 64;

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());

    @BeforeEach
    void holdTheLog() {
        leader.commit(new RaiseFeatureLevel(1, Feature.LEVEL_SUPPORTED));
        leader.commit(new CreateTopic(1, "orders", QUEUES, Duration.ofHours(1)));
        leader.raft.hold();
    }

    @Test
    void theFirstLeavesAloneAndTheOthersTogetherInTheirOrder() {
        List<Answer> answers = List.of(begin(message("a")), begin(message("b"), message("c")), begin(message("d")));

        leader.raft.release();

        assertThat(messagesOfEntries()).containsExactly(1, 3);
        assertThat(results(answers)).extracting(SendResultEntry::getOffset).containsExactly(0L, 1L, 2L, 3L);
        assertThat(results(answers)).extracting(SendResultEntry::getMessageId).containsExactly("a", "b", "c", "d");
    }

    @Test
    void aBadCallFailsAlone() {
        List<Answer> answers = List.of(
                begin(message("a")), begin(message("b")), begin(message("c").clearBody()), begin(message("d")));

        leader.raft.release();

        assertThat(results(answers))
                .extracting(result -> result.getStatus().getCode())
                .containsExactly(Code.OK, Code.OK, Code.MESSAGE_BODY_EMPTY, Code.OK);
        assertThat(messagesOfEntries()).containsExactly(1, 2);
    }

    @Test
    void repetitionsAreKnownWithinAnEntryAndBeforeIt() {
        List<Answer> answers = List.of("a", "b", "a", "b", "c").stream()
                .map(id -> begin(message(id)))
                .toList();

        leader.raft.release();

        assertThat(results(answers)).extracting(SendResultEntry::getOffset).containsExactly(0L, 1L, 0L, 1L, 2L);
    }

    @Test
    void usersWithOneClientIdShareNothing() {
        List<Answer> answers = new ArrayList<>(List.of(begin(message("a")), begin(message("b"))));
        leader.user = "bob";
        answers.add(begin(message("b")));

        leader.raft.release();

        assertThat(results(answers)).extracting(SendResultEntry::getOffset).containsExactly(0L, 2L, 1L);
    }

    @Test
    void classicFramesShareAnEntryWhileTheirSenderIsTheSameAndKeepTheirOrder() {
        List<Answer> answers = List.of(classic(1, "a"), classic(1, "b"), classic(1, "c"), classic(2, "c"));

        leader.raft.release();

        assertThat(messagesOfEntries()).containsExactly(1, 2, 1);
        assertThat(results(answers)).extracting(SendResultEntry::getOffset).containsExactly(0L, 1L, 2L, 3L);
    }

    @Test
    void halfAndDelayedMessagesGatherAmongThemselvesAndGetNamesOfTheirOwn() {
        List<Answer> halves = new ArrayList<>();
        List<Answer> delayed = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            halves.add(begin(half("half" + i)));
            delayed.add(begin(delayed("soon" + i, 60)));
            begin(message("normal" + i));
        }
        delayed.add(begin(delayed("later", 61)));

        leader.raft.release();

        assertThat(messagesOfEntries()).containsExactly(1, 1, 1, 1, 2, 2, 2);
        List<String> names = new ArrayList<>();
        results(halves).forEach(result -> names.add(result.getTransactionId()));
        results(delayed).forEach(result -> names.add(result.getRecallHandle()));
        assertThat(names)
                .extracting(name -> RecallHandle.decode(name).orElseThrow().ticket())
                .hasSize(7)
                .doesNotHaveDuplicates();
        assertThat(leader.waiting.totals().messages()).isEqualTo(7);
    }

    @Test
    void sendsThatWaitForALostEntryReturnToTheirRouter() {
        begin(message("a"));
        Answer lost = begin(message("b").setBody(body(SendBatcher.ENTRY_BYTES - 1000)));
        leader.raft.refuseWith(new ProposeResult.Indeterminate(1));
        Answer next = begin(message("c").setBody(body(1000)));
        leader.raft.refuseNothing();

        leader.raft.release();

        assertThat(lost.unknown).isTrue();
        assertThat(next.notLeader).isTrue();
        assertThat(results(List.of(begin(message("b")), begin(message("c")))))
                .extracting(SendResultEntry::getOffset)
                .containsExactly(1L, 2L);
    }

    @Test
    void aBusyLogRefusesEachOfAnEntryAndTheLaneGoesOn() {
        begin(message("a"));
        List<Answer> refused = List.of(begin(message("b")), begin(message("c")));
        leader.raft.refuseWith(new ProposeResult.Busy("too much"));
        leader.raft.release();
        leader.raft.refuseNothing();

        assertThat(results(refused))
                .extracting(result -> result.getStatus().getCode())
                .containsExactly(Code.TOO_MANY_REQUESTS, Code.TOO_MANY_REQUESTS);
        assertThat(results(List.of(begin(message("b")))).get(0).getOffset()).isEqualTo(1);
    }

    @Test
    void whatHasWaitedForLongIsNotStored() {
        begin(message("a"));
        Answer stale = begin(message("b"));
        leader.nowMillis.addAndGet(SendBatcher.WAIT_MILLIS_MAX + 1);

        leader.raft.release();

        assertThat(stale.notLeader).isTrue();
        assertThat(messagesOfEntries()).containsExactly(1);
    }

    @Test
    void onlySoMuchWaitsWhileTheLogStandsStill() {
        int bytes = SendBatcher.ENTRY_BYTES - 1000;
        IntStream.range(0, QUEUES).forEach(queue -> begin(toQueue("first" + queue, queue)));
        leader.raft.refuseWith(new ProposeResult.Busy("too much"));

        List<Answer> answers = IntStream.range(0, QUEUES)
                .mapToObj(queue -> begin(toQueue("next" + queue, queue).setBody(body(bytes))))
                .toList();

        assertThat(answers.stream().filter(answer -> !answer.completed))
                .hasSize(SendBatcher.GATHERED_BYTES_MAX / bytes);
    }

    @Test
    void callsOfEachThreadKeepTheirOrder() {
        begin(message("first"));
        leader.raft.release();

        List<CompletableFuture<List<Answer>>> threads = IntStream.range(0, 4)
                .mapToObj(thread -> CompletableFuture.supplyAsync(
                        () -> IntStream.range(0, 500)
                                .mapToObj(i ->
                                        begin(message(thread + "/" + i).setBody(body(i % 50 == 0 ? 200_000 : 1))))
                                .toList(),
                        task -> new Thread(task).start()))
                .toList();
        threads.forEach(CompletableFuture::join);

        for (CompletableFuture<List<Answer>> thread : threads) {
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
        return toQueue(id, 0);
    }

    private static Message.Builder toQueue(String id, int queueId) {
        return Message.newBuilder()
                .setTopic(Resource.newBuilder().setName("orders"))
                .setSystemProperties(
                        SystemProperties.newBuilder().setMessageId(id).setQueueId(queueId))
                .setBody(body(1));
    }

    private static Message.Builder half(String id) {
        Message.Builder message = message(id);
        message.getSystemPropertiesBuilder().setMessageType(MessageType.TRANSACTION);
        return message;
    }

    private Message.Builder delayed(String id, int seconds) {
        Message.Builder message = message(id);
        message.getSystemPropertiesBuilder()
                .setDeliveryTimestamp(Timestamp.newBuilder().setSeconds(leader.nowMillis.get() / 1000 + seconds));
        return message;
    }

    private Answer classic(long sender, String id) {
        return leader.begin(SendMessageRequest.newBuilder()
                .addMessages(message(id))
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(
                                1000,
                                UnknownFieldSet.Field.newBuilder()
                                        .addFixed64(sender)
                                        .build())
                        .build())
                .build()
                .toByteString());
    }

    private Answer begin(Message.Builder... messages) {
        SendMessageRequest.Builder request = SendMessageRequest.newBuilder();
        List.of(messages).forEach(request::addMessages);
        return leader.begin(request.build().toByteString());
    }

    private static List<SendResultEntry> results(List<Answer> answers) {
        return answers.stream()
                .flatMap(answer -> answer.response().orElseThrow().getEntriesList().stream())
                .toList();
    }

    /** Of those after the level and the topic. */
    private List<Integer> messagesOfEntries() {
        return leader.raft.entries().stream()
                .skip(2)
                .map(LogEntry::payload)
                .map(payload -> Command.kindOf(payload) == Command.Kind.HOLD
                        ? StorePendingMessages.decode(payload).messages().count()
                        : PublishBatch.of(payload).count())
                .toList();
    }
}
