package io.argosy.broker.protocol.rocketmq;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.RelayRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

final class RelayBatcherTest {

    private final List<Runnable> queuedTasks = new ArrayList<>();
    private final List<RelayRequest> sentRequests = new ArrayList<>();
    private Executor loop = queuedTasks::add;
    private final RelayBatcher<RelayRequest> batcher = new RelayBatcher<>(
            this,
            () -> loop,
            frames -> RelayRequest.newBuilder().addAllBatch(frames).build(),
            sentRequests::add);

    @Test
    void peerWithoutBatchSupportGetsSingleFramesImmediately() {
        write(1, 10);
        write(2, 10);

        assertThat(sentRequests).extracting(RelayRequest::getCallId).containsExactly(1L, 2L);
    }

    @Test
    void framesOfOneLoopIterationShareOneMessage() {
        batcher.enable();
        write(1, 10);
        write(2, 10);
        write(3, 10);
        assertThat(sentRequests).isEmpty();
        assertThat(queuedTasks).hasSize(1);

        queuedTasks.remove(0).run();
        write(4, 10);
        queuedTasks.remove(0).run();

        assertThat(callIds()).containsExactly(List.of(1L, 2L, 3L), List.of(4L));
    }

    @Test
    void batchesAreBoundedAndALargeFrameStaysInOrder() {
        batcher.enable();
        write(1, 30 << 10);
        write(2, 30 << 10);
        write(3, 30 << 10);
        write(4, RelayBatcher.BATCH_BYTES_MAX);
        write(5, 10);

        queuedTasks.remove(0).run();

        assertThat(callIds()).containsExactly(List.of(1L, 2L), List.of(3L), List.of(4L), List.of(5L));
    }

    @Test
    void frameIsWrittenImmediatelyIfTheEventLoopHasStopped() {
        batcher.enable();
        loop = task -> {
            throw new RejectedExecutionException();
        };

        write(1, 10);

        assertThat(callIds()).containsExactly(List.of(1L));
    }

    private synchronized void write(long callId, int bytes) {
        batcher.write(RelayRequest.newBuilder()
                .setCallId(callId)
                .setRequest(ByteString.copyFrom(new byte[bytes]))
                .build());
    }

    /** Returns the call IDs in each message. */
    private List<List<Long>> callIds() {
        return sentRequests.stream()
                .map(message -> message.getBatchCount() == 0
                        ? List.of(message.getCallId())
                        : message.getBatchList().stream()
                                .map(frame -> RelayBatcher.unpack(frame, RelayRequest.parser())
                                        .getCallId())
                                .toList())
                .toList();
    }
}
