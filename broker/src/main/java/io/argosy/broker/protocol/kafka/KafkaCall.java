package io.argosy.broker.protocol.kafka;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.leader.core.LogWriteMeter;
import io.argosy.broker.leader.quota.TrafficDirection;
import io.argosy.broker.leader.quota.UserQuota;
import io.argosy.broker.protocol.kafka.KafkaRequestReporter.CloseCause;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientConnection;
import io.argosy.wire.access.Quota;
import io.argosy.wire.protocol.KnownClient;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A request in flight, with the response type {@code R}. Thread-safe. It ends once; further attempts are ignored. */
final class KafkaCall<R> {
    /** The default request timeout of Kafka clients. */
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final int NAME_CHARS_MAX = 128;

    enum State {
        RUNNING,
        ENDED,
        /** The client expects a response that it will not get, so it must get no later one either. */
        FAILED,
        CANCELLED
    }

    final KafkaApi<?, R> api;
    final KafkaConnection owner;
    final long memoryWaitNanos;

    /** A handler may run this once, after its last read of the request's records. */
    final Runnable recycleFrame;

    private final KafkaProtocol protocol;
    private final int version;
    private final int correlationId;
    private final String clientId;
    private final CallContext context;
    private final long startNanos;
    private final MemoryShares memory;
    private final Runnable releaseRequest;
    private final AtomicBoolean ending = new AtomicBoolean();

    /** The connection and the worker tasks. The last one releases the request's memory. */
    private final AtomicInteger requestHolders = new AtomicInteger(1);

    private volatile boolean nextMayStart;
    private volatile @Nullable Consumer<R> collector;
    private volatile @Nullable R collectedResponse;

    // The following fields are written under the lock.
    private final Object lock = new Object();
    private volatile State state = State.RUNNING;
    private final List<Runnable> cancelActions = new ArrayList<>();
    private final List<Runnable> drainActions = new ArrayList<>();
    private final Set<KafkaError> reportedErrors = EnumSet.noneOf(KafkaError.class);
    private boolean draining;
    private @Nullable OutgoingBytes responseFrame;
    private long responseBytes;
    private long sessionBytes;

    KafkaCall(
            KafkaConnection owner,
            KafkaApi<?, R> api,
            RequestDecoder.Decoded<?> request,
            IncomingFrame frame,
            Runnable releaseRequest) {
        this.owner = owner;
        this.protocol = owner.protocol;
        this.api = api;
        this.version = request.version();
        this.correlationId = request.correlationId();
        this.clientId = request.clientId();
        this.memory = frame.memory;
        this.memoryWaitNanos = frame.memoryWaitNanos();
        this.recycleFrame = frame.recycler();
        this.releaseRequest = releaseRequest;
        this.startNanos = protocol.timers.nanoTime();
        String address = owner.client.address();
        this.context = new CallContext(
                KafkaRequestReporter.printable(clientId, NAME_CHARS_MAX) + "@" + address,
                owner.login.identity(),
                address,
                "",
                owner.softwareVersion,
                "",
                owner.softwareName,
                startNanos + TIMEOUT_NANOS,
                0);
    }

    int version() {
        return version;
    }

    /** Returns the caller. Its client ID ends with the address, because Kafka clients often share a {@code client.id}. */
    CallContext context() {
        return context;
    }

    /** Returns the unchanged {@code client.id}; empty if the client sent none. */
    String clientId() {
        return clientId;
    }

    KnownClient client() {
        return KnownClient.ofKafka(context.userAgent());
    }

    /** Must be called on the network thread. */
    void setClientSoftware(String name, String softwareVersion) {
        owner.softwareName = KafkaRequestReporter.printable(name, NAME_CHARS_MAX);
        owner.softwareVersion = KafkaRequestReporter.printable(softwareVersion, NAME_CHARS_MAX);
    }

    ClientConnection connection() {
        return owner.client;
    }

    /** @param action gets whether the connection has ended because this replica shuts down */
    void onDisconnected(Consumer<Boolean> action) {
        KafkaConnection connection = owner; // The action must not keep this call in memory.
        connection.client.onClosed(() -> action.accept(connection.isClosedByShutdown()));
    }

    /** Lets the connection be idle for at least this long from now on. */
    void extendIdleTimeout(Duration timeout) {
        owner.extendIdleTimeout(timeout);
    }

    /** Returns the connection's only instance of the type. */
    <S> S connectionState(Class<S> type, Supplier<S> factory) {
        return type.cast(owner.handlerStates.computeIfAbsent(type, absent -> factory.get()));
    }

    /** Keeps the request's memory reserved, even if the client disconnects, until the returned action first runs. */
    Runnable holdRequest() {
        var held = new AtomicBoolean(requestHolders.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0);
        return () -> {
            if (held.getAndSet(false)) {
                releaseRequest();
            }
        };
    }

