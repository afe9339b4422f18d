package io.argosy.wire.grpc;

import io.grpc.netty.shaded.io.netty.util.internal.ThreadExecutorMap;
import java.util.Optional;
import java.util.concurrent.Executor;

/** Gives access to gRPC's network threads, so that work can be deferred without waking another thread. */
public final class EventLoops {

    private EventLoops() {}

    /**
     * Returns the Netty event loop of the calling thread, or empty if the caller is not a network thread. A task
     * submitted to that loop runs after the loop has handled the socket input of its current iteration.
     */
    public static Optional<Executor> current() {
        return Optional.ofNullable(ThreadExecutorMap.currentExecutor());
    }
}
