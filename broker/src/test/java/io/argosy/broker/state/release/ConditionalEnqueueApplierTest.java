package io.argosy.broker.state.release;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.command.CancelPendingMessage;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.release.ConditionalEnqueueApplier.AtomicSendResult;
import io.argosy.broker.state.release.ConditionalEnqueueApplier.Outcome;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ConditionalEnqueueApplierTest {

    private static final GroupQueueKey QUEUE = new GroupQueueKey("g", 1, 0);

    private final InMemoryStateStore store = new InMemoryStateStore();
    private final LeaderFixture leader = new LeaderFixture(store);

    @BeforeEach
    void deliverAMessage() {
        leader.commit(new CreateTopic(1, "orders", 1, Duration.ofDays(3)));
        leader.commit(new CreateTopic(1, "letters", 1, Duration.ofDays(3)));
        leader.commit(new UpdateConsumerProgress(
                1,
                List.of("g"),
                List.of(
                        new QueueChange(QUEUE, new ProgressChange.Opened(0)),
                        new QueueChange(QUEUE, new ProgressChange.Leased(0, 3, new Lease(1, 9, 5, "c", 0, false))))));
    }

    private Outcome moveToDlq(int topicId, long offset, long nonce) {
        byte[] message = {1, 2};
        PublishBatch batch = new PublishBatch.Builder(topicId, 0, 1, ClientHash.NONE, 1, 2)
                .add(ByteBuffer.wrap(message), 0, 2, 0)
                .build();
        return leader.commit(
                new ConditionalEnqueue(1, new ConditionalEnqueue.LeasedMessage("g", 1, 0, offset, nonce), batch),
                Outcome.class);
    }

    /** One message for each of the two topics, made of the message at that offset. */
    private Outcome atomicSend(String id, int secondTopic, long offset) {
        byte[] first = message(id + 1);
        byte[] second = message(id + 2);
        PublishBatch batch = new PublishBatch.Builder(1, 0, 1, ClientHash.of("c"), 2, first.length + second.length)
                .add(ByteBuffer.wrap(first), 0, first.length, 0)
                .add(ByteBuffer.wrap(second), 0, second.length, 0)
                .build();
        ConditionalEnqueue.AtomicSend cause = new ConditionalEnqueue.AtomicSend(
                List.of(
                        new ConditionalEnqueue.QueueTarget(1, 0, 1),
                        new ConditionalEnqueue.QueueTarget(secondTopic, 0, 1)),
                List.of(new ConditionalEnqueue.LeasedMessage("g", 1, 0, offset, 5)));
        return leader.commit(new ConditionalEnqueue(1, cause, batch), AtomicSendResult.class)
                .outcome();
    }

    private static byte[] message(String id) {
        return Message.newBuilder()
                .setSystemProperties(SystemProperties.newBuilder().setMessageId(id))
                .build()
                .toByteArray();
    }

    @Test
    void atomicSendStoresAllMessagesOrNone() {
        assertThat(atomicSend("a", 3, 0)).isEqualTo(Outcome.NO_SUCH_QUEUE);
        assertThat(atomicSend("a", 2, 7)).isEqualTo(Outcome.NO_CAUSE);
        assertThat(deadLetterCount() + leader.queues.maxOffset(1, 0)).isZero();
        assertThat(leader.groupTable.copyProgress(QUEUE).orElseThrow().isAcked(0))
                .isFalse();

        assertThat(atomicSend("a", 2, 0)).isEqualTo(Outcome.DONE);
        assertThat(atomicSend("a", 2, 0)).isEqualTo(Outcome.DONE);
        assertThat(atomicSend("b", 2, 0)).isEqualTo(Outcome.NO_CAUSE);

        assertThat(deadLetterCount()).isEqualTo(1);
        assertThat(leader.queues.maxOffset(1, 0)).isEqualTo(1);
        assertThat(leader.groupTable.copyProgress(QUEUE).orElseThrow().isAcked(0))
                .isTrue();
    }

    private long deadLetterCount() {
        return leader.queues.maxOffset(2, 0);
    }

    @Test
    void deadLetterIsAddedAndItsMessageAcknowledgedOnce() {
        assertThat(moveToDlq(2, 1, 5)).isEqualTo(Outcome.DONE);
        assertThat(moveToDlq(2, 1, 5)).isEqualTo(Outcome.NO_CAUSE);

        assertThat(deadLetterCount()).isEqualTo(1);
        QueueProgress progress = leader.groupTable.copyProgress(QUEUE).orElseThrow();
        assertThat(progress.isAcked(1)).isTrue();
        assertThat(progress.isAcked(0)).isFalse();
        assertThat(new LeaderFixture(store.crashAndReopen(), leader.raft.entries()).groupTable.copyProgress(QUEUE))
                .contains(progress);
    }

    @Test
    void deadLetterMoveWithAStaleAttemptHasNoEffect() {
        assertThat(moveToDlq(2, 1, 4)).isEqualTo(Outcome.NO_CAUSE);
        assertThat(moveToDlq(2, 7, 5)).isEqualTo(Outcome.NO_CAUSE);
        assertThat(deadLetterCount()).isZero();
    }

    @Test
    void messageStaysIfTheDeadLetterTopicIsMissing() {
        leader.commit(new DeleteTopic(1, "letters"));

        assertThat(moveToDlq(2, 1, 5)).isEqualTo(Outcome.NO_SUCH_QUEUE);
        assertThat(leader.groupTable.copyProgress(QUEUE).orElseThrow().isAcked(1))
                .isFalse();
    }

    @Test
    void recalledMessageIsSkippedWhenDueMessagesAreEnqueued() {
        PublishBatch.Builder messages = new PublishBatch.Builder(2, 0, 1, ClientHash.NONE, 3, 6);
        for (byte i = 0; i < 3; i++) {
            messages.add(ByteBuffer.wrap(new byte[] {i, i}), 0, 2, 0);
        }
        PublishBatch batch = messages.build();
        long held = leader.commit(
                new StorePendingMessages(1, Collections.nCopies(3, new PendingReleaseCondition.Time(5)), batch, ""));
        List<Long> tickets =
                List.of(PendingMessage.ticket(held, 0), PendingMessage.ticket(held, 1), PendingMessage.ticket(held, 2));
        leader.commit(new CancelPendingMessage(2, tickets.get(1), 2));

        leader.commit(new ConditionalEnqueue(5, new ConditionalEnqueue.PendingDue(tickets), batch));

        assertThat(leader.messages(2, 0))
                .extracting(stored -> stored.bytes().get(stored.bytes().position()))
                .containsExactly((byte) 0, (byte) 2);
    }
}
