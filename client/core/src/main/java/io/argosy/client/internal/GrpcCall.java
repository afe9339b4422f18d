package io.argosy.client.internal;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread-safe wrapper of one unary or streaming gRPC call to one server, and the only class that uses gRPC's
 * {@code ClientCall}. A {@code ClientCall} is not thread-safe, throws after cancellation, and may report its end before
 * the method that caused it returns. This wrapper may be called from any thread at any time, and guarantees:
 * <ul>
 *   <li>{@code onClosed} is called exactly once, whichever side ends the call, and no callback follows it.
 *   <li>No callback runs inside a method of any call, so the caller may hold a lock and be in the middle of an update.
 *   <li>No method throws. After the end, methods have no effect; the listener reclaims outstanding work in
 *       {@code onClosed}.
 * </ul>
 */
final class GrpcCall<Q, R> {

    private static final Logger log = LoggerFactory.getLogger(GrpcCall.class);

    /**
     * Whether the current thread is executing a call from a {@code GrpcCall} into the gRPC library. If so, listener
     * callbacks are deferred, so that they never run in the middle of the code that made that call.
     */
    private static final ThreadLocal<Boolean> INSIDE_GRPC_LIBRARY = ThreadLocal.withInitial(() -> false);

    /**
     * Receives a call's events one at a time, on a network thread or the timer thread. It must not block. If it throws,
     * the call ends.
     */
    interface Listener<R> {

        void onResponse(R response);

        /**
         * Called exactly once, when the call has ended.
         *
         * @param status the status from gRPC or from {@link GrpcCall#cancel}; OK if the server completed the call normally
         */
        void onClosed(Status status);
    }

    record Spec<Q, R>(
            HostPort server, MethodDescriptor<Q, R> method, CallOptions options, RequestHeaderSigner signer) {}

    /**
     * The state of the underlying gRPC call. It begins as NEW, becomes OPEN in {@link #start}, and HALF_CLOSED in
     * {@link #halfClose}. From any state, {@link #cancel} cancels the call and makes it CANCELED.
     */
    private enum State {
        /** The gRPC call has not been started yet. */
        NEW,
        /** The gRPC call has started, and requests can be sent. */
        OPEN,
        /** The gRPC call is half-closed: no more requests can be sent, but responses can still arrive. */
        HALF_CLOSED,
        /** The gRPC call was canceled, and all further operations on it are ignored. */
        CANCELED
    }

    private final ClusterLink link;
    private final Spec<Q, R> spec;
    private final Listener<R> listener;

    /** The call has this token or a newer one. */
    private final String token;

    /** Serializes the operations on the gRPC call, and thereby guards {@code state} and {@code call}. */
    private final SynchronizationContext callSyncContext =
            new SynchronizationContext((thread, failure) -> onGrpcException(failure));

    private State state = State.NEW;
    private @Nullable ClientCall<Q, R> call;

    /** Serializes the listener's callbacks, and thereby guards {@link #finished}. */
    private final SynchronizationContext listenerSyncContext =
            new SynchronizationContext((thread, failure) -> onListenerException(failure));

    private boolean finished;
    private volatile @Nullable Thread callbackThread;

    GrpcCall(ClusterLink link, Spec<Q, R> spec, Listener<R> listener) {
        this.link = link;
        this.spec = spec;
        this.listener = listener;
        this.token = spec.signer.currentToken();
    }

    /** Returns whether a stream must be replaced, because brokers accept it only until its token expires. */
    boolean hasOutdatedToken() {
        return !token.equals(spec.signer.currentToken());
    }

    /**
     * Starts the call.
     *
     * @param responsesMax the number of responses that may arrive before {@link #requestNextResponse} is called
     */
    void start(int responsesMax) {
        callSyncContext.execute(() -> {
            if (state == State.NEW) {
                runWithCallbacksDeferred(() -> {
                    ClientCall<Q, R> started =
                            link.connections().channel(spec.server).newCall(spec.method, spec.options);
                    call = started;
                    state = State.OPEN;
                    started.start(new Events(), spec.signer.headers());
                    started.request(responsesMax);
                });
            }
        });
    }

