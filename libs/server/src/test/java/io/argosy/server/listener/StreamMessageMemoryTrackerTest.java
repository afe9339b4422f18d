package io.argosy.server.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StreamMessageMemoryTrackerTest implements StreamMessageMemoryTracker.StreamControl {

    private static final int MESSAGE_BYTES = 100_000;

    private final ByteBudget budget = new ByteBudget(1 << 20, 10);
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private int returnedWindowBytes;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void messagesThatArriveWhileTheyWaitForMemoryLeaveNoneReserved(boolean grantedBeforeLastByte) {
        var tracker = new StreamMessageMemoryTracker(budget, 1 << 20, channel.eventLoop(), this);
        for (int i = 0; i < 3; i++) {
            budget.forceReserve(budget.capacityBytes());
            tracker.onDataReceived(Unpooled.buffer().writeByte(0).writeInt(MESSAGE_BYTES));
            assertThat(tracker.onConsumed(5)).isFalse();
            budget.release(grantedBeforeLastByte ? budget.capacityBytes() : 0);
            tracker.onDataReceived(Unpooled.wrappedBuffer(new byte[MESSAGE_BYTES]));
            budget.release(grantedBeforeLastByte ? 0 : budget.capacityBytes());
        }
        channel.runPendingTasks();
        tracker.closed();

        assertThat(budget.usedBytes()).isZero();
        assertThat(returnedWindowBytes).isEqualTo(15);
    }

    @Override
    public void resume(int withheldBytes) {
        returnedWindowBytes += withheldBytes;
    }

    @Override
    public void end() {
        throw new AssertionError("the stream was aborted");
    }

    @Override
    public Optional<Runnable> startMessageReceiveTimer() {
        return Optional.empty();
    }
}
