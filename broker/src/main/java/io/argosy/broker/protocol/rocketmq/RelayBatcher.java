package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Batches the frames (requests or responses) on a stream that forwards client calls from a follower to the leader. The
 * frames written during one event-loop turn become one gRPC message, in order, and no frame waits for a timer. Frames
 * are sent one by one until the peer has announced that it can read batches.
 *
 * <p>The caller of every method must hold the lock that was passed to the constructor.
 */
final class RelayBatcher<F extends MessageLite> {

    /** The maximum size of the frames in one batch. A larger frame is sent alone. */
    static final int BATCH_BYTES_MAX = 64 << 10;

    private final Object lock;
    private final Supplier<Executor> flushExecutorSupplier;
    private final Function<List<ByteString>, F> batchFactory;
    private final Consumer<F> stream;

    private final List<F> pendingFrames = new ArrayList<>();
    private int pendingBytes;
    private boolean enabled;
    private boolean flushScheduled;

    /**
     * @param flushExecutorSupplier returns the executor for a flush that the calling thread schedules
     * @param batchFactory creates the frame that carries the serialized frames
     * @param stream writes a gRPC message; called with the lock held
     */
    RelayBatcher(
            Object lock,
            Supplier<Executor> flushExecutorSupplier,
            Function<List<ByteString>, F> batchFactory,
            Consumer<F> stream) {
        this.lock = lock;
        this.flushExecutorSupplier = flushExecutorSupplier;
        this.batchFactory = batchFactory;
        this.stream = stream;
    }

    /** Turns batching on, after the replica at the other end of the stream has announced that it can read batches. */
    void enable() {
        enabled = true;
    }

    void write(F frame) {
        int bytes = frame.getSerializedSize();
        if (pendingBytes + bytes > BATCH_BYTES_MAX) {
            flush();
        }
        pendingFrames.add(frame);
        pendingBytes += bytes;
        if (!enabled || pendingBytes >= BATCH_BYTES_MAX) {
            flush();
        } else if (!flushScheduled) {
            flushScheduled = true;
            try {
                flushExecutorSupplier.get().execute(this::runScheduledFlush);
            } catch (RejectedExecutionException stopping) {
                runScheduledFlush();
            }
        }
    }

    private void runScheduledFlush() {
        synchronized (lock) {
            flushScheduled = false;
            flush();
        }
    }

    private void flush() {
        if (pendingFrames.isEmpty()) {
            return;
        }
        F message = pendingFrames.size() == 1
                ? pendingFrames.get(0)
                : batchFactory.apply(
                        pendingFrames.stream().map(MessageLite::toByteString).toList());
        pendingFrames.clear();
        pendingBytes = 0;
        stream.accept(message);
    }

    /** Parses one frame into a copy, so that a long poll does not keep the whole batch in memory. */
    static <F> F unpack(ByteString frame, Parser<F> parser) {
        try {
            return parser.parseFrom(frame);
        } catch (InvalidProtocolBufferException e) {
            throw Status.INTERNAL
                    .withDescription("a batch of relayed frames is not valid protobuf")
                    .withCause(e)
                    .asRuntimeException();
        }
    }
}
