package io.argosy.broker.leader.consume;

import static io.argosy.broker.leader.consume.ConsumingFixture.receiveRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Duration;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.PullMessageResponse;
import org.junit.jupiter.api.Test;

/** Receives and pulls beside clients that don't read what they got. */
final class ResponseMemoryTest {

    private static final int LARGE_BODY_BYTES = 1 << 20;
    private static final ByteString LARGE_BODY = ByteString.copyFrom(new byte[LARGE_BODY_BYTES]);

    private final ConsumingFixture f = new ConsumingFixture();

    /** Leaves so much of the memory. */
    private void leaveFreeMemory(long bytes) {
        f.responseBudget.forceReserve(f.responseBudget.capacityBytes() - f.responseBudget.usedBytes() - bytes);
    }

    @Test
    void memoryIsReleasedOnceTheResponseIsSent() {
        f.publish(0, 40, LARGE_BODY);

        assertThat(f.call("c", receiveRequest("g")).messages()).isNotEmpty();
        assertThat(f.pull(0, 0).pullStatus().getCode()).isEqualTo(Code.OK);
        f.call("c", receiveRequest("other").setBatchSize(1));
        f.call("nothing", receiveRequest("g").setBatchSize(1).setLongPollingTimeout(Duration.getDefaultInstance()));

        assertThat(f.responseBudget.usedBytes()).isZero();
    }

    @Test
    void responseBatchShrinksWithFreeMemory() {
        f.publish(0, 32, LARGE_BODY);
        int withAll = f.call("c", receiveRequest("g1")).messages().size();

        leaveFreeMemory(f.responseBudget.capacityBytes() / 2);

        assertThat(f.call("c", receiveRequest("g2")).messages())
                .hasSizeLessThan(withAll)
                .isNotEmpty();
    }

    @Test
    void receiveWaitsUntilResponseMemoryIsFree() {
        f.publish(0, 1, LARGE_BODY);
        leaveFreeMemory(LARGE_BODY_BYTES);

        Sink waiting = f.call("c1", receiveRequest("g"));
        f.advanceTime(1_000);
        assertThat(waiting.hasResponse()).isFalse();

        f.responseBudget.release(f.responseBudget.capacityBytes() / 2);
        f.loop.runUntilIdle();

        assertThat(waiting.ids()).containsExactly("M0-0");
        assertThat(waiting.deliveryAttempt(0)).isEqualTo(1);
    }

    @Test
    void receiveThatTimesOutWaitingForMemoryIsRetryableAndLeasesNothing() {
        f.publish(0, 1, LARGE_BODY);
        leaveFreeMemory(LARGE_BODY_BYTES);
        Sink waiting = f.call("c1", receiveRequest("g"));

        f.advanceTime(5_000);
        assertThat(waiting.receiveStatusCode()).isEqualTo(Code.TOO_MANY_REQUESTS);

        f.responseBudget.release(f.responseBudget.usedBytes());
        Sink next = f.call("c2", receiveRequest("g"));
        assertThat(next.ids()).containsExactly("M0-0");
        assertThat(next.deliveryAttempt(0)).isEqualTo(1);
    }

    @Test
    void smallMessagesAreDeliveredWhenLargeOnesExceedFreeMemory() {
        f.publish(0, 1, LARGE_BODY);
        f.publish(1, 1);
        leaveFreeMemory(f.responseBudget.capacityBytes() / 8);

        Sink large = f.call("c1", receiveRequest("g1").setBatchSize(1));
        Sink small = f.pull(0, 1);

        assertThat(large.hasResponse()).isFalse();
        assertThat(small.pullStatus().getCode()).isEqualTo(Code.OK);
    }

    @Test
    void receiveCancelledWhileWaitingForMemoryReservesNothing() {
        f.publish(0, 1, LARGE_BODY);
        leaveFreeMemory(LARGE_BODY_BYTES);
        Sink waiting = f.call("c1", receiveRequest("g"));
        waiting.cancel();
        f.loop.runUntilIdle();

        f.responseBudget.release(f.responseBudget.usedBytes());
        f.loop.runUntilIdle();

        assertThat(f.responseBudget.usedBytes()).isZero();
        assertThat(f.call("c2", receiveRequest("g")).ids()).containsExactly("M0-0");
    }

    @Test
    void deposedLeaderRedirectsReceivesThatWaitForMemory() {
        f.publish(0, 1, LARGE_BODY);
        leaveFreeMemory(LARGE_BODY_BYTES);
        Sink waiting = f.call("c1", receiveRequest("g"));

        f.changeLeader();
        f.responseBudget.release(f.responseBudget.usedBytes());
        f.loop.runUntilIdle();

        assertThat(waiting.notLeader).isTrue();
        assertThat(f.responseBudget.usedBytes()).isZero();
    }

    @Test
    void pullWaitsForMemoryToo() {
        f.publish(0, 1, LARGE_BODY);
        leaveFreeMemory(LARGE_BODY_BYTES);
        Sink waiting = f.pull(0, 0);
        Sink late = f.pull(0, 0);
        assertThat(waiting.hasResponse()).isFalse();

        f.responseBudget.release(f.responseBudget.capacityBytes() / 2);
        f.loop.runUntilIdle();

        assertThat(waiting.pullResponses())
                .filteredOn(PullMessageResponse::hasMessage)
                .hasSize(1);
        assertThat(late.pullStatus().getCode()).isEqualTo(Code.OK);
        leaveFreeMemory(LARGE_BODY_BYTES);
        Sink tooLate = f.pull(0, 0);
        f.advanceTime(5_000);
        assertThat(tooLate.pullStatus().getCode()).isEqualTo(Code.TOO_MANY_REQUESTS);
    }
}
