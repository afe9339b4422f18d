package io.argosy.server.remoting;

import com.google.protobuf.ByteString;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.server.listener.NonGrpcProtocol;
import io.argosy.wire.name.RemotingAttributeRules;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import java.net.SocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The Netty handler of one remoting connection: it decodes request frames and writes response frames. */
public final class RemotingConnection extends ByteToMessageDecoder implements NonGrpcProtocol.Handler {

    private static final Logger log = LoggerFactory.getLogger(RemotingConnection.class);

    private static final int MEMBERS_CHANGED_CODE = 40;

    /** The idle time after which the connection is closed. Clients send a heartbeat every 30 s. */
    private static final long IDLE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(120);

    /**
     * The time after which a slow client is disconnected. It applies to a client that does not read its responses, and
     * to one that is still sending a single large frame.
     */
    private static final long SLOW_READER_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** How long a large request may wait for memory before it is rejected. Clients time out after 3 s. */
    private static final long MEMORY_WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** How long the client may take to respond to a request of this server. */
    private static final long RESPONSE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final int HEADER_BYTES_MAX = 64 << 10;

    /**
     * The maximum memory that one connection's unanswered requests may use. It is enough for one waiting pull request
     * for each of about 5,000 queues.
     */
    private static final long PENDING_REQUEST_BYTES_MAX = 4 << 20;

    private static final String NAME_SERVER_REJECTION_TEXT =
            "a name server does not accept messages or large requests: send them to a broker";

    private final RemotingDispatcher dispatcher;
    private final ClientConnection connection;
    private final Optional<String> connectionRejectionReason;
    private final RemotingClientState state;

    /** The running in-process gRPC calls of this connection's requests. Cancelled when the connection closes. */
    final Set<InProcessServerCall> calls = ConcurrentHashMap.newKeySet();
    /** The response callbacks of the requests that this server has sent to the client, by request ID. */
    private final Map<Integer, Consumer<RemotingFrame>> responseCallbacks = new ConcurrentHashMap<>();

    /** The actions that answer long-polling requests early during a graceful close. */
    private final Set<Runnable> closeActions = ConcurrentHashMap.newKeySet();

    final ReportedMissingTopics reportedMissingTopics = new ReportedMissingTopics();

    private final AtomicInteger requestIdCounter = new AtomicInteger();
    private final AtomicInteger inFlightRequests = new AtomicInteger();
    private final AtomicLong retainedBytes = new AtomicLong();
    private final AtomicInteger frameCount = new AtomicInteger();
    private volatile @Nullable ChannelHandlerContext context;
    private volatile Optional<FrameWriter> writer = Optional.empty();

    // These fields are used on the connection's thread.
    private final SendDelayEstimator sendDelays = new SendDelayEstimator();
    private long lastFrameNanos;
    private long reservedBytes;
    /** The budget in which space is reserved for the large frame that is arriving, if any. */
    private Optional<ByteBudget> incomingFrameMemoryBudget = Optional.empty();
    /** The user of the most recent validly signed request, or empty if there has been none. */
    private volatile String verifiedUser = "";

    private boolean awaitsMemory;
    private int writabilityChangeCount;
    private Optional<ByteBudget.PendingReservation> pendingReservation = Optional.empty();
    private int rejectionResponseCode;
    private String rejectionReason = "";
    private long bytesLeftToSkip;
    /** The reader that is skipping an oversized frame header, or empty if no such header is arriving. */
    private Optional<OversizedHeaderReader> oversizedHeaderReader = Optional.empty();

    /** Whether a graceful close has begun. Volatile because other threads read it too. */
    private volatile boolean closing;

    RemotingConnection(
            RemotingDispatcher dispatcher, ClientConnection connection, Optional<String> connectionRejectionReason) {
        this.dispatcher = dispatcher;
        this.connection = connection;
        this.connectionRejectionReason = connectionRejectionReason;
        this.state = dispatcher.newClientState(this);
    }

    private ChannelHandlerContext context() {
        return Objects.requireNonNull(context, "the connection has not begun");
    }

    public ClientConnection client() {
        return connection;
    }

    /** Returns the address at which the client has reached this server. */
    public SocketAddress localAddress() {
        return context().channel().localAddress();
    }

    public SendDelayEstimator sendDelays() {
        return sendDelays;
    }

    public RemotingClientState state() {
        return state;
    }

