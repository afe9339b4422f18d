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
 * Flow control of one connection's requests: the beginning of each may come unasked, the rest of a large one when it is
 * let in. So it is with the single messages of a stream ({@link CountedMessages}). Everything happens on the
 * connection's thread.
 *
 * <p>For maintainers. gRPC gives back a stream's window as it reads, and reads a message as fast as it comes, before
 * anyone can look at it. The first frame of a stream tells how long its first message is. For a stream that must wait,
 * what gRPC gives back is kept here, so that its client sends no more than {@link #WINDOW_BYTES}. A request that fits
 * into its first frame costs a look at its length.
 *
 * <p>A client may still send what belongs to a stream that is over, for instance because its time ran out. Netty then
 * has no stream for the frame, and wants it counted for the connection all the same.
 */
final class RequestGate implements Http2LocalFlowController {

    /** What a client may send of a request unasked: HTTP/2's own default. */
    static final int WINDOW_BYTES = 65_535;

    /** Of all streams together; the connection's window is given back whatever becomes of a stream. */
    private static final int CONNECTION_WINDOW_BYTES = 8 << 20;

    /** One byte that says whether the message is compressed, four with its length. */
    static final int MESSAGE_HEADER_BYTES = 5;

    private final Http2ConnectionHandler handler;
    private final Http2Connection connection;
    private final Http2LocalFlowController flow;

    /**
     * Holds the {@link LargeRequest} of an {@link #expect expected} call until its first frame, and then
     * {@link Arriving}. Any other call has {@link CountedMessages} from its first frame on, and before that nothing,
     * {@link #KEPT_SMALL}, {@link #PROMPT} or the {@link ByteBudget} of its user.
     */
    private final Http2Connection.PropertyKey key;

    /** Holds the action that ends the probation of a stream. */
    private final Http2Connection.PropertyKey probationKey;

    private final ClientLimits limits;
    private final ByteBudget connectionShare;

    private volatile @Nullable ChannelHandlerContext context;

    /** An expected request of which the first frame has arrived. */
    private static final class Arriving {
        final LargeRequest request;
        /** The bytes that are still to come; negative if the client has sent more than it announced. */
        long missingBytes;
        /** Whether the client may send more than its first window. */
        boolean admitted;

        int keptBytes;

        Arriving(LargeRequest request, long missingBytes) {
            this.request = request;
            this.missingBytes = missingBytes;
        }
    }

    /** Marks a stream of an unauthenticated caller. */
    private static final Object KEPT_SMALL = new Object();

    /** Marks a stream that is on probation while a message is incomplete. */
    private static final Object PROMPT = new Object();

    private RequestGate(Http2ConnectionHandler handler, ClientLimits limits) {
        this.limits = limits;
        this.connectionShare = limits.requests().newShare();
        this.handler = handler;
        this.connection = handler.connection();
        this.flow = connection.local().flowController();
        this.key = connection.newKey();
        this.probationKey = connection.newKey();
    }

    static RequestGate install(Http2ConnectionHandler handler, ClientLimits limits) {
        RequestGate gate = new RequestGate(handler, limits);
        handler.connection().local().flowController(gate);
        handler.connection().addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamClosed(Http2Stream stream) {
                if (stream.getProperty(gate.key) instanceof CountedMessages messages) {
                    messages.closed();
                }
                if (stream.getProperty(gate.probationKey) instanceof Runnable endProbation) {
                    endProbation.run();
                }
            }
        });
        return gate;
    }

    /** Returns the share of the request memory for calls without a user. */
    ByteBudget connectionShare() {
        return connectionShare;
    }

    /** The client has introduced itself. */
    void open() throws Http2Exception {
        flow.incrementWindowSize(connection.connectionStream(), CONNECTION_WINDOW_BYTES - WINDOW_BYTES);
    }

    /** The request of the call that is beginning. */
    int expect(LargeRequest request) {
        Http2Stream stream = newest();
        stream.setProperty(key, request);
        return stream.id();
    }

    /** The call that is beginning ends with a message that is longer than what a client may send unasked. */
    void keepSmall(Duration lifetime) {
        newest().setProperty(key, KEPT_SMALL);
        var unused = putOnProbation(newest(), lifetime);
    }

    /** Charges the incomplete messages of the call that is beginning to the given share. */
    void chargeTo(ByteBudget share) {
        newest().setProperty(key, share);
    }

    /** See {@link ClientConnection#putOnProbation}. */
    Runnable putOnProbation(int stream, Duration time) {
        return putOnProbation(connection.stream(stream), time);
    }

    /** See {@link ClientConnection#expectPromptMessages}. */
    void expectPromptMessages() {
        newest().setProperty(key, PROMPT);
    }

    private Runnable putOnProbation(Http2Stream stream, Duration time) {
        Runnable abort = () -> abort(stream, "the request has not arrived in time");
        Future<?> timer = context().executor().schedule(abort, time.toNanos(), TimeUnit.NANOSECONDS);
        Runnable end = () -> {
            timer.cancel(false);
            limits.callsOnProbation().remove(abort);
        };
        stream.setProperty(probationKey, end);
        limits.callsOnProbation().add(abort);
        return end;
    }

    /** Ends a call as if its client had broken the protocol, so that the call's handler is notified. Any thread. */
    private void abort(Http2Stream stream, String reason) {
        ChannelHandlerContext current = context();
        current.executor().execute(() -> {
            if (connection.stream(stream.id()) == stream) {
                handler.onError(
                        current, false, Http2Exception.streamError(stream.id(), Http2Error.ENHANCE_YOUR_CALM, reason));
            }
        });
    }

    void reset(int stream) {
        ChannelHandlerContext current = context();
        current.executor().execute(() -> {
            if (connection.stream(stream) != null) {
                var unused = handler.resetStream(current, stream, Http2Error.CANCEL.code(), current.newPromise());
                current.flush();
            }
        });
    }

    /**
     * The call that is beginning goes on for long, and bounds what it reads itself. One that is kept small stays so.
     */
    void widen(int windowBytes) throws Http2Exception {
        if (newest().getProperty(key) != KEPT_SMALL) {
            flow.incrementWindowSize(newest(), windowBytes - WINDOW_BYTES);
        }
    }

    private ChannelHandlerContext context() {
        ChannelHandlerContext current = context;
        if (current == null) {
            throw new IllegalStateException("a request came before the connection was there");
        }
        return current;
    }

    private Http2Stream newest() {
        return connection.stream(connection.remote().lastStreamCreated());
    }

    @Override
    public void receiveFlowControlledFrame(@Nullable Http2Stream stream, ByteBuf data, int padding, boolean endOfStream)
            throws Http2Exception {
        flow.receiveFlowControlledFrame(stream, data, padding, endOfStream);
        if (stream == null || !data.isReadable()) {
            return;
        }
        Object known = stream.getProperty(key);
        if (known instanceof Arriving arriving) {
            arrived(arriving, data.readableBytes());
        } else if (known instanceof CountedMessages messages) {
            messages.read(data);
        } else if (known instanceof LargeRequest request) {
            firstFrame(stream, request, data, endOfStream);
        } else {
            CountedMessages messages = new CountedMessages(
                    known instanceof ByteBudget share ? share : connectionShare,
                    known == KEPT_SMALL ? WINDOW_BYTES : ClientPort.INBOUND_BYTES_MAX,
                    context().executor(),
                    new Counted(stream, known));
            stream.setProperty(key, messages);
            messages.read(data);
        }
    }

    private void firstFrame(Http2Stream stream, LargeRequest request, ByteBuf data, boolean endOfStream) {
        int sizeBytes = data.readableBytes() < MESSAGE_HEADER_BYTES
                ? ClientPort.REQUEST_BYTES_MAX // No client begins like that.
                : (int) Math.min(Integer.MAX_VALUE, data.getUnsignedInt(data.readerIndex() + 1));
        Arriving arriving = new Arriving(request, (long) MESSAGE_HEADER_BYTES + sizeBytes);
        stream.setProperty(key, arriving);
        arriving.admitted = endOfStream || sizeBytes <= ClientPort.UNSOLICITED_BYTES_MAX;
        if (!endOfStream) {
            request.announced(sizeBytes, arriving.admitted ? () -> {} : () -> letIn(stream, arriving, sizeBytes));
            arrived(arriving, data.readableBytes());
        }
    }

    /** No memory is reserved for a second request, which gRPC would read whatever its size. */
    private static void arrived(Arriving arriving, int bytes) {
        boolean wasWithin = arriving.missingBytes >= 0;
        arriving.missingBytes -= bytes;
        if (wasWithin && arriving.missingBytes < 0) {
            arriving.admitted = false;
            arriving.request.exceeded();
        }
    }

    private final class Counted implements CountedMessages.Call {

        private final Http2Stream stream;
        private final @Nullable Object mark;

        Counted(Http2Stream stream, @Nullable Object mark) {
            this.stream = stream;
            this.mark = mark;
        }

        @Override
        public Optional<Runnable> probation() {
            if (mark == PROMPT) {
                return Optional.of(putOnProbation(stream, ClientPort.UNAUTHENTICATED_REQUEST_MAX));
            }
            return mark == KEPT_SMALL ? Optional.of(() -> {}) : Optional.empty();
        }

        @Override
        public void goOn(int keptBytes) {
            ChannelHandlerContext current = context();
            try {
                if (keptBytes > 0 && flow.consumeBytes(stream, keptBytes)) {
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

    private void letIn(Http2Stream stream, Arriving arriving, int sizeBytes) {
        ChannelHandlerContext current = context();
        if (!current.executor().inEventLoop()) {
            current.executor().execute(() -> letIn(stream, arriving, sizeBytes));
            return;
        }
        arriving.admitted = true;
        // While a connection ends, its streams are still listed after they have closed.
        if (connection.stream(stream.id()) != stream || stream.state() == Http2Stream.State.CLOSED) {
            return; // The client is gone.
        }
        try {
            // All of it at once: the client need not wait for more on its way.
            flow.incrementWindowSize(stream, sizeBytes);
            flow.consumeBytes(stream, arriving.keptBytes);
            current.flush();
        } catch (Http2Exception e) {
            current.fireExceptionCaught(e);
        }
    }

    @Override
    public boolean consumeBytes(@Nullable Http2Stream stream, int bytes) throws Http2Exception {
        Object known = stream == null ? null : stream.getProperty(key);
        if (known instanceof Arriving arriving && !arriving.admitted) {
            arriving.keptBytes += bytes;
            return false;
        }
        if (known instanceof CountedMessages messages && !messages.consumed(bytes)) {
            return false;
        }
        return flow.consumeBytes(stream, bytes);
    }

    // ---- as it is ----

    @Override
    public void channelHandlerContext(ChannelHandlerContext newContext) throws Http2Exception {
        context = newContext;
        flow.channelHandlerContext(newContext);
    }

    @Override
    public Http2LocalFlowController frameWriter(Http2FrameWriter writer) {
        flow.frameWriter(writer);
        return this;
    }

    @Override
    public int unconsumedBytes(Http2Stream stream) {
        return flow.unconsumedBytes(stream);
    }

    @Override
    public int initialWindowSize(Http2Stream stream) {
        return flow.initialWindowSize(stream);
    }

    @Override
    public void initialWindowSize(int bytes) throws Http2Exception {
        flow.initialWindowSize(bytes);
    }

    @Override
    public int initialWindowSize() {
        return flow.initialWindowSize();
    }

    @Override
    public int windowSize(Http2Stream stream) {
        return flow.windowSize(stream);
    }

    @Override
    public void incrementWindowSize(Http2Stream stream, int bytes) throws Http2Exception {
        flow.incrementWindowSize(stream, bytes);
    }
}
