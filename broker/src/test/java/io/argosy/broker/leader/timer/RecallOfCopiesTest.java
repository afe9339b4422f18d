package io.argosy.broker.leader.timer;

import static io.argosy.broker.TestProtos.parse;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.log.RemotingMessageProperties;
import io.argosy.broker.state.command.CancelPendingMessage;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.Recall;
import io.argosy.broker.state.command.RestoreOrPurgeDeleted;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.pending.PendingEnqueueBatcher;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.pending.PendingMessageTable.CancelResult;
import io.argosy.broker.state.pending.PendingMessageTable.Totals;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.proto.v1.ClassicPart;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.raft.LogEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A recall cancels the other stored attempts of a send, and no other message. */
final class RecallOfCopiesTest {

    private static final long HOUR = Duration.ofHours(1).toMillis();

    private InMemoryStateStore store = new InMemoryStateStore(Feature.LEVEL_SUPPORTED);
    private LeaderFixture leader = new LeaderFixture(store);
    private final long due = leader.nowMillis.get() + HOUR;

    @Test
    void allAttemptsAreCanceledEvenAfterARestart() {
        hold(message("a"), due);
        long last = hold(message("a"), due);
        hold(message("b"), due);

        assertThat(recall(last)).isEqualTo(CancelResult.DONE);
        store.flush();
        store = store.crashAndReopen();
        leader = new LeaderFixture(store, leader.raft.entries());

        assertThat(releaseAll()).containsExactly("b");
        assertThat(leader.pendingTable.totals()).isEqualTo(Totals.NONE);
        assertThat(recall(last)).isEqualTo(CancelResult.AGAIN);
    }

    /** The broker computes the delivery time of each attempt from its arrival, so they can be in different hours. */
    @Test
    void attemptsWithTheSameRequestedDelayAreCanceled() {
        long fullHour = (due / HOUR + 1) * HOUR;
        hold(withDelay("a", HOUR), fullHour - 2000);
        hold(withDelay("a", HOUR), fullHour + 61_000);
        recall(hold(withDelay("a", HOUR), fullHour + 1000));

        assertThat(releaseAll()).isEmpty();
    }

    /** An application extends a timeout: it sends the same message object again, and then recalls the earlier send. */
    @Test
    void laterSendWithTheSameDelaySurvivesTheRecallOfAnEarlierOne() {
        long first = hold(withDelay("a", HOUR), due);
        long second = hold(withDelay("a", HOUR), due + 61_000);
        recall(first);
        hold(withDelay("a", HOUR), due + 122_000);

        assertThat(recall(second)).isEqualTo(CancelResult.DONE);
        assertThat(releaseAll()).containsExactly("a");
    }

    @Test
    void recallOfAnEarlierSendDoesNotShortenThatOfALaterOne() {
        long fullHour = (due / HOUR + 1) * HOUR;
        long early = hold(withDelay("a", HOUR), fullHour);
        hold(withDelay("a", HOUR), fullHour + 600_000);
        recall(hold(withDelay("a", HOUR), fullHour + 601_000));
        recall(early);

        assertThat(releaseAll()).isEmpty();
    }

    /** A remoting producer keeps the ID of a message object that the application changes. */
    @Test
    void differentMessagesWithTheSameIdAreDelivered() {
        hold(message("a"), due + 1);
        hold(withDelay("a", 5000), due);
        hold(message("a").setBody(ByteString.copyFromUtf8("other")), due);
        Message.Builder withKey = message("a");
        withKey.getSystemPropertiesBuilder().addKeys("key");
        hold(withKey, due);
        recall(hold(message("a"), due));
        recall(hold(withDelay("a", 10_000), due));

        assertThat(releaseAll()).hasSize(4);
    }

    @Test
    void messageThatIsSentAgainAfterItsRecallSurvivesARetryOfThatRecall() {
        long first = hold(message("a"), due);
        recall(first);
        Recall recall = lastRecall();
        hold(message("a"), due);

        assertThat(recall(first)).isEqualTo(CancelResult.AGAIN);
        assertThat(lastRecall()).as("for the other broker groups").isEqualTo(recall);
        leader.recallProposer().commandsForCopies("bills", recall).forEach(leader::commit);

        assertThat(releaseAll()).containsExactly("a");
    }

