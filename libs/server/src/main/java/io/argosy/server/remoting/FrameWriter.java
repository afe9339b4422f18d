package io.argosy.server.remoting;

import com.google.protobuf.ByteString;
import io.argosy.wire.grpc.ByteStringWriter;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufOutputStream;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes the remoting frames of one connection in order, with one flush per event-loop iteration. Small frames share a
 * buffer.
 *
 * <p>Any thread may call {@link #write}. Frames are collected in a list under a lock, because one event-loop task for
 * each frame would cost more than writing the frame.
 */
final class FrameWriter {

    /**
     * The size from which a buffer takes no further frame. It is also the amount of queued data that triggers an early flush, so
     * that Netty's backpressure sees that data.
     */
    static final int BUFFER_BYTES = 16 << 10;

    private record PendingFrame(RemotingFrame frame, Runnable onWritten) {}

    private final ChannelHandlerContext channel;

    // Guarded by this.
    private List<PendingFrame> pending = new ArrayList<>();
    private long pendingBytes;
    private boolean flushScheduled;

    FrameWriter(ChannelHandlerContext channel) {
        this.channel = channel;
    }

    /**
     * Queues a frame to be written to the connection.
     *
     * @param onWritten runs on the connection's thread when the frame has been written to the socket, or the connection
     *     is closed
     */
    void write(RemotingFrame frame, Runnable onWritten) {
        boolean schedule;
        boolean large;
        synchronized (this) {
            pending.add(new PendingFrame(frame, onWritten));
            pendingBytes += frame.body().size() + frame.remark().length();
            large = pendingBytes >= BUFFER_BYTES;
            schedule = !flushScheduled;
            flushScheduled = true;
        }
        if (large && channel.executor().inEventLoop()) {
            flush();
        }
        if (schedule) {
            channel.executor().execute(this::runScheduledFlush);
        }
    }

    private void runScheduledFlush() {
        synchronized (this) {
            flushScheduled = false;
        }
        flush();
    }

    /** Writes the pending frames to the socket. Must run on the connection's thread. */
    void flush() {
        List<PendingFrame> frames;
        synchronized (this) {
            if (pending.isEmpty()) {
                return;
            }
            frames = pending;
            pending = new ArrayList<>();
            pendingBytes = 0;
        }
        for (int next = 0; next < frames.size(); ) {
            next = writeBuffer(frames, next);
        }
        channel.flush();
    }

    /**
     * Copies frames into one buffer, starting at index {@code first}, until the buffer is full, and writes it to the
     * channel. Returns the index of the first frame that was not written.
     */
    private int writeBuffer(List<PendingFrame> frames, int first) {
        ByteBuf buffer = channel.alloc().ioBuffer();
        List<Runnable> onWritten = new ArrayList<>();
        int next = first;
        while (next < frames.size() && buffer.readableBytes() < BUFFER_BYTES) {
            PendingFrame pending = frames.get(next++);
            onWritten.add(pending.onWritten);
            buffer.writeBytes(pending.frame.encodePrefixAndHeader());
            append(pending.frame.body(), buffer);
        }
        var _ = channel.write(buffer).addListener(done -> onWritten.forEach(Runnable::run));
        return next;
    }

    private static void append(ByteString body, ByteBuf buffer) {
        if (body.isEmpty()) {
            return;
        }
        try {
            ByteStringWriter.write(body, new ByteBufOutputStream(buffer.ensureWritable(body.size())));
        } catch (IOException e) {
            throw new UncheckedIOException(e); // Cannot happen: the buffer is in memory.
        }
    }
}
