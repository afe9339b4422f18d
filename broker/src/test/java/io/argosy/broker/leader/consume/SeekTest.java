package io.argosy.broker.leader.consume;

import static io.argosy.broker.leader.consume.ConsumingFixture.TOPIC_ID;
import static io.argosy.broker.leader.consume.ConsumingFixture.pushRequest;
import static io.argosy.broker.leader.consume.ConsumingFixture.receiveRequest;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.consume.ConsumerGroupAdmin.ResetMode;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.proto.v2.Code;
import io.argosy.raft.ProposeResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Groups that go back or ahead while their consumers run. */
class SeekTest {

    private final ConsumingFixture f = new ConsumingFixture();

    private Outcome<?> seek(long offset) {
        List<Outcome<?>> responses = new ArrayList<>();
        f.consumeService.admin().seek("g", TOPIC_ID, ResetMode.SEEK, Map.of(0, offset), responses::add);
        f.loop.runUntilIdle();
        return responses.get(0);
    }

    /** Leases in the other queues stay valid. */
    @Test
    void seekDoesNotAffectOtherQueues() {
        f.publish(0, 2);
        f.publish(1, 2);
        Sink held = f.call("c1", pushRequest("g"));
        assertThat(held.ids()).hasSize(4);
        f.advanceTime(600_000);

        assertThat(seek(0)).isInstanceOf(Outcome.Done.class);

        assertThat(f.call("c2", pushRequest("g")).ids()).containsExactlyInAnyOrder("M0-0", "M0-1");
        f.advanceTime(60_000);
        int other = held.ids().indexOf("M1-1");
        assertThat(f.ackCode("g", held.handle(other))).isEqualTo(Code.OK);
    }

    @Test
    void leaderDeliversNoMessageThatWasCountedAsLostBeforeAGap() {
        f.publish(0, 1);
        assertThat(f.call("c1", pushRequest("g")).ids()).containsExactly("M0-0");
        f.advanceTime(1000);
        f.publish(0, 4);

        var gapEnd = new DeleteBefore.StartOffset(TOPIC_ID, 0, 3);
        f.groupTable.beforeDeletion(
                TOPIC_ID, Map.of(0, 3L), new DeleteBefore(1, List.of(gapEnd), DeleteBefore.Cause.ACKNOWLEDGED));
        f.loop.runUntilIdle();

        assertThat(f.progress(0).isAcked(0)).as("the delivered message").isFalse();
        assertThat(f.call("c2", pushRequest("g")).ids()).containsExactly("M0-3", "M0-4");
    }

    @Test
    void messagesAfterTheSkipOffsetKeepTheirDeliveryState() {
        f.publish(0, 10);
        Sink held = f.call("c1", pushRequest("g"));
        assertThat(f.ackCode("g", held.handle(8))).isEqualTo(Code.OK);

        List<Outcome<?>> responses = new ArrayList<>();
        f.consumeService.admin().seek("g", TOPIC_ID, ResetMode.SKIP, Map.of(0, 5L), responses::add);
        f.loop.runUntilIdle();

        assertThat(responses).singleElement().isInstanceOf(Outcome.Done.class);
        assertThat(f.progress(0).baseOffset()).isEqualTo(5);
        assertThat(f.progress(0).isAcked(8)).isTrue();
        assertThat(f.ackCode("g", held.handle(6))).isEqualTo(Code.OK);
        assertThat(f.call("c2", pushRequest("g")).hasResponse()).isFalse();
    }

    /** The progress of a pull consumer is its committed offset, before and after a seek. */
    @Test
    void pullGroupCommitsStillApplyAfterASeek() {
        QueueProgress pulled = new QueueProgress();
        new ProgressChange.PullCommitted(7).applyTo(pulled);
        new ProgressChange.OffsetReset(2, 1).applyTo(pulled);
        assertThat(pulled).hasToString("opened=false handles=1 base=2 next=2 pull=2 acked= leases=[]");
        new ProgressChange.PullCommitted(9).applyTo(pulled);
        new ProgressChange.Skipped(8).applyTo(pulled);
        assertThat(pulled).hasToString("opened=false handles=1 base=8 next=8 pull=9 acked= leases=[]");
    }

    @Test
    void oldPositionIsNotServedWhileTheSeekWaitsForTheLog() {
        f.publish(0, 5);
        f.call("c1", pushRequest("g"));
        f.advanceTime(100);
        f.raft.rejectProposalsWith(new ProposeResult.Busy("disk full"));
        List<Outcome<?>> responses = new ArrayList<>();
        f.consumeService.admin().seek("g", TOPIC_ID, ResetMode.SEEK, Map.of(0, 0L), responses::add);
        f.advanceTime(5000);
        assertThat(responses).singleElement().isInstanceOf(Outcome.Busy.class);
        Sink next = f.call("c2", pushRequest("g"));
        assertThat(next.hasResponse()).isFalse();

        f.raft.acceptAllProposals();
        f.advanceTime(100);

        assertThat(next.ids()).hasSize(5);
    }

    @Test
    void oldReceiptHandleCannotAcknowledgeAMessageThatWillBeRedelivered() {
        f.publish(0, 5);
        Sink first = f.call("c1", pushRequest("g"));
        assertThat(f.ackCode("g", first.handle(0))).isEqualTo(Code.OK);

        assertThat(seek(0)).isInstanceOf(Outcome.Done.class);

        assertThat(f.progress(0).baseOffset()).isZero();
        assertThat(f.ackCode("g", first.handle(1))).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
        Sink again = f.call("c1", pushRequest("g"));
        assertThat(again.ids()).hasSize(5);
        assertThat(again.deliveryAttempt(0)).isEqualTo(1);
        assertThat(f.ackCode("g", first.handle(1))).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
        assertThat(f.ackCode("g", again.handle(1))).isEqualTo(Code.OK);
        f.restart();
        assertThat(f.ackCode("g", first.handle(2))).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
        assertThat(f.ackCode("g", again.handle(2))).isEqualTo(Code.OK);
    }

    @Test
    void forwardSeekSkipsMessages() {
        f.publish(0, 5);
        f.call("c1", pushRequest("g"));

        assertThat(seek(4)).isInstanceOf(Outcome.Done.class);

        assertThat(f.call("c1", receiveRequest("g")).ids()).containsExactly("M0-4");
        assertThat(f.progress(0).baseOffset()).isEqualTo(4);
    }

    /** Its replica calls again at once, as after a change of leader. */
    @Test
    void seekMakesPendingLongPollsRetry() {
        f.publish(0, 1);
        f.call("c1", pushRequest("g"));
        Sink waiting = f.call("c2", pushRequest("g"));

        seek(0);

        assertThat(waiting.notLeader).isTrue();
        assertThat(f.call("c2", pushRequest("g")).ids()).hasSize(1);
    }

    @Test
    void seekWithoutALeaderHasNoEffect() {
        f.publish(0, 5);
        f.call("c1", receiveRequest("g"));
        f.advanceTime(100);
        f.loseLeadership(1);
        f.loop.runUntilIdle();

        assertThat(seek(4)).isInstanceOf(Outcome.NotLeader.class);
        assertThat(f.progress(0).baseOffset()).isZero();
    }
}
