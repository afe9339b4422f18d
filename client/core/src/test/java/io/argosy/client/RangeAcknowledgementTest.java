package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.ReceiveAndAckRpcs.MessageHandle;
import io.argosy.client.ReceiveAndAckRpcs.TopicLocation;
import io.argosy.client.sim.SimulatedGroup;
import io.argosy.proto.v2.AckMessageEntry;
import io.argosy.proto.v2.AckMessageResponse;
import io.argosy.proto.v2.ChangeInvisibleDurationResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.wire.protocol.RangeDelivery;
import io.argosy.wire.protocol.Statuses;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class RangeAcknowledgementTest extends SimulationFixture {

    private static final String HANDLE = "A".repeat(67);

    private final SimulatedGroup group = cluster.createBrokerGroup("g1", 1);
    private final ArgosyClient client = connect("g1-1", 1);
    private final ReceiveAndAckRpcs rpcs =
            new ReceiveAndAckRpcs(client.link(), client.newConcurrentConsumerSigner(), "g", Duration.ofSeconds(5));
    private final AckSender sender =
            new AckSender(client.link(), rpcs, new LeaseRenewer(client.link(), rpcs), () -> false);
    private final List<List<AckMessageEntry>> requests = new ArrayList<>();

    @Test
    void unorderedAcknowledgementsBecomeRangesThatOmitUnfinishedMessages() {
        serve(Code.OK, false);
        ack(false, 4, 1, 0, 5, 2);
        time.await(sender.allAcksCompleted());
        assertThat(requests).containsExactly(List.of(entry(0, 3), entry(4, 2)));
    }

    @Test
    void acknowledgementThatTheBrokerAwaitsDoesNotLinger() {
        serve(Code.OK, false);
        ack(true, 3);
        assertWithin(Duration.ofMillis(AckSender.LINGER_MILLIS - 1), () -> !requests.isEmpty());
    }

    @Test
    void olderLeaderGetsEveryHandleEvenIfItRejectsTheFirst() {
        serve(Code.INVALID_RECEIPT_HANDLE, true);
        ack(false, 1, 2);
        time.await(sender.allAcksCompleted());
        assertThat(requests).containsExactly(List.of(entry(1, 2)), List.of(entry(1, 1), entry(2, 1)));
    }

    @Test
    void failedRequestIsRepeatedWithItsRanges() {
        serve(Code.FORBIDDEN, false);
        ack(false, 1, 2);
        assertWithin(Duration.ofSeconds(1), () -> !requests.isEmpty());
        serve(Code.OK, false);
        time.await(sender.allAcksCompleted());
        assertThat(requests).hasSize(2).containsOnly(List.of(entry(1, 2)));
    }

    @Test
    void requestsStayWithinTheBrokersLimit() {
        serve(Code.OK, false);
        for (int i = 0; i < 5; i++) {
            ack(false, IntStream.range(0, 4_000).toArray());
        }
        time.await(sender.allAcksCompleted());
        assertThat(requests.stream()
                        .map(entries ->
                                entries.stream().mapToInt(RangeDelivery::count).sum()))
                .containsExactly(RangeDelivery.ACK_MESSAGES_MAX, 20_000 - RangeDelivery.ACK_MESSAGES_MAX);
    }

    @Test
    void burstOfFailuresIsSentInLimitedGroups() {
        List<String> nacked = new ArrayList<>();
        Code[] code = {Code.FORBIDDEN};
        group.hosts().get(0).registerUnaryMethod(MessagingServiceGrpc.getChangeInvisibleDurationMethod(), request -> {
            nacked.add(request.getReceiptHandle());
            return ChangeInvisibleDurationResponse.newBuilder()
                    .setStatus(Statuses.of(code[0]))
                    .build();
        });
        var range = new LeasedRange(new MessageHandle(new TopicLocation("t", "g1"), "", HANDLE), 0, 1, false);

        new LeasedRange.Slice(range, 0, 300).singles().forEach(slice -> sender.nack(slice, Duration.ZERO, ""));

        time.advance(Duration.ofMillis(200));
        assertThat(nacked.stream().distinct()).hasSize(AckSender.NACKS_IN_FLIGHT_MAX);
        code[0] = Code.OK;
        time.await(sender.allAcksCompleted());
        assertThat(nacked.stream().distinct()).hasSize(300);
    }

    private void serve(Code code, boolean older) {
        group.hosts().get(0).registerUnaryMethod(MessagingServiceGrpc.getAckMessageMethod(), request -> {
            requests.add(request.getEntriesList());
            var response = AckMessageResponse.newBuilder().setStatus(Statuses.of(code));
            if (older) {
                request.getEntriesList()
                        .forEach(entry -> response.addEntriesBuilder().setStatus(Statuses.of(code)));
            }
            return response.build();
        });
    }

    /** Acknowledges messages of a new range. */
    private void ack(boolean promptly, int... indexes) {
        var range = new LeasedRange(new MessageHandle(new TopicLocation("t", "g1"), "", HANDLE), 0, 1, promptly);
        List<ReceivedMessage> messages = IntStream.rangeClosed(0, indexes.length + 5)
                .<ReceivedMessage>mapToObj(
                        i -> new LazyProtobufMessage(new QueueRef("t", "g1", 0), i, 0, ByteBuffer.allocate(0)))
                .toList();
        messages.forEach(range::add);
        IntStream.of(indexes).mapToObj(messages::get).forEach(sender::ack);
    }

    private static AckMessageEntry entry(int index, int count) {
        return RangeDelivery.setCount(
                        AckMessageEntry.newBuilder().setReceiptHandle(RangeDelivery.handleAt(HANDLE, index)), count)
                .build();
    }
}