    /** Runs a task on a worker thread. It runs even if the client disconnects, as producers with {@code acks=0} do. */
    void execute(Runnable task) {
        Runnable release = holdRequest();
        protocol.workers.execute(() -> {
            try {
                task.run();
            } catch (RuntimeException e) {
                fail(e);
            } finally {
                release.run();
            }
        });
    }

    /** Like {@link #execute}, after a delay during which the request's memory stays reserved. */
    void executeAfter(long delayNanos, Runnable task) {
        if (delayNanos == 0) {
            execute(task);
            return;
        }
        Runnable release = holdRequest();
        protocol.timers.schedule(delayNanos, () -> {
            execute(task);
            release.run();
        });
    }

    /** Lets the connection's next request start before this one ends, if it has the same API. */
    void startNext() {
        nextMayStart = true;
        owner.wake();
    }

    ByteBufAllocator allocator() {
        return owner.context().alloc();
    }

    ByteBudget responseBudget() {
        return memory.responses();
    }

    /** Reserves further memory for the response, until it is written or the connection closes. */
    boolean tryReserveResponse(long bytes) {
        synchronized (lock) {
            boolean reserved = state == State.RUNNING && responseBudget().tryReserve(bytes);
            responseBytes += reserved ? bytes : 0;
            return reserved;
        }
    }

    /** Reserves memory that is released with the request. A call may hold it while it waits. */
    boolean tryReserveSessionMemory(long bytes) {
        synchronized (lock) {
            boolean reserved = state == State.RUNNING && memory.sessions().tryReserve(bytes);
            sessionBytes += reserved ? bytes : 0;
            return reserved;
        }
    }

    long elapsedNanos() {
        return protocol.timers.nanoTime() - startNanos;
    }

    /** Returns whether the caller may know that the topic exists. */
    boolean maySee(String topic) {
        return protocol.users.authorizer().topicVisibilityError(context, topic).isEmpty();
    }

    boolean hasOutgoingQuota() {
        return quota().filter(UserQuota::limitsOutgoing).isPresent();
    }

    /** Returns how much a rate quota allows the caller per second; {@code Long.MAX_VALUE} if it is not set. */
    long rateLimit(Quota rate) {
        return quota().map(quota -> quota.limit(rate))
                .filter(limit -> limit > 0)
                .orElse(Long.MAX_VALUE);
    }

    /** Charges traffic to the caller's rate quotas, and returns the throttle time for the response, in milliseconds. */
    int charge(TrafficDirection direction, long records, long bytes) {
        KafkaThrottle throttle = direction == TrafficDirection.IN ? owner.produceThrottle : owner.fetchThrottle;
        long nanos =
                quota().map(quota -> throttle.charge(quota, records, bytes)).orElse(0L);
        return (int) Math.min(Integer.MAX_VALUE, TimeUnit.NANOSECONDS.toMillis(nanos));
    }

    /** Returns the time until the caller's rate quotas allow it to fetch records. */
    long fetchDelayNanos() {
        return quota().map(owner.fetchThrottle::delayNanos).orElse(0L);
    }

    /** Runs the task once the caller's earlier log writes of the kind are within its quota. */
    void runWithinQuota(LogWriteMeter.Kind kind, Runnable task) {
        quota().ifPresentOrElse(
                        quota -> quota.runWithinQuota(kind, protocol.timers, this::onCancel, () -> runOrFail(task)),
                        task);
    }

