package io.argosy.server.remoting;

import com.google.protobuf.ByteString;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A gRPC call within the process, made of a frame. Its handler takes it for one that came over the network. */
public final class FrameCall extends ServerCall<ByteString, ByteString> {

    /** For calls that last. */
    public static final long ENDLESS = 0;

    private static final Executor HERE = Runnable::run;

    /** Hears the answers, on any thread. */
    public interface Answers {

        void next(ByteString message);

        /** The last word. */
        void end(Status status);
    }

    private final ServerMethodDefinition<ByteString, ByteString> method;
    private final Attributes attributes;
    private final ScheduledExecutorService timer;
    private final Answers answers;
    private ServerCall.@Nullable Listener<ByteString> handler;
    private Context.@Nullable CancellableContext time;
    // Guarded by this.
    private boolean closed;

    FrameCall(
            ServerMethodDefinition<ByteString, ByteString> method,
            Attributes attributes,
            ScheduledExecutorService timer,
            Answers answers) {
        this.method = method;
        this.attributes = attributes;
        this.timer = timer;
        this.answers = answers;
    }

    /** @param nanos until it is cancelled; {@link #ENDLESS} for never */
    public void start(Metadata headers, long nanos) {
        Context.CancellableContext context = nanos == ENDLESS
                ? Context.ROOT.withCancellation()
                : Context.ROOT.withDeadlineAfter(nanos, TimeUnit.NANOSECONDS, timer);
        time = context;
        context.run(() -> handler = method.getServerCallHandler().startCall(this, headers));
        context.addListener(unused -> cancel(Status.DEADLINE_EXCEEDED), HERE);
    }

    /** A request message. */
    public void send(ByteString message) {
        listener().onMessage(message);
    }

    /** There are no more of them. */
    void halfClose() {
        listener().onHalfClose();
    }

    private ServerCall.Listener<ByteString> listener() {
        if (handler == null) {
            throw new IllegalStateException("the call has not begun");
        }
        return handler;
    }

    /** The client does not want it any more, or its time is over; nothing happens after the end. */
    public void cancel(Status why) {
        if (ended()) {
            listener().onCancel();
            answers.end(why);
            timeOver();
        }
    }

    /** The client has read all answers. */
    void read() {
        listener().onComplete();
    }

    private synchronized boolean ended() {
        boolean first = !closed;
        closed = true;
        return first;
    }

    private void timeOver() {
        if (time != null) {
            time.cancel(null);
        }
    }

    @Override
    public void request(int messages) {
        // They come as they are there: there is one, or few small ones.
    }

    @Override
    public void sendHeaders(Metadata headers) {
        // Frames have none.
    }

    @Override
    public void sendMessage(ByteString message) {
        answers.next(message);
    }

    @Override
    public void close(Status status, Metadata trailers) {
        if (ended()) {
            answers.end(status);
            timeOver();
        }
    }

    @Override
    public synchronized boolean isCancelled() {
        return closed;
    }

    @Override
    public boolean isReady() {
        return true; // Responses are collected until the call ends.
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
