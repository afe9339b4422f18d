package io.argosy.broker.leader.consume;

import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.leader.consume.ConsumingFixture.pushRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.proto.v2.AckMessageEntry;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.Code;
import io.argosy.wire.protocol.ClientRpcMethod;
import io.argosy.wire.protocol.RangeDelivery;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Invalid, repeated and failing requests for ranges. */
final class RangeRequestsTest {

    private final ConsumingFixture f = new ConsumingFixture();

    @AfterEach
    void assertLeadershipLossFreesMemory() {
        f.assertLeadershipLossFreesMemory();
    }

    @Test
    void oversizedRequestAcknowledgesNothing() {
        String first = deliver(3).handle(0);

        assertThat(ack(range(first, 1), range(first, RangeDelivery.ACK_MESSAGES_MAX)))
                .isEqualTo(Code.BAD_REQUEST);
        assertThat(ack(range(first, Integer.MAX_VALUE), range(first, Integer.MAX_VALUE)))
                .isEqualTo(Code.BAD_REQUEST);

        assertThat(f.progress(0).leases()).containsOnlyKeys(0L, 1L, 2L);
    }

    @Test
    void invalidRangeDoesNotAffectTheOthers() {
        Sink received = deliver(4);

        assertThat(ack(range("nonsense", 4), range(received.handle(1), 2))).isEqualTo(Code.MULTIPLE_RESULTS);

        assertThat(f.progress(0).leases()).containsOnlyKeys(0L, 3L);
    }

    @Test
    void rangeOmitsAMessageWhoseHandleWasReplaced() {
        f.publish(0, 3);
        Sink received = f.call("c", ConsumingFixture.receiveRequest("g"));
        f.changeInvisibility("g", received.handle(1), 60);

        assertThat(ack(range(received.handle(0), 3))).isEqualTo(Code.INVALID_RECEIPT_HANDLE);

        assertThat(f.progress(0).leases()).containsOnlyKeys(1L);
    }

    @Test
    void rangeBeyondTheQueueAcknowledgesNoFutureMessage() {
        String first = deliver(2).handle(0);

        assertThat(ack(range(first, RangeDelivery.ACK_MESSAGES_MAX))).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
        assertThat(ack(range(RangeDelivery.handleAt(first, 2), 2), range(RangeDelivery.handleAt(first, -2), 2)))
                .isEqualTo(Code.INVALID_RECEIPT_HANDLE);

        assertThat(f.progress(0).baseOffset()).isEqualTo(2);
        assertThat(deliver(2).ids()).containsExactly("M0-2", "M0-3");
    }

    @Test
    void retryGetsTheWholeLostResponse() {
        f.publish(0, 20, ByteString.copyFrom(new byte[1000]));
        var request = RangeDelivery.request(pushRequest("g").setAttemptId("a"), 21_000);

        assertThat(messageCount(f.call("c", request))).isEqualTo(20);
        assertThat(messageCount(f.call("c", request))).isEqualTo(20);
    }

    @Test
    void readThatThrowsFailsTheRequestAndReleasesItsMessages() {
        f.beforeRead = () -> {
            throw new IllegalStateException("on purpose");
        };
        assertThat(deliver(1).receiveStatusCode()).isEqualTo(Code.INTERNAL_ERROR);

        f.beforeRead = () -> {};
        assertThat(deliver(1).ids()).containsExactly("M0-0", "M0-1");
    }

    private Sink deliver(int messages) {
        f.publish(0, messages);
        return f.call("c", pushRequest("g"));
    }

    private static int messageCount(Sink received) {
        return received.responses.stream().mapToInt(RangeDelivery::messageCount).sum();
    }

    private static AckMessageEntry range(String firstHandle, int count) {
        return RangeDelivery.setCount(AckMessageEntry.newBuilder().setReceiptHandle(firstHandle), count)
                .build();
    }

    private Code ack(AckMessageEntry... ranges) {
        AckMessageRequest request = AckMessageRequest.newBuilder()
                .setGroup(resource("g"))
                .setTopic(resource("topic"))
                .addAllEntries(List.of(ranges))
                .build();
        Sink sink = new Sink(ClientRpcMethod.ACK_MESSAGE, request.toByteString())
                .call(GrpcCalls.ackMessage(f.consumeService), f.client("c"), request, f.loop);
        f.advanceTime(100);
        assertThat(sink.ackResponse().getEntriesList())
                .as("entries, which indicate an older leader")
                .isEmpty();
        return sink.ackResponse().getStatus().getCode();
    }
}