    @Test
    void recallFromAnotherBrokerGroupCancelsTheCopyInADeletedTopic() {
        recall(hold(message("a"), due));
        Recall recall = lastRecall();
        leader = new LeaderFixture(new InMemoryStateStore(Feature.LEVEL_SUPPORTED));
        hold(message("a"), due);
        hold(message("b"), due);
        leader.commit(new DeleteTopic(1, "bills", Long.MAX_VALUE));

        leader.recallProposer().commandsForCopies("bills", recall).forEach(leader::commit);
        leader.commit(RestoreOrPurgeDeleted.ofTopic(1, 1, UndoWindow.Action.BACK, 0, 1, "bills"));

        assertThat(releaseAll()).containsExactly("b");
    }

    @Test
    void recallThatComesTooLateCancelsNothing() {
        long delivered = hold(withDelay("a", HOUR), due);
        assertThat(releaseAll()).containsExactly("a");
        hold(withDelay("a", HOUR), due + 1000);

        assertThat(recall(delivered)).isEqualTo(CancelResult.GONE);
        assertThat(releaseAll()).containsExactly("a", "a");
    }

    @Test
    void recallIsForgottenAfterADayUnlessACopyIsOverdue() {
        hold(message("a"), due);
        recall(hold(message("a"), due));
        leader.nowMillis.set(due + 30 * HOUR);

        recall(hold(message("b"), due + 40 * HOUR));
        assertThat(releaseAll()).isEmpty();
        assertThat(recallRows()).isEqualTo(4);

        recall(hold(message("c"), due + 40 * HOUR));
        assertThat(recallRows()).isEqualTo(4);
        assertThat(leader.pendingTable.recalls().hasRecallsAround(1, due)).isFalse();
    }

    @Test
    void level22CancelsOnlyTheCopyOfTheHandle() {
        leader = new LeaderFixture(new InMemoryStateStore(22));
        hold(message("a"), due);

        assertThat(recall(hold(message("a"), due))).isEqualTo(CancelResult.DONE);
        assertThat(releaseAll()).containsExactly("a");
    }

    private static Message.Builder message(String id) {
        return textMessage("bills", propertiesWithId(id).setMessageType(MessageType.DELAY), "body");
    }

    private static Message.Builder withDelay(String id, long delayMillis) {
        return RemotingMessageProperties.set(
                message(id),
                ClassicPart.newBuilder().setRequestedDelayMillis(delayMillis).build());
    }

    /** Sends the message after the deduplication window of the previous one, and returns its ticket. */
    private long hold(Message.Builder message, long dueMillis) {
        leader.nowMillis.addAndGet(Duration.ofMinutes(3).toMillis());
        message.getSystemPropertiesBuilder()
                .setDeliveryTimestamp(Timestamp.newBuilder()
                        .setSeconds(dueMillis / 1000)
                        .setNanos((int) (dueMillis % 1000) * 1_000_000));
        String handle = leader.send(sendRequest(message)).getEntries(0).getRecallHandle();
        long ticket = RecallHandle.decode(handle).orElseThrow().delayedMessageTicket();
        assertThat(PendingMessage.logIndexOf(ticket))
                .isEqualTo(leader.raft.status().lastIndex());
        return ticket;
    }

    private CancelResult recall(long ticket) {
        List<CancelResult> results = new ArrayList<>();
        leader.recallProposer()
                .recall(1, ticket, outcome -> results.add(((Outcome.Done<CancelResult>) outcome).result()));
        return results.get(0);
    }

    private Recall lastRecall() {
        List<LogEntry> log = leader.raft.entries();
        return CancelPendingMessage.decode(log.get(log.size() - 1).payload())
                .recall()
                .orElseThrow();
    }

    /** Proposes all pending messages like a leader that has not seen the recalls yet. Returns the IDs in all queues. */
    private List<String> releaseAll() {
        List<PendingMessage> pending = new ArrayList<>();
        leader.pendingTable.scanMessagesInLogBackwards(pending::add);
        var releases = new PendingEnqueueBatcher(leader.nowMillis.get(), (command, messages) -> leader.commit(command));
        pending.forEach(message ->
                releases.add(leader.pendingReader.loadPayload(message).orElseThrow()));
        releases.flush();
        return IntStream.range(0, 8)
                .boxed()
                .flatMap(queueId -> leader.messages(1, queueId).stream())
                .map(stored -> parse(Message.parser(), stored.bytes())
                        .getSystemProperties()
                        .getMessageId())
                .toList();
    }

    private int recallRows() {
        List<byte[]> keys = new ArrayList<>();
        store.scan(KeyRange.RECALLS, (key, value) -> keys.add(key));
        return keys.size();
    }
}
