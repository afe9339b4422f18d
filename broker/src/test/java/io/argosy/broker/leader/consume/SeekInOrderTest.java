package io.argosy.broker.leader.consume;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.consume.ConsumerGroupAdmin.ResetMode;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessageType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A message group stays blocked while one of its messages is in flight, even after a seek. */
class SeekInOrderTest extends ConsumerGroupFixture {

    private int topicId;

    @BeforeEach
    void createTopic() {
        leader.commit(new CreateTopic(1, "orders", 1, Duration.ofDays(3), FullLogPolicy.DELETE_OLDEST, TopicType.FIFO));
        topicId = leader.topics.topic("orders").orElseThrow().topicId();
    }

    /** The first letter is the message group. */
    private void send(String... names) {
        for (String name : names) {
            leader.send(sendRequest(textMessage(
                    "orders",
                    propertiesWithId(name).setMessageType(MessageType.FIFO).setMessageGroup(name.substring(0, 1)),
                    name)));
        }
        loop.runUntilIdle();
    }

    private Sink receive(String client, boolean push) {
        return receive(client, push, "");
    }

    private Sink receive(String client, boolean push, String attemptId) {
        var request = (push ? ConsumingFixture.pushRequest("g") : ConsumingFixture.receiveRequest("g"))
                .setAttemptId(attemptId);
        return receiveFrom("orders", client(client, "grpc-java"), request);
    }

    private void seek(ResetMode move, long offset) {
        List<Outcome<?>> responses = new ArrayList<>();
        consumeService.admin().seek("g", topicId, move, Map.of(0, offset), responses::add);
        loop.runUntilIdle();
        assertThat(responses).singleElement().isInstanceOf(Outcome.Done.class);
    }

    private QueueProgress progress() {
        return leader.groupTable
                .copyProgress(new GroupQueueKey("g", topicId, 0))
                .orElseThrow();
    }

    @Test
    void backwardSeekBlocksOnlyMessageGroupsInFlight() {
        send("a1", "b1", "a2");
        Sink old = receive("old", true);
        assertThat(old.ids()).containsExactly("a1", "b1");
        assertThat(acknowledge(old.messages().get(1))).isEqualTo(Code.OK);

        seek(ResetMode.SEEK, 0);

        assertThat(receive("new", true).ids()).containsExactly("b1");
        Sink next = receive("new", true);
        assertThat(next.hasResponse()).isFalse();
        assertThat(acknowledge(old.messages().get(0))).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
        assertThat(next.ids()).containsExactly("a1");
        assertThat(next.deliveryAttempt(0)).isEqualTo(1);
        assertThat(progress().baseOffset()).isZero();
    }

    @Test
    void inFlightMessageIsNotRedeliveredAfterASeekAndFailover() {
        send("a1");
        assertThat(receive("old", true, "first").ids()).containsExactly("a1");
        advanceTime(96); // The lease is confirmed.

        seek(ResetMode.SEEK, 0);
        failOver();
        advanceTime(40);

        assertThat(receive("new", true).hasResponse()).isFalse();
    }

    @Test
    void forwardSeekWaitsForTheInFlightMessage() {
        send("a1", "b1", "a2", "a3", "b2", "c1");
        Sink old = receive("old", true);
        assertThat(old.ids()).containsExactly("a1", "b1", "c1");

        seek(ResetMode.SEEK, 3);

        assertThat(lag()).as("as if they were not there").isEqualTo(3);
        Sink next = receive("new", true);
        assertThat(next.hasResponse()).isFalse();
        assertThat(acknowledge(old.messages().get(0))).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
        assertThat(next.ids()).containsExactly("a3");
        next = receive("new", true);
        assertThat(nack(old.messages().get(1), 1, "grpc-java")).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
        assertThat(next.ids()).containsExactly("b2");
        assertThat(progress().baseOffset()).isEqualTo(3);
    }

    @Test
    void seekToEndHoldsNewMessagesBehindTheInFlightMessage() {
        send("a1", "a2");
        Sink old = receive("old", true);

        seek(ResetMode.SEEK, 2);
        send("a3", "b1");

        assertThat(receive("new", true).ids()).containsExactly("b1");
        Sink next = receive("new", true);
        assertThat(next.hasResponse()).isFalse();
        acknowledge(old.messages().get(0));
        assertThat(next.ids()).containsExactly("a3");
    }

    @Test
    void messageAfterASkipDoesNotOvertakeTheInFlightMessage() {
        send("a1", "a2", "a3", "b1");
        Sink old = receive("old", true);
        assertThat(old.ids()).containsExactly("a1", "b1");

        seek(ResetMode.SKIP, 2);

        Sink next = receive("new", true);
        assertThat(next.hasResponse()).isFalse();
        assertThat(acknowledge(old.messages().get(0))).as("it is done with").isEqualTo(Code.OK);
        assertThat(next.ids()).containsExactly("a3");
        assertThat(acknowledge(old.messages().get(1))).isEqualTo(Code.OK);
        assertThat(progress().baseOffset()).isEqualTo(2);
    }