    /** Returns a client ID derived from the client's address, for a client that has not sent its own ID. */
    public String anonymousClientId() {
        return "classic-" + connection.address();
    }

    RemotingDispatcher dispatcher() {
        return dispatcher;
    }

    // ---- Reading frames from the client ----

    @Override
    public void handlerAdded(ChannelHandlerContext added) {
        context = added;
        writer = Optional.of(new FrameWriter(added));
        // Set SO_LINGER to 0, so that clients get a TCP reset if this process dies. After a normal TCP close, RocketMQ
        // clients up to 4.9.8 would keep waiting for responses for 30 s.
        setLinger(0);
        lastFrameNanos = System.nanoTime();
        checkIdle(IDLE_TIMEOUT_NANOS);
    }

    private void checkIdle(long nanos) {
        schedule(nanos, () -> {
            long left = lastFrameNanos + IDLE_TIMEOUT_NANOS - System.nanoTime();
            if (left > 0) {
                checkIdle(left);
            } else {
                closeImmediately();
            }
        });
    }

    private void setLinger(int seconds) {
        context().channel().config().setOption(ChannelOption.SO_LINGER, seconds);
    }

    /** Runs the action on the connection's thread, after that thread has handled its current input. */
    public void execute(Runnable action) {
        context().executor().execute(action);
    }

    public void schedule(long nanos, Runnable action) {
        var _ = scheduleCancellable(nanos, action);
    }

