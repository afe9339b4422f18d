package io.argosy.broker.protocol.kafka;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.quota.TrafficDirection;
import io.argosy.broker.leader.quota.UserQuota;
import io.argosy.broker.protocol.kafka.KafkaRequestReporter.CloseCause;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.listener.NonGrpcProtocol;
import io.argosy.wire.access.AccessTable;
import io.argosy.wire.access.Quota;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Netty handler of one Kafka connection. Every event leads to {@link #advance} on the connection's thread, which is
 * the only place that starts requests and writes responses. A request that cannot start yet stays in the socket.
 */
final class KafkaConnection extends ChannelInboundHandlerAdapter implements NonGrpcProtocol.Handler {
    private static final Logger log = LoggerFactory.getLogger(KafkaConnection.class);

    static final int FRAME_BYTES_MAX = 16 << 20;
    static final int OPEN_REQUESTS_MAX = 64;

    /** The API key, the version, the correlation ID and the length of the client ID. */
    private static final int FRAME_BYTES_MIN = 10;

    /** Frames always leave this fraction of the request memory for decoded objects, so a wait for no more than that ends. */
    private static final int DECODED_MEMORY_DIVISOR = 16;

    /** The size, the API key and the version. */
    private static final int PREFIX_BYTES = 8;

    /** The time for sending one request, without its wait for memory, and for reading one response. */
    private static final long FRAME_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** As in Kafka. The Java client closes its idle connections a minute earlier. */
    private static final long IDLE_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(10);

    /** The outcome of an attempt to start the next request. */
    private enum Step {
        STARTED,
        NEEDS_INPUT,
        BLOCKED
    }

    final KafkaProtocol protocol;
    final ClientConnection client;
    final long openedNanos;
    final KafkaLogin login;
    final ProducerRegistration producer;
    final Map<Class<?>, Object> handlerStates = new ConcurrentHashMap<>();
    final KafkaThrottle produceThrottle;
    final KafkaThrottle fetchThrottle;
    /** The bytes of the current request, in all its calls, that have counted against the decompression rate. */
    final AtomicLong excessDecompressedBytes = new AtomicLong();

    private final Optional<String> portRejection;
    private final AtomicBoolean wakeScheduled = new AtomicBoolean();
    private final AtomicInteger requestCount = new AtomicInteger();
    private final AtomicLong idleTimeoutNanos = new AtomicLong(IDLE_TIMEOUT_NANOS);
    private volatile @Nullable ChannelHandlerContext context;
    private volatile boolean busy;
    private volatile boolean closing;
    private volatile boolean closedByShutdown;
    private volatile boolean inputEnded;
    private volatile boolean closesAfterRequest;

    // These fields are used on the connection's thread.
    String softwareName = "";
    String softwareVersion = "";
    private final Deque<KafkaCall<?>> calls = new ArrayDeque<>();
    private ByteBuf input = Unpooled.EMPTY_BUFFER;
    private @Nullable IncomingFrame incoming;
    private @Nullable LargeProduceRequest largeRequest;
    private AccessTable permissions = AccessTable.NONE;
    private boolean inputBegan;
    private boolean drainStarted;
    private boolean closed;
    private int unwrittenResponses;

    /** The responses with file regions, which Netty does not count when it decides whether the channel is writable. */
    private int unwrittenFileResponses;

    /** When the connection opened, finished a request, or began to write after a pause. */
    private long progressNanos;

    KafkaConnection(KafkaProtocol protocol, ClientConnection client, Optional<String> portRejection) {
        this.protocol = protocol;
        this.client = client;
        this.portRejection = portRejection;
        this.login = new KafkaLogin(protocol.users.authorizer(), client, protocol.timers::nanoTime);
        this.producer = new ProducerRegistration(protocol.users.clients());
        this.produceThrottle = new KafkaThrottle(TrafficDirection.IN, protocol.timers, client);
        this.fetchThrottle = new KafkaThrottle(TrafficDirection.OUT, protocol.timers, client);
        this.openedNanos = protocol.timers.nanoTime();
        this.progressNanos = openedNanos;
    }

    ChannelHandlerContext context() {
        return requireNonNull(context, "the connection has not begun");
    }

    @Override
    public void handlerAdded(ChannelHandlerContext added) {
        context = added;
        // A producer with acks=0 closes its socket right after its last request, which must still run.
        added.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        protocol.add(this);
    }

    @Override
    public void channelRead(ChannelHandlerContext channel, Object message) {
        if (closing) {
            ReferenceCountUtil.release(message);
            return;
        }
        input = ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(channel.alloc(), input, (ByteBuf) message);
        // With remoting turned off, its clients arrive here. They must not be reported as faulty Kafka clients.
        if (!inputBegan
                && input.readableBytes() >= NonGrpcProtocol.DETECTION_BYTES
                && !protocol.recognizes(input.slice())) {
            closeNow();
        }
        inputBegan = true;
        advance();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext channel) {
        wake();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext channel, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            inputEnded = true;
            wake();
        }
    }

    /** Schedules {@link #advance}, from any thread. */
    void wake() {
        if (wakeScheduled.compareAndSet(false, true)) {
            context().executor().execute(() -> {
                wakeScheduled.set(false);
                advance();
            });
        }
    }

    /** Starts no further request, and closes the connection after the open ones. Any thread may call this. */
    void stopRequests() {
        closing = true;
    }

    /** Like {@link #stopRequests}, but first reads the rest of a large request. Any thread may call this. */
    void closeAfterRequest() {
        closesAfterRequest = true;
    }

    /** Returns whether the client has closed its side of the connection. Any thread may call this. */
    boolean hasInputEnded() {
        return inputEnded;
    }

    private void advance() {
        try {
            if (closed || !isAdmitted()) {
                closeNow();
                return;
            }
            endFetchIfPermissionsChanged();
            Step step;
            int started = 0;
            do {
                writeResponses();
                step = startNextRequest();
            } while (step == Step.STARTED && ++started < OPEN_REQUESTS_MAX);
            if (step == Step.STARTED) {
                wake(); // The other connections of this thread go first.
            } else if (step == Step.NEEDS_INPUT && inputEnded) {
                closing = true;
            }
            producer.renew();
            context().flush();
            busy = !calls.isEmpty()
                    || unwrittenResponses > 0
                    || incoming != null
                    || largeRequest != null
                    || produceThrottle.isDelaying();
            checkTimeouts();
            continueReading(step);
            if (closing || inputEnded) {
                calls.forEach(KafkaCall::drain);
            }
            if (closing) {
                closeWhenDrained();
            }
        } catch (RuntimeException | OutOfMemoryError e) {
            protocol.reporter.failed(client.address(), e);
            closeNow();
        }
    }

    private boolean isAdmitted() {
        Optional<String> rejection =
                portRejection.or(protocol::clusterRejection).or(login::check);
        // A connection that has sent nothing can be a health check. Clients renew only the logins that they use.
        if (rejection.isPresent() && inputBegan && (busy || input.isReadable() || !login.hasExpiredToken())) {
            reject(CloseCause.NOT_ADMITTED, rejection.get());
        }
        return rejection.isEmpty();
    }

    /** A fetch checks its permissions again when it stops waiting. */
    private void endFetchIfPermissionsChanged() {
        AccessTable current = protocol.users.authorizer().table();
        if (current != permissions) {
            permissions = current;
            calls.stream()
                    .filter(call -> call.api == Fetch.API || call.api == ShareFetch.API)
                    .forEach(KafkaCall::drain);
        }
    }

    /** A blocked connection reads until it has the start of a request, so that it notices a disconnect. */
    private void continueReading(Step step) {
        if (closing || !input.isReadable()) {
            releaseInput();
        } else if (input.refCnt() == 1) {
            input.discardSomeReadBytes();
        }
        context().channel().config().setAutoRead(!inputEnded && (step == Step.NEEDS_INPUT || !input.isReadable()));
    }

    private Step startNextRequest() {
        if (closesAfterRequest && largeRequest == null) {
            closing = true;
        }
        // The outcome of each step of a login decides how the next bytes are read.
        if (closing || (login.isPending() && !calls.isEmpty())) {
            return Step.BLOCKED;
        }
        if (incoming == null && largeRequest == null) {
            boolean raw = login.expectsRawToken();
            if (input.readableBytes() >= Integer.BYTES
                    && !acceptsSize(input.getInt(input.readerIndex()), raw ? 0 : FRAME_BYTES_MIN)) {
                return Step.BLOCKED;
            }
            if (input.readableBytes() < (raw ? Integer.BYTES : PREFIX_BYTES)) {
                return Step.NEEDS_INPUT;
            }
            int keyIndex = input.readerIndex() + Integer.BYTES;
            if (raw) {
                beginRequest(SaslAuthenticate.API.key, 0);
            } else {
                beginRequest(input.getShort(keyIndex), input.getShort(keyIndex + Short.BYTES));
            }
        }
        LargeProduceRequest large = largeRequest;
        if (incoming == null && large != null && mayStart(Produce.API)) {
            try {
                incoming = large.nextFrame(input, calls.isEmpty(), protocol.timers.nanoTime());
            } catch (InvalidFrameException e) {
                reject(CloseCause.INVALID_FRAME, Produce.API + ": " + e.reason);
            }
            if (large.awaitsInput()) {
                return Step.NEEDS_INPUT;
            }
        }
        return readFrame();
    }

    private Step readFrame() {
        IncomingFrame frame = incoming;
        if (frame == null) {
            return Step.BLOCKED;
        }
        long now = protocol.timers.nanoTime();
        frame.reserve(input, now, this::wake);
        byte[] bytes = frame.read(input, now);
        if (bytes == null) {
            return frame.awaitsMemory() ? Step.BLOCKED : Step.NEEDS_INPUT;
        }
        try {
            if (!tryStart(frame.entry, frame, bytes)) {
                return Step.BLOCKED;
            }
        } catch (InvalidFrameException e) {
            reject(CloseCause.INVALID_FRAME, frame.entry.api() + ": " + e.reason);
        }
        if (largeRequest != null && largeRequest.hasEnded()) {
            releaseIncoming();
        }
        return Step.STARTED;
    }

    private boolean acceptsSize(int size, int sizeMin) {
        int sizeMax = LargeProduceRequest.BYTES_MAX;
        if (size < sizeMin || size > sizeMax) {
            reject(
                    CloseCause.INVALID_FRAME,
                    "a request has " + size + " bytes, but must have from " + sizeMin + " to " + sizeMax);
            return false;
        }
        return true;
    }

    /** Checks the API of the next request, and begins to read it unless it is rejected or must wait. */
    private void beginRequest(int key, int version) {
        KafkaHandlerTable.Entry<?, ?> entry = protocol.handlers.find(key, version);
        if (entry == null) {
            reject(CloseCause.UNSUPPORTED_API, "version " + version + " of API key " + key + " is not supported");
        } else if (mayStart(entry.api()) && admitsRequest(entry.api())) {
            MemoryShares memory = login.isPending()
                    ? MemoryShares.beforeLogin()
                    : MemoryShares.of(client, login.identity().user());
            int size = input.readInt();
            excessDecompressedBytes.set(0);
            if (entry.api() == Produce.API && size > LargeProduceRequest.PART_BYTES_MAX) {
                largeRequest = new LargeProduceRequest(entry, size, memory);
            } else {
                Optional<FrameBufferPool> pool =
                        entry.api() == Produce.API ? Optional.of(protocol.frameBuffers) : Optional.empty();
                incoming = new IncomingFrame(entry, size, pool, memory, protocol.timers.nanoTime());
            }
        }
    }

    private boolean mayStart(KafkaApi<?, ?> api) {
        return context().channel().isWritable()
                && unwrittenFileResponses == 0
                && calls.size() < OPEN_REQUESTS_MAX
                && (calls.isEmpty() || calls.getLast().mayOverlapWith(api))
                // Checked last, because another thread sets it just before it lets the next request start.
                && (!closesAfterRequest || largeRequest != null);
    }

    private boolean admitsRequest(KafkaApi<?, ?> api) {
        Optional<String> rejection = login.admit(api, input.getInt(input.readerIndex()));
        // The user of a certificate is not charged while SASL can still replace it.
        Optional<UserQuota> quota = login.isPending() || login.mayBegin()
                ? Optional.empty()
                : protocol.users.quotas().quotaOf(login::identity);
        if (quota.isPresent() && !quota.get().admitsConnection(client)) {
            rejection = Optional.of(quota.get().reject(Quota.CONNECTIONS).text());
        }
        rejection.ifPresent(reason -> reject(CloseCause.NOT_ADMITTED, reason));
        return rejection.isEmpty()
                && (api != Produce.API
                        || produceThrottle.admitsRequest(quota, input.getInt(input.readerIndex()), this::wake));
    }

    private <Q> RequestDecoder.Decoded<Q> decode(KafkaApi<Q, ?> api, IncomingFrame frame, byte[] bytes) {
        if (largeRequest != null) {
            return largeRequest.decode(api, bytes);
        }
        if (!login.expectsRawToken()) {
            return RequestDecoder.decode(api, bytes, frame.keptBytes, frame.truncated);
        }
        Q token = api.requestClass.cast(new SaslAuthenticate.Request(ByteString.copyFrom(bytes)));
        return new RequestDecoder.Decoded<>(0, 0, "", token, bytes.length, false, Optional.empty());
    }

    private <Q, R> boolean tryStart(KafkaHandlerTable.Entry<Q, R> entry, IncomingFrame frame, byte[] bytes) {
        RequestDecoder.Decoded<Q> request = decode(entry.api(), frame, bytes);
        // A request without records can wait for minutes, so it must not hold the memory that sends need.
        boolean keepsFrame = request.viewsFrame();
        ByteBudget budget = keepsFrame ? frame.memory.requests() : frame.memory.sessions();
        Optional<String> exceededLimit = request.heapBytes() > budget.capacityBytes()
                ? Optional.of("the decoded request is too large for the broker's heap")
                : request.exceededLimit();
        int extraBytes =
                exceededLimit.isPresent() ? 0 : Math.max(0, request.heapBytes() - IncomingFrame.OVERHEAD_BYTES);
        if (extraBytes > 0
                && !(keepsFrame ? budget.tryReserveAlreadyReceivedBytes(extraBytes) : budget.tryReserve(extraBytes))) {
            if (!keepsFrame || extraBytes > budget.capacityBytes() / DECODED_MEMORY_DIVISOR) {
                reject(CloseCause.MEMORY_FULL, entry.api() + ": the memory for decoded requests is full");
            }
            return false;
        }
        incoming = null;
        if (!keepsFrame) {
            frame.release();
        }
        int heldBytes = extraBytes + (keepsFrame ? frame.reservationBytes() : 0);
        KafkaCall<R> call = new KafkaCall<>(this, entry.api(), request, frame, () -> budget.release(heldBytes));
        calls.add(call);
        requestCount.incrementAndGet();
        try {
            if (exceededLimit.isEmpty()) {
                entry.handler().handle(request.body(), call);
            } else {
                LimitResponses.reject(request.body(), call, exceededLimit.get());
            }
        } catch (RuntimeException e) {
            call.fail(e);
        }
        return true;
    }

    private void writeResponses() {
        while (!calls.isEmpty() && calls.getFirst().state() == KafkaCall.State.ENDED && isAdmitted()) {
            KafkaCall<?> call = calls.removeFirst();
            if (unwrittenResponses == 0) {
                progressNanos = protocol.timers.nanoTime();
            }
            OutgoingBytes frame = call.takeResponse();
            if (frame == null) {
                call.releaseResponse();
                continue;
            }
            write(call, frame);
        }
    }

    private void write(KafkaCall<?> call, OutgoingBytes frame) {
        unwrittenResponses++;
        if (frame.hasFiles()) {
            unwrittenFileResponses++;
            setCorked(true);
        }
        var _ = frame.writeTo(context()).addListener(write -> {
            unwrittenResponses--;
            progressNanos = protocol.timers.nanoTime();
            call.releaseResponse();
            if (!write.isSuccess()) {
                closeNow();
            } else if (frame.hasFiles()) {
                unwrittenFileResponses--;
                setCorked(unwrittenFileResponses > 0);
                wake();
            } else if (closing) {
                wake();
            }
        });
    }

    /** Without {@code TCP_CORK}, the few bytes before each file region would be a packet of their own. */
    private void setCorked(boolean corked) {
        if (context().channel() instanceof EpollSocketChannel socket && socket.isActive()) {
            socket.config().setTcpCork(corked);
        }
    }

    private void checkTimeouts() {
        long now = protocol.timers.nanoTime();
        if ((incoming != null && incoming.sendingNanos(now) >= FRAME_TIMEOUT_NANOS)
                || (largeRequest != null && largeRequest.sendingNanos(now) >= FRAME_TIMEOUT_NANOS)) {
            reject(CloseCause.SLOW_CLIENT, "a request could not be read within 30 s");
        } else if (unwrittenResponses > 0 && now - progressNanos >= FRAME_TIMEOUT_NANOS) {
            reject(CloseCause.SLOW_CLIENT, "the client did not read a response within 30 s");
            closeNow();
        } else if (!busy && now - progressNanos >= idleTimeoutNanos.get()) {
            closing = true;
        }
    }

    void extendIdleTimeout(Duration timeout) {
        idleTimeoutNanos.accumulateAndGet(timeout.toNanos(), Math::max);
    }

    private void reject(CloseCause cause, String reason) {
        if (!closing) {
            protocol.reporter.closed(cause, client.address(), reason);
            closing = true;
        }
    }

    @Override
    public void closeGracefully() {
        if (!closing && !inputEnded) {
            closedByShutdown = true;
        }
        closing = true;
        wake();
    }

    boolean isClosedByShutdown() {
        return closedByShutdown;
    }

    private void closeWhenDrained() {
        releaseIncoming();
        if (unwrittenResponses == 0 && (calls.isEmpty() || calls.getFirst().state() == KafkaCall.State.FAILED)) {
            closeNow();
        } else if (!drainStarted) {
            drainStarted = true;
            // The broker's timers stop at shutdown, but the connection's thread does not.
            var timer = context()
                    .executor()
                    .schedule(this::closeNow, protocol.drainTimeout.toNanos(), TimeUnit.NANOSECONDS);
            client.onClosed(() -> timer.cancel(false));
        }
    }

    private void closeNow() {
        closing = true;
        if (!closed) {
            closed = true;
            var _ = context().close();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext channel, Throwable cause) {
        log.debug("a Kafka connection broke address={}", client.address(), cause);
        closeNow();
    }

    /** Netty removes the handlers of a closed channel in a separate task, so this never interrupts {@link #advance}. */
    @Override
    public void handlerRemoved(ChannelHandlerContext channel) {
        closing = true;
        closed = true;
        protocol.remove(this);
        producer.close();
        produceThrottle.endDelay();
        releaseInput();
        releaseIncoming();
        calls.forEach(KafkaCall::discard);
        calls.clear();
    }

    private void releaseInput() {
        input.release();
        input = Unpooled.EMPTY_BUFFER;
    }

    private void releaseIncoming() {
        if (largeRequest != null) {
            largeRequest.release();
            largeRequest = null;
        }
        if (incoming != null) {
            incoming.release();
            incoming = null;
        }
    }

    @Override
    public int lastCallId() {
        return requestCount.get();
    }

    @Override
    public boolean hasCalls() {
        return busy;
    }
}
