package io.argosy.server.listener;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Connection;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameWriter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2LocalFlowController;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP/2 flow controller that makes a connection's large requests wait for memory. A client can always send the
 * start of a request, but can send the remainder only after the server has reserved memory for it.
 * {@link StreamMessageMemoryTracker} does the same for each message of a streaming call. Runs on the connection's
 * thread.
 *
 * <p>gRPC alone would read a message as fast as it arrives, and replenish the flow-control window before any handler
 * sees the message. This class reads the message size from the stream's first frame. While a stream waits for memory,
 * this class withholds its window updates, so the client sends at most {@link #WINDOW_BYTES}. A request that fits into
 * its first frame costs only the size check.
 *
 * <p>A client may still send frames for a closed stream, for example after a deadline. Netty then passes a null stream,
 * and the bytes must still count toward the connection's window.
 */
final class RequestFlowController implements Http2LocalFlowController {

    /**
     * The initial HTTP/2 flow-control window of a stream, which is the protocol's default. A client can send this many
     * bytes of a request before the server has reserved memory for it.
     */
    static final int WINDOW_BYTES = 65_535;

    /** The connection's HTTP/2 flow-control window. It is replenished even while streams wait for memory. */
    private static final int CONNECTION_WINDOW_BYTES = 8 << 20;

    /** The size of a gRPC message header: a compression flag (1 byte) and the length (4 bytes). */
    static final int MESSAGE_HEADER_BYTES = 5;

    private final Http2ConnectionHandler handler;
    private final Http2Connection connection;
    private final Http2LocalFlowController http2FlowController;

    /**
     * The key under which each HTTP/2 stream stores its flow-control state. The type of that state changes when the
     * first data frame arrives:
     * <ul>
     *   <li>A unary call registered with {@link #registerRequestSizeListener} goes from a {@link RequestSizeListener} to a
     *       {@link PartialRequest}.
     *   <li>Any other call starts with null, {@link #SIZE_LIMITED_STREAM_TAG}, {@link #TIME_LIMITED_STREAM_TAG} or the user's {@link ByteBudget}. It
     *       then gets a {@link StreamMessageMemoryTracker}.
     *   <li>A rejected send keeps {@link #DISCARDED_STREAM_TAG}.
     * </ul>
     */
    private final Http2Connection.PropertyKey streamStateKey;

    /** The key under which an HTTP/2 stream stores the action that cancels its timeout for receiving a request. */
    private final Http2Connection.PropertyKey abortTimerKey;

    private final ClientLimits limits;
    private final ByteBudget connectionBudget;

    private volatile @Nullable ChannelHandlerContext context;

    /** A unary request whose first frame has arrived. */
    private static final class PartialRequest {
        final RequestSizeListener request;
        /**
         * The number of bytes of the request that have not arrived yet. It is negative if the client has sent more than
         * the length in its gRPC message header.
         */
        long bytesNotYetReceived;
        /** Whether the client may send the whole request, rather than only the initial HTTP/2 flow-control window. */
        boolean admitted;

        int withheldWindowBytes;

        PartialRequest(RequestSizeListener request, long bytesNotYetReceived) {
            this.request = request;
            this.bytesNotYetReceived = bytesNotYetReceived;
        }
    }

    /**
     * The value that {@link #limitMessageSizeAndLifetime} stores on the HTTP/2 stream of an unauthenticated caller. A stream with this
     * value is aborted if one of its messages is larger than the initial flow-control window.
     */
    private static final Object SIZE_LIMITED_STREAM_TAG = new Object();

    /** Marks a stream that is aborted if one of its messages stays incomplete for too long. */
    private static final Object TIME_LIMITED_STREAM_TAG = new Object();

    /** Marks a stream whose data is not kept, and therefore needs no memory. */
    private static final Object DISCARDED_STREAM_TAG = new Object();

    private RequestFlowController(Http2ConnectionHandler handler, ClientLimits limits) {
        this.limits = limits;
        this.connectionBudget = limits.requestBudget().newPerCallerBudget();
        this.handler = handler;
        this.connection = handler.connection();
        this.http2FlowController = connection.local().flowController();
        this.streamStateKey = connection.newKey();
        this.abortTimerKey = connection.newKey();
    }

    static RequestFlowController install(Http2ConnectionHandler handler, ClientLimits limits) {
        RequestFlowController flowController = new RequestFlowController(handler, limits);
        handler.connection().local().flowController(flowController);
        handler.connection().addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamClosed(Http2Stream stream) {
                if (stream.getProperty(flowController.streamStateKey) instanceof StreamMessageMemoryTracker messages) {
                    messages.closed();
                }
                if (stream.getProperty(flowController.abortTimerKey) instanceof Runnable endProbation) {
                    endProbation.run();
                }
            }
        });
        return flowController;
    }

    /**
     * Returns the object that tracks this connection's usage of the server's request memory limit. Calls without an
     * authenticated user reserve their memory through it.
     */
    ByteBudget connectionBudget() {
        return connectionBudget;
    }

    /** Enlarges the connection-level flow-control window. Call this once the HTTP/2 handshake is complete. */
    void enlargeConnectionWindow() throws Http2Exception {
        http2FlowController.incrementWindowSize(connection.connectionStream(), CONNECTION_WINDOW_BYTES - WINDOW_BYTES);
    }

    /** Registers the listener for the unary call that is starting, and returns that call's HTTP/2 stream ID. */
    int registerRequestSizeListener(RequestSizeListener request) {
        Http2Stream stream = newestStream();
        stream.setProperty(streamStateKey, request);
        return stream.id();
    }

    /**
     * Restricts the call that is starting: it is aborted after the given lifetime, or if a message exceeds the initial
     * flow-control window.
     */
    void limitMessageSizeAndLifetime(Duration lifetime) {
        newestStream().setProperty(streamStateKey, SIZE_LIMITED_STREAM_TAG);
        var _ = startAbortTimer(newestStream(), lifetime);
    }

    /** Counts the partly received messages of the call that is starting against the given user's memory limit. */
    void chargeMemoryTo(ByteBudget share) {
        newestStream().setProperty(streamStateKey, share);
    }

    void discard(int stream) {
        connection.stream(stream).setProperty(streamStateKey, DISCARDED_STREAM_TAG);
    }

    boolean isDiscarded(int stream) {
        return connection.stream(stream).getProperty(streamStateKey) == DISCARDED_STREAM_TAG;
    }

    /** Implements {@link ClientConnection#startAbortTimer}. */
    Runnable startAbortTimer(int stream, Duration time) {
        return startAbortTimer(connection.stream(stream), time);
    }

    /** Implements {@link ClientConnection#enableStreamMessageReceiveTimeout} for the call that is starting. */
    void enableStreamMessageReceiveTimeout() {
        newestStream().setProperty(streamStateKey, TIME_LIMITED_STREAM_TAG);
    }

    private Runnable startAbortTimer(Http2Stream stream, Duration time) {
        Runnable abort = () -> abort(stream, "the request has not arrived in time");
        Future<?> timer = context().executor().schedule(abort, time.toNanos(), TimeUnit.NANOSECONDS);
        Runnable end = () -> {
            timer.cancel(false);
            limits.incompleteRequestLimiter().remove(abort);
        };
        stream.setProperty(abortTimerKey, end);
        limits.incompleteRequestLimiter().add(abort);
        return end;
    }

    /** Aborts a call with an HTTP/2 stream error, so that its handler is notified. Can be called on any thread. */
    @SuppressWarnings("ReferenceEquality")
    private void abort(Http2Stream stream, String reason) {
        ChannelHandlerContext current = context();
        current.executor().execute(() -> {
            if (connection.stream(stream.id()) == stream) {
                handler.onError(
                        current, false, Http2Exception.streamError(stream.id(), Http2Error.ENHANCE_YOUR_CALM, reason));
            }
        });
    }

    void resetStream(int stream) {
        ChannelHandlerContext current = context();
        current.executor().execute(() -> {
            if (connection.stream(stream) != null) {
                var _ = handler.resetStream(current, stream, Http2Error.CANCEL.code(), current.newPromise());
                current.flush();
            }
        });
    }

    /**
     * Enlarges the HTTP/2 flow-control window of the call that is currently starting, so that its client can send more
     * data at once. The call's handler must then limit its own memory use. Has no effect on a call that
     * {@link #limitMessageSizeAndLifetime} has restricted.
     */
    void enlargeFlowWindow(int windowBytes) throws Http2Exception {
        if (newestStream().getProperty(streamStateKey) != SIZE_LIMITED_STREAM_TAG) {
            http2FlowController.incrementWindowSize(newestStream(), windowBytes - WINDOW_BYTES);
        }
    }

    private ChannelHandlerContext context() {
        ChannelHandlerContext current = context;
        if (current == null) {
            throw new IllegalStateException("a request arrived before the connection was established");
        }
        return current;
    }

    private Http2Stream newestStream() {
        return connection.stream(connection.remote().lastStreamCreated());
    }

    @Override
    public void receiveFlowControlledFrame(@Nullable Http2Stream stream, ByteBuf data, int padding, boolean endOfStream)
            throws Http2Exception {
        http2FlowController.receiveFlowControlledFrame(stream, data, padding, endOfStream);
        if (stream == null || !data.isReadable()) {
            return;
        }
        Object known = stream.getProperty(streamStateKey);
        if (known instanceof PartialRequest arriving) {
            onData(arriving, data.readableBytes());
        } else if (known instanceof StreamMessageMemoryTracker messages) {
            messages.onDataReceived(data);
        } else if (known instanceof RequestSizeListener request) {
            onFirstFrame(stream, request, data, endOfStream);
        } else if (known != DISCARDED_STREAM_TAG) {
            StreamMessageMemoryTracker messages = new StreamMessageMemoryTracker(
                    known instanceof ByteBudget share ? share : connectionBudget,
                    known == SIZE_LIMITED_STREAM_TAG ? WINDOW_BYTES : ClientListenerFactory.INBOUND_BYTES_MAX,
                    context().executor(),
                    new CountedStream(stream, known));
            stream.setProperty(streamStateKey, messages);
            messages.onDataReceived(data);
        }
    }

    private void onFirstFrame(Http2Stream stream, RequestSizeListener request, ByteBuf data, boolean endOfStream) {
        // If the first frame is too short to hold the gRPC message header, assume the maximum size. Real clients never
        // split the header.
        int sizeBytes = data.readableBytes() < MESSAGE_HEADER_BYTES
                ? ClientListenerFactory.REQUEST_BYTES_MAX
                : (int) Math.min(Integer.MAX_VALUE, data.getUnsignedInt(data.readerIndex() + 1));
        PartialRequest arriving = new PartialRequest(request, (long) MESSAGE_HEADER_BYTES + sizeBytes);
        stream.setProperty(streamStateKey, arriving);
        arriving.admitted = endOfStream || sizeBytes <= ClientListenerFactory.INITIAL_WINDOW_MESSAGE_BYTES_MAX;
        if (!endOfStream) {
            request.onSizeAnnounced(
                    sizeBytes, arriving.admitted ? () -> {} : () -> admitRequest(stream, arriving, sizeBytes));
            onData(arriving, data.readableBytes());
        }
    }

    /**
     * Counts the received bytes of a unary request, and stops reading its stream if they exceed the length in the gRPC
     * message header. gRPC would otherwise read a second request of any size, for which no memory is reserved.
     */
    private static void onData(PartialRequest arriving, int bytes) {
        boolean wasWithin = arriving.bytesNotYetReceived >= 0;
        arriving.bytesNotYetReceived -= bytes;
        if (wasWithin && arriving.bytesNotYetReceived < 0) {
            arriving.admitted = false;
            arriving.request.onExcessData();
        }
    }

    private final class CountedStream implements StreamMessageMemoryTracker.StreamControl {

        private final Http2Stream stream;
        private final @Nullable Object limitKind;

        CountedStream(Http2Stream stream, @Nullable Object limitKind) {
            this.stream = stream;
            this.limitKind = limitKind;
        }

        @Override
        public Optional<Runnable> startMessageReceiveTimer() {
            if (limitKind == TIME_LIMITED_STREAM_TAG) {
                return Optional.of(startAbortTimer(stream, ClientListenerFactory.UNAUTHENTICATED_REQUEST_TIMEOUT));
            }
            return limitKind == SIZE_LIMITED_STREAM_TAG ? Optional.of(() -> {}) : Optional.empty();
        }

        @Override
        public void resume(int withheldBytes) {
            ChannelHandlerContext current = context();
            try {
                if (withheldBytes > 0 && http2FlowController.consumeBytes(stream, withheldBytes)) {
                    current.flush();
                }
            } catch (Http2Exception e) {
                current.fireExceptionCaught(e);
            }
        }

        @Override
        public void end() {
            abort(stream, "there is no memory for so long a message");
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private void admitRequest(Http2Stream stream, PartialRequest arriving, int sizeBytes) {
        ChannelHandlerContext current = context();
        if (!current.executor().inEventLoop()) {
            current.executor().execute(() -> admitRequest(stream, arriving, sizeBytes));
            return;
        }
        arriving.admitted = true;
        // Finding the stream in the connection is not enough: a closing connection still lists its closed streams.
        if (connection.stream(stream.id()) != stream || stream.state() == Http2Stream.State.CLOSED) {
            return; // The client has disconnected.
        }
        try {
            // Open the window for the whole request, so that the client needs no further window updates.
            http2FlowController.incrementWindowSize(stream, sizeBytes);
            http2FlowController.consumeBytes(stream, arriving.withheldWindowBytes);
            current.flush();
        } catch (Http2Exception e) {
            current.fireExceptionCaught(e);
        }
    }

    @Override
    public boolean consumeBytes(@Nullable Http2Stream stream, int bytes) throws Http2Exception {
        Object known = stream == null ? null : stream.getProperty(streamStateKey);
        if (known instanceof PartialRequest arriving && !arriving.admitted) {
            arriving.withheldWindowBytes += bytes;
            return false;
        }
        if (known instanceof StreamMessageMemoryTracker messages && !messages.onConsumed(bytes)) {
            return false;
        }
        return http2FlowController.consumeBytes(stream, bytes);
    }

    // ---- Methods that only delegate to Netty's flow controller ----

    @Override
    public void channelHandlerContext(ChannelHandlerContext newContext) throws Http2Exception {
        context = newContext;
        http2FlowController.channelHandlerContext(newContext);
    }

    @Override
    public Http2LocalFlowController frameWriter(Http2FrameWriter writer) {
        http2FlowController.frameWriter(writer);
        return this;
    }

    @Override
    public int unconsumedBytes(Http2Stream stream) {
        return http2FlowController.unconsumedBytes(stream);
    }

    @Override
    public int initialWindowSize(Http2Stream stream) {
        return http2FlowController.initialWindowSize(stream);
    }

    @Override
    public void initialWindowSize(int bytes) throws Http2Exception {
        http2FlowController.initialWindowSize(bytes);
    }

    @Override
    public int initialWindowSize() {
        return http2FlowController.initialWindowSize();
    }

    @Override
    public int windowSize(Http2Stream stream) {
        return http2FlowController.windowSize(stream);
    }

    @Override
    public void incrementWindowSize(Http2Stream stream, int bytes) throws Http2Exception {
        http2FlowController.incrementWindowSize(stream, bytes);
    }
}
