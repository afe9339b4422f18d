package io.argosy.broker.leader.consume;

import static io.argosy.broker.leader.consume.ConsumingFixture.receive;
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
        f.responseBytes.forceReserve(f.responseBytes.max() - f.responseBytes.usedBytes() - bytes);
    }

    @Test
    void memoryIsReleasedOnceTheResponseIsSent() {
        f.publish(0, 40, LARGE_BODY);

        assertThat(f.call("c", receive("g")).messages()).isNotEmpty();
        assertThat(f.pull(0, 0).pullStatus().getCode()).isEqualTo(Code.OK);
        f.call("c", receive("other").setBatchSize(1));
        f.call("nothing", receive("g").setBatchSize(1).setLongPollingTimeout(Duration.getDefaultInstance()));

        assertThat(f.responseBytes.usedBytes()).isZero();
    }

    @Test
    void responseBatchShrinksWithFreeMemory() {
        f.publish(0, 32, LARGE_BODY);
        int withAll = f.call("c", receive("g1")).messages().size();

        leaveFreeMemory(f.responseBytes.max() / 2);

        assertThat(f.call("c", receive("g2")).messages())
                .hasSizeLessThan(withAll)
                .isNotEmpty();
    }

    @Test
    void receiveWaitsUntilResponseMemoryIsFree() {
        f.publish(0, 1, LARGE_BODY);
        leaveFreeMemory(LARGE_BODY_BYTES);

        Sink waiting = f.call("c1", receive("g"));
        f.advanceTime(1_000);
        assertThat(waiting.answered()).isFalse();

        f.responseBytes.release(f.responseBytes.max() / 2);
        f.loop.runUntilIdle();

        assertThat(waiting.ids()).containsExactly("M0-0");
        assertThat(waiting.attempt(0)).isEqualTo(1);
    }

    @Test
    void receiveWithoutMemoryDuringItsPollIsToldToRetryAndLeasesNothing() {
        f.publish(0, 1, LARGE_BODY);
        leaveFreeMemory(LARGE_BODY_BYTES);
        Sink waiting = f.call("c1", receive("g"));

        f.advanceTime(5_000);
        assertThat(waiting.receiveCode()).isEqualTo(Code.TOO_MANY_REQUESTS);

        f.responseBytes.release(f.responseBytes.usedBytes());
        Sink next = f.call("c2", receive("g"));
        assertThat(next.ids()).containsExactly("M0-0");
        assertThat(next.attempt(0)).isEqualTo(1);
    }

    @Test
    void smallMessagesAreDeliveredWhenLargeOnesExceedFreeMemory() {
        f.publish(0, 1, LARGE_BODY);
        f.publish(1, 1);
        leaveFreeMemory(f.responseBytes.max() / 8);

        Sink large = f.call("c1", receive("g1").setBatchSize(1));
        Sink small = f.pull(0, 1);

        assertThat(large.answered()).isFalse();
        assertThat(small.pullStatus().getCode()).isEqualTo(Code.OK);
    }

    @Test
    void receiveCancelledWhileWaitingForMemoryReservesNothing() {
        f.publish(0, 1, LARGE_BODY);
        leaveFreeMemory(LARGE_BODY_BYTES);
        Sink waiting = f.call("c1", receive("g"));
        waiting.cancel();
        f.loop.runUntilIdle();

        f.responseBytes.release(f.responseBytes.usedBytes());
        f.loop.runUntilIdle();

        assertThat(f.responseBytes.usedBytes()).isZero();
        assertThat(f.call("c2", receive("g")).ids()).containsExactly("M0-0");
    }

    @Test
    void deposedLeaderRedirectsReceivesThatWaitForMemory() {
        f.publish(0, 1, LARGE_BODY);
        leaveFreeMemory(LARGE_BODY_BYTES);
        Sink waiting = f.call("c1", receive("g"));

        f.changeLeader();
        f.responseBytes.release(f.responseBytes.usedBytes());
        f.loop.runUntilIdle();

        assertThat(waiting.notLeader).isTrue();
        assertThat(f.responseBytes.usedBytes()).isZero();
    }

    @Test
    void pullWaitsForMemoryToo() {
        f.publish(0, 1, LARGE_BODY);
        leaveFreeMemory(LARGE_BODY_BYTES);
        Sink waiting = f.pull(0, 0);
        Sink late = f.pull(0, 0);
        assertThat(waiting.answered()).isFalse();

        f.responseBytes.release(f.responseBytes.max() / 2);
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
