package io.argosy.server.remoting;

import com.google.protobuf.ByteString;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** An in-process gRPC call on behalf of a remoting client. To its handler it looks like a call from the network. */
public final class InProcessServerCall extends ServerCall<ByteString, ByteString> {

    /** The timeout value which means that the call has no deadline. */
    public static final long NO_DEADLINE = 0;

    private static final Executor DIRECT_EXECUTOR = Runnable::run;

    /** Receives the responses of a call, on any thread. */
    public interface ResponseListener {

        void onResponse(ByteString message);

        /** Called once, when the call has ended. */
        void onEnd(Status status);
    }

    private final ServerMethodDefinition<ByteString, ByteString> method;
    private final Attributes attributes;
    private final ScheduledExecutorService timer;
    private final ResponseListener responses;
    private ServerCall.@Nullable Listener<ByteString> handler;
    private Context.@Nullable CancellableContext deadlineContext;
    // Guarded by this.
    private boolean closed;

    InProcessServerCall(
            ServerMethodDefinition<ByteString, ByteString> method,
            Attributes attributes,
            ScheduledExecutorService timer,
            ResponseListener responses) {
        this.method = method;
        this.attributes = attributes;
        this.timer = timer;
        this.responses = responses;
    }

    /**
     * Starts the call by invoking the gRPC method's handler with the given headers.
     *
     * @param nanos the timeout after which the call is cancelled, or {@link #NO_DEADLINE}
     */
    public void start(Metadata headers, long nanos) {
        Context.CancellableContext context = nanos == NO_DEADLINE
                ? Context.ROOT.withCancellation()
                : Context.ROOT.withDeadlineAfter(nanos, TimeUnit.NANOSECONDS, timer);
        deadlineContext = context;
        context.run(() -> handler = method.getServerCallHandler().startCall(this, headers));
        context.addListener(_ -> cancel(Status.DEADLINE_EXCEEDED), DIRECT_EXECUTOR);
    }

    /** Passes a request message to the handler. */
    public void send(ByteString message) {
        listener().onMessage(message);
    }

    /** Tells the handler that no more request messages follow. */
    void halfClose() {
        listener().onHalfClose();
    }

    private ServerCall.Listener<ByteString> listener() {
        return Objects.requireNonNull(handler, "the call has not begun");
    }

    /** Cancels the call. Does nothing if the call has already ended. */
    public void cancel(Status status) {
        if (markClosed()) {
            listener().onCancel();
            responses.onEnd(status);
            cancelContext();
        }
    }

    /** Tells the handler that the client has read all responses. */
    void onResponsesRead() {
        listener().onComplete();
    }

    private synchronized boolean markClosed() {
        boolean first = !closed;
        closed = true;
        return first;
    }

    private void cancelContext() {
        if (deadlineContext != null) {
            deadlineContext.cancel(null);
        }
    }

    @Override
    public void request(int messages) {
        // An in-process call needs no flow control, because it has only one request message or a few small ones.
    }

    @Override
    public void sendHeaders(Metadata headers) {
        // Remoting responses have no gRPC headers.
    }

    @Override
    public void sendMessage(ByteString message) {
        responses.onResponse(message);
    }

    @Override
    public void close(Status status, Metadata trailers) {
        if (markClosed()) {
            responses.onEnd(status);
            cancelContext();
        }
    }

    @Override
    public synchronized boolean isCancelled() {
        return closed;
    }

    @Override
    public MethodDescriptor<ByteString, ByteString> getMethodDescriptor() {
        return method.getMethodDescriptor();
    }

    @Override
    public Attributes getAttributes() {
        return attributes;
    }
}