    private void runOrFail(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            fail(e);
        }
    }

    private Optional<UserQuota> quota() {
        return protocol.users.quotas().quotaOf(context);
    }

    /** Logs and counts an error that the response will have, once for all partitions, and returns it. */
    KafkaError rejected(KafkaError error, String reason) {
        synchronized (lock) {
            if (!reportedErrors.add(error)) {
                return error;
            }
        }
        protocol.reporter.rejected(api, error, context.clientId(), reason);
        return error;
    }

    /** Encodes the response before it returns. It retains the records, so the caller still releases its reference. */
    void respond(R response) {
        if (collector == null) {
            respondWith(() -> encode(response));
        } else {
            collectedResponse = response;
            endWithoutResponse();
        }
    }

    private OutgoingBytes encode(R response) {
        try {
            return ResponseEncoder.encode(api, version, correlationId, response, allocator());
        } catch (InvalidFrameException e) {
            return ResponseEncoder.encode(
                    api, version, correlationId, LimitResponses.replace(response, this, e.reason), allocator());
        }
    }

    /** Makes this call a part of a larger request. The action gets its response, on the connection's thread. */
    void collectResponse(Consumer<R> action) {
        collector = action;
    }

    void respondWithoutHeader(ByteString token) {
        respondWith(() ->
                OutgoingBytes.of(allocator().ioBuffer().writeInt(token.size()).writeBytes(token.toByteArray())));
    }

    private void respondWith(Supplier<OutgoingBytes> encoder) {
        if (!ending.compareAndSet(false, true) || isCancelled()) {
            return;
        }
        try {
            OutgoingBytes frame = encoder.get();
            if (!tryEndWith(frame)) {
                frame.release();
                close(CloseCause.MEMORY_FULL, "the memory for responses is full");
            }
        } catch (InvalidFrameException e) {
            close(CloseCause.INVALID_FRAME, e.reason);
        } catch (RuntimeException e) {
            fail(e); // The calling thread may be the applier, which an exception would stop.
        }
    }

    /** Responds on a worker thread. The request's memory stays reserved until then, even if the client disconnects. */
    <T> void respondWhenDone(CompletableFuture<T> result, Function<T, R> toResponse) {
        executeWhenDone(result, () -> respond(toResponse.apply(result.join())));
    }

    /** Like {@link #execute}, once the future has completed or failed. */
    void executeWhenDone(CompletableFuture<?> result, Runnable task) {
        Runnable release = holdRequest();
        var _ = result.whenComplete((value, failure) -> {
            execute(task);
            release.run();
        });
    }

    private boolean tryEndWith(OutgoingBytes frame) {
        synchronized (lock) {
            long missing = Math.max(0, frame.sizeBytes() - responseBytes);
            if (state != State.RUNNING) {
                return false;
            } else if (missing <= ByteBudget.SMALL_RESERVATION_BYTES_MAX) {
                responseBudget().forceReserve(missing);
            } else if (!responseBudget().tryReserveAlreadyReceivedBytes(missing)) {
                return false;
            }
            responseBytes += missing;
            responseFrame = frame;
            return end(State.ENDED);
        }
    }

    void endWithoutResponse() {
        if (ending.compareAndSet(false, true)) {
            end(State.ENDED);
        }
    }

    /** Ends the call by closing the connection, after the responses to earlier requests. No further request starts. */
    void closeConnection(String reason) {
        if (collector == null) {
            close(CloseCause.REQUEST_FAILED, reason);
        } else {
            owner.closeAfterRequest();
            endWithoutResponse();
        }
    }

    private void close(CloseCause cause, String reason) {
        if (state == State.RUNNING) {
            protocol.reporter.closed(cause, context.address(), api + ": " + reason);
            end(State.FAILED);
        }
    }

    /** Ends the call like {@link #closeConnection}, after an unexpected exception. */
    void fail(Throwable cause) {
        protocol.reporter.failed(context.address(), cause);
        end(State.FAILED);
    }

    private boolean end(State outcome) {
        synchronized (lock) {
            if (state != State.RUNNING) {
                return false;
            }
            if (outcome == State.FAILED) {
                owner.stopRequests();
            }
            state = outcome;
            cancelActions.clear();
            drainActions.clear();
        }
        owner.wake();
        return true;
    }

    /** Returns whether the connection closed before the call ended. */
    boolean isCancelled() {
        return state == State.CANCELLED;
    }

    /** Runs the action when the call is cancelled, or immediately if it already is. */
    void onCancel(Runnable action) {
        synchronized (lock) {
            if (!isCancelled()) {
                cancelActions.add(action);
                return;
            }
        }
        action.run();
    }

    /** Runs the action once the connection begins to close, so that a request that only waits can respond early. */
    void onDrain(Runnable action) {
        synchronized (lock) {
            if (!draining) {
                drainActions.add(action);
                return;
            }
        }
        action.run();
    }

    // Only the connection calls the following methods.

    State state() {
        return state;
    }

    boolean mayOverlapWith(KafkaApi<?, ?> next) {
        return next.key == api.key && (nextMayStart || state == State.ENDED);
    }

    void drain() {
        synchronized (lock) {
            draining = true;
        }
        runOnce(drainActions);
    }

    /** Hands over the response of an ended call, if it has one. {@link #releaseResponse} must follow. */
    @Nullable
    OutgoingBytes takeResponse() {
        if (collector == null) {
            protocol.reporter.ended(api, startNanos);
        } else if (collectedResponse != null) {
            collector.accept(collectedResponse);
        }
        releaseRequest();
        return responseFrame;
    }

    /** Releases everything of a call whose response will not be written. */
    void discard() {
        synchronized (lock) {
            if (state == State.RUNNING) {
                state = State.CANCELLED;
            }
        }
        if (responseFrame != null) {
            responseFrame.release();
        }
        releaseRequest();
        releaseResponse();
        if (isCancelled()) {
            runOnce(cancelActions);
        }
    }

    void releaseResponse() {
        responseBudget().release(responseBytes);
    }

    private void releaseRequest() {
        if (requestHolders.decrementAndGet() == 0) {
            releaseRequest.run();
            if (sessionBytes > 0) {
                memory.sessions().release(sessionBytes);
            }
        }
    }

    private void runOnce(List<Runnable> actions) {
        List<Runnable> due;
        synchronized (lock) {
            due = List.copyOf(actions);
            actions.clear();
        }
        due.forEach(this::runOrFail);
    }
}
