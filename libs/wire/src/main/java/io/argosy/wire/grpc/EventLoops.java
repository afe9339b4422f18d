package io.argosy.wire.grpc;

import io.grpc.netty.shaded.io.netty.util.internal.ThreadExecutorMap;
import java.util.Optional;
import java.util.concurrent.Executor;

/** Gives access to gRPC's network threads, so that work can be deferred without waking another thread. */
public final class EventLoops {

    private EventLoops() {}

    /**
     * Returns the event loop of the calling thread, or empty on any other thread. The loop runs a task after it has
     * handled the input of its current turn.
     */
    public static Optional<Executor> current() {
        return Optional.ofNullable(ThreadExecutorMap.currentExecutor());
    }
}