    public Future<?> scheduleCancellable(long nanos, Runnable action) {
        return context().executor().schedule(action, nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    protected void decode(ChannelHandlerContext channel, ByteBuf in, List<Object> out) {
        if (oversizedHeaderReader.isPresent()) {
            skipHeader(oversizedHeaderReader.get(), in);
            return;
        }
        if (bytesLeftToSkip > 0) {
            int now = (int) Math.min(bytesLeftToSkip, in.readableBytes());
            in.skipBytes(now);
            bytesLeftToSkip -= now;
            return;
        }
        if (in.readableBytes() < RemotingFrame.LENGTH_PREFIX_BYTES || awaitsMemory) {
            return;
        }
        int begin = in.readerIndex();
        long frameBytes = Integer.BYTES + (long) in.getInt(begin);
        int second = in.getInt(begin + Integer.BYTES);
        int headBytes = RemotingFrame.LENGTH_PREFIX_BYTES + RemotingFrame.headerBytes(second);
        if (headBytes > frameBytes) {
            log.debug("closing a connection that sends invalid frames address={}", connection.address());
            closeImmediately();
            in.skipBytes(in.readableBytes());
            return;
        }
        if (headBytes > HEADER_BYTES_MAX) {
            reject(
                    RemotingResponseCode.INVALID_REQUEST,
                    "the request header has " + headBytes + " bytes, at most " + HEADER_BYTES_MAX
                            + " are allowed; the properties, tag and keys of a message can have "
                            + RemotingAttributeRules.BYTES_MAX + " bytes");
            oversizedHeaderReader = Optional.of(new OversizedHeaderReader(second));
            bytesLeftToSkip = frameBytes - headBytes;
            in.skipBytes(RemotingFrame.LENGTH_PREFIX_BYTES);
            return;
        }
        if (rejectionResponseCode == 0 && !reserveFrameMemory(frameBytes)) {
            return;
        }
        if (in.readableBytes() < (rejectionResponseCode == 0 ? frameBytes : headBytes)) {
            return;
        }
        RemotingFrame frame;
        try {
            frame = RemotingFrame.decode(
                    second,
                    in.nioBuffer(
                            begin + RemotingFrame.LENGTH_PREFIX_BYTES, headBytes - RemotingFrame.LENGTH_PREFIX_BYTES));
        } catch (IllegalArgumentException e) {
            closeOnMalformedFrame(in, e);
            return;
        }
        lastFrameNanos = System.nanoTime();
        frameCount.incrementAndGet();
        if (rejectionResponseCode != 0) {
            in.skipBytes(headBytes);
            bytesLeftToSkip = frameBytes - headBytes;
            sendRejection(frame);
            return;
        }
        in.skipBytes(headBytes);
        int bodyBytes = (int) frameBytes - headBytes;
        ByteString body = ByteString.copyFrom(in.nioBuffer(in.readerIndex(), bodyBytes));
        in.skipBytes(bodyBytes);
        releaseMemory(); // Release the frame's memory, because the in-process calls that handle it reserve their own.
        onFrame(frame.withBody(body));
    }

    /**
     * Keeps Netty from requesting another socket read on its own. The superclass would do so every time, because this
     * handler passes no messages down the pipeline. {@link #readIfPossible} could then never pause reading.
     */
    @Override
    public void channelReadComplete(ChannelHandlerContext channel) {
        discardSomeReadBytes();
        sendDelays.onReadComplete();
    }

    private void skipHeader(OversizedHeaderReader header, ByteBuf in) {
        RemotingFrame frame;
        try {
            if (!header.read(in)) {
                return;
            }
            frame = header.toFrame();
        } catch (IllegalArgumentException e) {
            closeOnMalformedFrame(in, e);
            return;
        }
        oversizedHeaderReader = Optional.empty();
        lastFrameNanos = System.nanoTime();
        frameCount.incrementAndGet();
        sendRejection(frame);
    }

    private void closeOnMalformedFrame(ByteBuf in, IllegalArgumentException cause) {
        log.debug("a frame cannot be read, its connection is closed address={}", connection.address(), cause);
        closeImmediately();
        in.skipBytes(in.readableBytes());
    }

    private void sendRejection(RemotingFrame frame) {
        int code = rejectionResponseCode;
        rejectionResponseCode = 0;
        if (!frame.isResponse()) {
            startRequest(frame).respond(code, rejectionReason);
        }
    }

    /**
     * Reserves memory for a large incoming frame, or marks the frame for rejection. Returns false if reading must pause
     * until memory is available.
     */
    private boolean reserveFrameMemory(long frameBytes) {
        if (frameBytes <= ByteBudget.SMALL_RESERVATION_BYTES_MAX || reservedBytes > 0) {
            return true;
        }
        if (frameBytes > ClientListenerFactory.REQUEST_BYTES_MAX) {
            reject(
                    RemotingResponseCode.INVALID_REQUEST,
                    "the request has " + frameBytes + " bytes; the maximum message body size is "
                            + ClientListenerFactory.BODY_BYTES_MAX);
            return true;
        }
        if (dispatcher.isNameServer()) {
            reject(RemotingResponseCode.UNKNOWN_REQUEST_CODE, NAME_SERVER_REJECTION_TEXT);
            return true;
        }
        ByteBudget share = isUnauthenticated()
                ? connection.limits().unauthenticatedBudget()
                : connection.perCallerBudgetOf(connection.limits().requestBudget(), user());
        incomingFrameMemoryBudget = Optional.of(share);
        if (share.tryReserve(frameBytes)) {
            recordMemoryReservation(frameBytes);
            return true;
        }
        awaitsMemory = true;
        context().channel().config().setAutoRead(false);
        pendingReservation =
                share.reserveAsync(frameBytes, () -> context().executor().execute(() -> onMemoryGranted(frameBytes)));
        if (pendingReservation.isPresent()) {
            schedule(MEMORY_WAIT_NANOS, () -> {
                if (pendingReservation
                        .filter(ByteBudget.PendingReservation::cancel)
                        .isPresent()) {
                    rejectForLackOfMemory();
                }
            });
        } else {
            context().executor().execute(this::rejectForLackOfMemory);
        }
        return false;
    }

    /** Records the user who signed a request with a valid access key. Runs on the connection's thread. */
    void onAuthenticated(String user) {
        verifiedUser = user;
    }

    private String user() {
        return verifiedUser.isEmpty() ? connection.user() : verifiedUser;
    }

    /**
     * Returns whether access control is on and no user is known yet for this connection. A frame that is still arriving
     * cannot identify the user, because its signature also covers its body.
     */
    private boolean isUnauthenticated() {
        return user().isEmpty() && dispatcher.isAccessControlOn();
    }

    /**
     * Records that memory is reserved for a large incoming frame. Closes the connection if the frame does not arrive in
     * time, because other clients need that memory.
     */
    private void recordMemoryReservation(long frameBytes) {
        reservedBytes = frameBytes;
        int before = frameCount.get();
        schedule(
                isUnauthenticated()
                        ? ClientListenerFactory.UNAUTHENTICATED_REQUEST_TIMEOUT.toNanos()
                        : SLOW_READER_TIMEOUT_NANOS,
                () -> {
                    if (reservedBytes > 0 && frameCount.get() == before) {
                        closeImmediately();
                    }
                });
    }

    private void onMemoryGranted(long frameBytes) {
        pendingReservation = Optional.empty();
        recordMemoryReservation(frameBytes);
        if (context().isRemoved()) {
            releaseMemory();
        } else {
            resumeReading();
        }
    }

    private void rejectForLackOfMemory() {
        pendingReservation = Optional.empty();
        reject(RemotingResponseCode.BUSY, "the broker's request memory is full and nothing was done, send again");
        resumeReading();
    }

    private void reject(int code, String reason) {
        rejectionResponseCode = code;
        rejectionReason = reason;
    }

    private void resumeReading() {
        awaitsMemory = false;
        readIfPossible();
        try {
            channelRead(context(), Unpooled.EMPTY_BUFFER); // Decodes the bytes that are already buffered.
        } catch (Exception e) {
            context().fireExceptionCaught(e);
        }
    }

    private void releaseMemory() {
        incomingFrameMemoryBudget.ifPresent(share -> share.release(reservedBytes));
        reservedBytes = 0;
    }

    private void onFrame(RemotingFrame frame) {
        if (frame.isResponse()) {
            Consumer<RemotingFrame> waiting = responseCallbacks.remove(frame.opaque());
            if (waiting != null) {
                waiting.accept(frame);
            }
            return;
        }
        RemotingRequest request = startRequest(frame);
        if (connectionRejectionReason.isPresent()) {
            request.respond(RemotingResponseCode.ERROR, connectionRejectionReason.get());
        } else if (dispatcher.isNameServer() && RequestCode.isSend(frame)) {
            request.respond(RemotingResponseCode.UNKNOWN_REQUEST_CODE, NAME_SERVER_REJECTION_TEXT);
        } else if (retainedBytes.get() > PENDING_REQUEST_BYTES_MAX) {
            request.respond(
                    RemotingResponseCode.BUSY, "too many requests of this connection are in flight, send again later");
        } else {
            dispatcher.dispatch(request);
        }
    }

    private RemotingRequest startRequest(RemotingFrame frame) {
        RemotingRequest request = new RemotingRequest(this, frame);
        if (!frame.isOneWay()) {
            inFlightRequests.incrementAndGet();
            retainedBytes.addAndGet(request.retainedBytes);
        } else if (RequestCode.isSend(frame)
                || RequestCode.END_TRANSACTION.matches(frame)
                || RequestCode.COMMIT_OFFSET.matches(frame)) {
            // The client considers this write done, and may disconnect before it has reached the leader.
            request.whenResponseWritten(connection.deferClose(context().executor()));
        }
        return request;
    }

    // ---- Writing frames to the client ----

    void respond(RemotingRequest request, RemotingFrame response) {
        if (request.frame.isOneWay()) {
            request.onResponseWritten();
        } else {
            write(response, () -> onFinished(request));
        }
    }

    /** Ends a request without a response, so that it times out in the client. */
    void dropRequest(RemotingRequest request) {
        if (request.frame.isOneWay()) {
            request.onResponseWritten();
        } else {
            schedule(0, () -> onFinished(request));
        }
    }

    private void onFinished(RemotingRequest request) {
        request.onResponseWritten();
        retainedBytes.addAndGet(-request.retainedBytes);
        if (inFlightRequests.decrementAndGet() == 0 && closing) {
            finishClose();
        }
    }

    /**
     * Sends a request to the client.
     *
     * @param answered receives the response on the connection's thread, or an error if none arrives in time
     */
    public void sendRequest(int code, Map<String, String> fields, ByteString body, Consumer<RemotingFrame> answered) {
        int opaque = requestIdCounter.incrementAndGet();
        responseCallbacks.put(opaque, answered);
        writeWithMemoryAccounting(RemotingFrame.request(code, opaque, false, fields, body));
        RemotingFrame silence = RemotingFrame.request(code, opaque, false, Map.of(), ByteString.EMPTY)
                .response(RemotingResponseCode.ERROR, "the client did not respond in time", Map.of(), ByteString.EMPTY);
        schedule(RESPONSE_TIMEOUT_NANOS, () -> {
            if (responseCallbacks.remove(opaque, answered)) {
                answered.accept(silence);
            }
        });
    }

    public void sendOneWay(int code, Map<String, String> fields, ByteString body) {
        writeWithMemoryAccounting(RemotingFrame.request(code, requestIdCounter.incrementAndGet(), true, fields, body));
    }

    /** Makes all consumers of the client fetch their member lists and rebalance. The client only logs the group's name. */
    public void requestRebalance(String consumerGroup) {
        sendOneWay(MEMBERS_CHANGED_CODE, Map.of("consumerGroup", consumerGroup), ByteString.EMPTY);
    }

    private void write(RemotingFrame frame, Runnable written) {
        writer.orElseThrow().write(frame, written);
    }

    /**
     * Flushes the queued frames before the connection is closed. Does nothing outside the event loop, because a close
     * from another thread runs after the flush that is already scheduled.
     */
    private void flushPending() {
        if (context().executor().inEventLoop()) {
            writer.orElseThrow().flush();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext channel) {
        int change = ++writabilityChangeCount;
        readIfPossible();
        if (!channel.channel().isWritable()) {
            schedule(SLOW_READER_TIMEOUT_NANOS, () -> {
                if (writabilityChangeCount == change) {
                    closeImmediately();
                }
            });
        }
    }

    /**
     * Pauses reading from the socket while the client is not reading its responses or an incoming frame is waiting for
     * memory, and resumes reading otherwise.
     */
    private void readIfPossible() {
        var channel = context().channel();
        channel.config().setAutoRead(!awaitsMemory && channel.isWritable());
    }

    /** Returns whether the server can send the client a request now, without buffering it in memory. */
    public boolean isWritable() {
        return context().channel().isWritable() && !responseMemoryBudget().isFull();
    }

    /**
     * Returns the object through which this connection's user reserves memory for responses, within the server-wide
     * limit. May be called on any thread.
     */
    public ByteBudget responseMemoryBudget() {
        return connection.limits().responseBudget().forUser(user());
    }

    /**
     * Writes a request from this server to the client. The request's body counts against the memory limit for responses
     * until it has been written to the socket.
     */
    private void writeWithMemoryAccounting(RemotingFrame frame) {
        ByteBudget responses = responseMemoryBudget();
        int bytes = frame.body().size();
        responses.forceReserve(bytes);
        write(frame, () -> responses.release(bytes));
    }

    // ---- In-process gRPC calls on behalf of the client ----

    /** Creates an in-process gRPC call on behalf of this connection's client. The caller must start it. */
    public InProcessServerCall newCall(MethodDescriptor<?, ?> method, InProcessServerCall.ResponseListener responses) {
        var attributes = connection.grpcCallAttributes(context().channel().remoteAddress());
        return new InProcessServerCall(
                dispatcher.grpcMethodDefinition(method), attributes, context().executor(), responses);
    }

    /** Returns whether a graceful close has begun. The connection closes once all its requests are answered. */
    public boolean isClosing() {
        return closing;
    }

    /**
     * Runs the action when the server begins to close this connection gracefully, or immediately if it already has.
     *
     * @return a handle that unregisters the action
     */
    public Runnable addGracefulCloseListener(Runnable action) {
        closeActions.add(action);
        if (isClosing()) {
            action.run();
        }
        return () -> closeActions.remove(action);
    }

    // ---- closing ----

    /** Closes the connection immediately. The client reconnects, or uses another server. */
    void closeImmediately() {
        flushPending();
        var _ = context().close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext channel) throws Exception {
        super.channelInactive(channel);
        pendingReservation.ifPresent(ByteBudget.PendingReservation::cancel);
        releaseMemory();
        state.close();
        connection.onClosed(() -> {
            Set.copyOf(calls).forEach(call -> call.cancel(Status.CANCELLED.withDescription("the client is gone")));
            calls.clear();
        });
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext channel, Throwable cause) {
        log.debug("a connection broke address={}", connection.address(), cause);
        closeImmediately();
    }

    @Override
    public void closeGracefully() {
        closing = true;
        Set.copyOf(closeActions).forEach(Runnable::run);
        if (inFlightRequests.get() == 0) {
            finishClose();
        } else {
            schedule(NonGrpcProtocol.DRAIN_TIMEOUT.toNanos(), this::finishClose);
        }
    }

    private void finishClose() {
        flushPending();
        if (context().channel().isOpen()) {
            if (inFlightRequests.get() == 0) {
                setLinger(-1); // Close without a TCP reset, which could discard the last responses.
            }
            var _ = context().close();
        }
    }

    @Override
    public int lastCallId() {
        return frameCount.get();
    }

    @Override
    public boolean hasCalls() {
        return inFlightRequests.get() > 0 || state.hasRegisteredProducerOrConsumer();
    }
}