    @Test
    void newLeaderKnowsWhichMessagesAreBeingProcessed() {
        send("a1", "a2", "b1", "b2");
        Sink old = receive("old", true);
        seek(ResetMode.SEEK, 1);

        failOver();

        Sink next = receive("new", true);
        assertThat(next.hasResponse()).isFalse();
        acknowledge(old.messages().get(0));
        assertThat(next.ids()).containsExactly("a2");
        next = receive("new", true);
        assertThat(next.hasResponse()).isFalse();
        acknowledge(old.messages().get(1));
        assertThat(next.ids()).containsExactly("b1");
        assertThat(progress().baseOffset()).isEqualTo(1);
    }

    @Test
    void seekDoesNotWaitForADisconnectedConsumer() {
        send("a1", "a2", "b1", "b2");
        receive("old", true);
        seek(ResetMode.SEEK, 1);
        Sink next = receive("new", true);
        assertThat(next.hasResponse()).isFalse();

        clientGoneListeners.forEach(listener -> listener.accept("old"));
        advanceTime(2);

        assertThat(next.ids()).containsExactly("a2", "b1");
        assertThat(progress().baseOffset()).isEqualTo(1);
    }

    @Test
    void seekWaitsForASimpleConsumerUntilItsLeaseExpires() {
        send("a1", "a2", "a3");
        assertThat(receive("old", false).ids()).hasSize(3);
        seek(ResetMode.SEEK, 1);

        advanceTime(9);
        Sink early = receive("new", false);
        assertThat(early.hasResponse()).isFalse();
        advanceTime(2);

        assertThat(early.ids()).containsExactly("a2", "a3");
        assertThat(early.deliveryAttempt(0)).isEqualTo(1);
    }

    @Test
    void messageThatWaitsForARetryIsDeliveredImmediately() {
        setRetryPolicy(5, 600);
        send("a1", "a2");
        Sink old = receive("old", true);
        assertThat(nack(old.messages().get(0), 600, "grpc-java")).isEqualTo(Code.OK);

        seek(ResetMode.SEEK, 0);

        assertThat(receive("new", true).ids()).containsExactly("a1");
    }

    @Test
    void inFlightMessageIsTrackedAcrossSeveralSeeks() {
        send("a1", "a2", "a3");
        Sink old = receive("old", true);

        seek(ResetMode.SEEK, 3);
        seek(ResetMode.SEEK, 0);
        seek(ResetMode.SEEK, 2);
        seek(ResetMode.SEEK, 0);

        Sink next = receive("new", true);
        assertThat(next.hasResponse()).isFalse();
        acknowledge(old.messages().get(0));
        assertThat(next.ids()).containsExactly("a1");
    }

    /** Else the message group would wait for a consumer that does not know of the message. */
    @Test
    void deliveryToADisconnectedConsumerBlocksTheMessageGroupOnlyBriefly() {
        send("a1", "a2");
        receive("old", true);
        seek(ResetMode.SEEK, 1);

        disconnectListeners.forEach(listener -> listener.accept("old"));
        loop.runUntilIdle();
        advanceTime(28);
        Sink next = receive("new", true);
        assertThat(next.hasResponse()).isFalse();
        advanceTime(3);

        assertThat(next.ids()).containsExactly("a2");
    }

    @Test
    void skippedMessageIsNeverDeadLettered() {
        setRetryPolicy(1, 1);
        send("a1", "a2");
        receive("old", false);
        seek(ResetMode.SEEK, 1);

        advanceTime(60);

        assertThat(receive("new", false).ids()).containsExactly("a2");
        assertThat(deadLetters()).isEmpty();
    }

    @Test
    void skippedMessagesAreNotScanned() {
        QueueProgress progress = new QueueProgress();
        new ProgressChange.Opened(0).applyTo(progress);
        io.argosy.broker.state.group.Lease lease =
                new io.argosy.broker.state.group.Lease(1, 5_000, 1L << 32, "old", 7, false);
        new ProgressChange.Leased(3, 1, lease).applyTo(progress);

        List<ProgressChange> changes =
                new OffsetResetPlan(ResetMode.SEEK, 60_000_000, 2L << 32, 0).changesForFifoQueue(progress, 1_000);
        changes.forEach(change -> change.applyTo(progress));

        assertThat(changes).hasSize(3);
        assertThat(progress.baseOffset()).isEqualTo(3);
        assertThat(progress.nextOffset()).isEqualTo(60_000_000);
        assertThat(progress.ackedOffsetsMemoryBytes()).isLessThan(2 << 20);
        assertThat(new OffsetResetPlan(ResetMode.SEEK, 600_000_000, 2L << 32, 0).changesForFifoQueue(progress, 1_000))
                .containsExactly(new ProgressChange.OffsetReset(600_000_000, 2L << 32));
    }
}