    /** Starts the call, sends a single request, and accepts any number of responses. */
    void startWithSingleRequest(Q request) {
        start(Integer.MAX_VALUE);
        send(request);
        halfClose();
    }

    void send(Q message) {
        runIfStateAllows(now -> now == State.OPEN, open -> open.sendMessage(message));
    }

    /** Half-closes the call: no more requests will be sent. */
    void halfClose() {
        runIfStateAllows(now -> now == State.OPEN, open -> {
            state = State.HALF_CLOSED;
            open.halfClose();
        });
    }

    /** Tells gRPC's flow control that the listener is ready for one more response. */
    void requestNextResponse() {
        runIfStateAllows(now -> now != State.CANCELED, open -> open.request(1));
    }

    /**
     * Cancels the gRPC call. After this method has returned, the listener's {@code onClosed} method is called with the
     * given status instead of the status that gRPC reports.
     */
    void cancel(Status status) {
        runIfStateAllows(now -> now != State.CANCELED, open -> {
            state = State.CANCELED;
            open.cancel(status.getDescription(), status.getCause());
        });
        // Set the state to canceled in a separate task, because the task above is skipped if the gRPC call was never
        // started.
        callSyncContext.execute(() -> state = State.CANCELED);
        listenerSyncContext.executeLater(() -> notifyClosed(status));
        link.schedule(0, listenerSyncContext::drain);
    }

    /** Runs an operation on the gRPC call, unless the current state does not allow it. */
    private void runIfStateAllows(Predicate<State> allowed, Consumer<ClientCall<Q, R>> action) {
        callSyncContext.execute(() -> {
            ClientCall<Q, R> open = call;
            if (open != null && allowed.test(state)) {
                runWithCallbacksDeferred(() -> action.accept(open));
            }
        });
    }

    private static void runWithCallbacksDeferred(Runnable step) {
        boolean outer = INSIDE_GRPC_LIBRARY.get();
        INSIDE_GRPC_LIBRARY.set(true);
        try {
            step.run();
        } finally {
            INSIDE_GRPC_LIBRARY.set(outer);
        }
    }

    private void dispatch(Runnable event) {
        listenerSyncContext.executeLater(event);
        if (INSIDE_GRPC_LIBRARY.get() && !Thread.currentThread().equals(callbackThread)) {
            link.schedule(0, listenerSyncContext::drain);
        } else {
            // If this thread is already inside a callback, the event runs after that callback returns.
            listenerSyncContext.drain();
        }
    }

    private void notifyClosed(Status status) {
        if (!finished) {
            finished = true;
            listener.onClosed(status);
        }
    }

    private void onGrpcException(Throwable failure) {
        state = state == State.OPEN ? State.HALF_CLOSED : state;
        cancel(toLocalFailureStatus(failure));
    }

    private void onListenerException(Throwable failure) {
        log.error(
                "a response could not be processed server={} call={}",
                spec.server,
                spec.method.getFullMethodName(),
                failure);
        cancel(toLocalFailureStatus(failure));
    }

    private static Status toLocalFailureStatus(Throwable failure) {
        return Status.INTERNAL
                .withDescription(String.valueOf(failure.getMessage()))
                .withCause(new LocalFailure(failure));
    }

    /** Marks an exception that was thrown in this process, as opposed to a failure of the network or the server. */
    static final class LocalFailure extends Exception {
        private static final long serialVersionUID = 1L;

        LocalFailure(Throwable cause) {
            super(cause);
        }
    }

    private final class Events extends ClientCall.Listener<R> {

        @Override
        public void onMessage(R message) {
            dispatch(() -> {
                callbackThread = Thread.currentThread();
                try {
                    if (!finished) {
                        listener.onResponse(message);
                    }
                } finally {
                    callbackThread = null;
                }
            });
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            dispatch(() -> notifyClosed(status));
        }
    }
}
