package io.argosy.broker.leader.consume;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.AtomicPublisher.ConsumedMessage;
import io.argosy.broker.leader.consume.ConsumerGroupAdmin.ResetMode;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.publish.AtomicAckClaimer.Claim;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.release.ConditionalEnqueueApplier.AtomicSendResult;
import io.argosy.broker.state.release.ConditionalEnqueueApplier.Outcome;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Messages that are acknowledged together with what is made of them, while others want them as well. */
class AtomicSendLeaseExtenderTest extends ConsumerGroupFixture {

    @BeforeEach
    void publishAnOrder() {
        publish(1);
        leader.commit(new CreateTopic(loop.millis(), "bills", 1, Duration.ofDays(3)));
    }

    private Claim.ClaimedLeases claimInputMessage(Message message) {
        List<Claim> claims = new ArrayList<>();
        ConsumedMessage input =
                new ConsumedMessage("g", "orders", message.getSystemProperties().getReceiptHandle());
        consumeService.ackClaimer().claim(List.of(input), client("grpc-java"), claims::add);
        loop.runUntilIdle();
        return (Claim.ClaimedLeases) claims.get(0);
    }

    private Outcome storeOutputMessage(Claim.ClaimedLeases held, String id) {
        ByteString bytes =
                textMessage("bills", propertiesWithId(id), "bill").build().toByteString();
        int topicId = leader.topics.topic("bills").orElseThrow().topicId();
        PublishBatch batch = new PublishBatch.Builder(topicId, 0, loop.millis(), ClientHash.of("c"), 1, bytes.size())
                .add(bytes.asReadOnlyByteBuffer(), 0, bytes.size(), 0)
                .build();
        ConditionalEnqueue.AtomicSend cause = new ConditionalEnqueue.AtomicSend(
                List.of(new ConditionalEnqueue.QueueTarget(topicId, 0, 1)), held.leases());
        return leader.commit(new ConditionalEnqueue(loop.millis(), cause, batch), AtomicSendResult.class)
                .outcome();
    }

    @Test
    void inputWhoseLeaseIsRenewedIsNotRedelivered() {
        Message order = receive(false).messages().get(0);
        Claim.ClaimedLeases held = claimInputMessage(order);

        assertThat(storeOutputMessage(held, "a")).isEqualTo(Outcome.DONE);
        changeInvisibility(order, 30, "grpc-java");
        held.onAcked().run();
        loop.runUntilIdle();
        advanceTime(31);

        assertThat(lag()).isZero();
        assertThat(receive(false).hasResponse()).isFalse();
    }

    @Test
    void inputLeasedToAnotherConsumerIsNotAcked() {
        Message order = receive(false).messages().get(0);
        advanceTime(11);
        Message again = receive(false).messages().get(0);

        assertThat(storeOutputMessage(claimInputMessage(order), "a")).isEqualTo(Outcome.NO_CAUSE);
        assertThat(storeOutputMessage(claimInputMessage(again), "b")).isEqualTo(Outcome.DONE);
        assertThat(lag()).isZero();
    }

    @Test
    void receiptHandleFromBeforeARedeliveryIsValidForAckButNotForAtomicSend() {
        setAckTimeout(30);
        Message order = receive(true).messages().get(0);
        advanceTime(31);
        assertThat(receive(true).messages()).hasSize(1);

        assertThat(storeOutputMessage(claimInputMessage(order), "a")).isEqualTo(Outcome.NO_CAUSE);
        assertThat(acknowledge(order)).isEqualTo(Code.OK);
        assertThat(lag()).isZero();
    }

    @Test
    void inputMessageIsRedeliveredAfterAnOffsetReset() {
        Claim.ClaimedLeases held = claimInputMessage(receive(false).messages().get(0));
        assertThat(storeOutputMessage(held, "a")).isEqualTo(Outcome.DONE);
        List<CommandProposer.Outcome<?>> responses = new ArrayList<>();
        consumeService.admin().seek("g", 1, ResetMode.SEEK, Map.of(1, 0L), responses::add);
        loop.runUntilIdle();
        assertThat(responses).singleElement().isInstanceOf(CommandProposer.Outcome.Done.class);
        assertThat(receive(false).messages()).hasSize(1);

        held.onAcked().run();
        loop.runUntilIdle();
        advanceTime(11);

        assertThat(receive(false).messages()).hasSize(1);
    }
}
