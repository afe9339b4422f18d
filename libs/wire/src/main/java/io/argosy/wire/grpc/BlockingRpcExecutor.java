package io.argosy.wire.grpc;

import io.argosy.wire.protocol.ServerStoppingException;
import io.grpc.Context;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the unary calls of a gRPC service on a dedicated, bounded thread pool. All connections of a process share the
 * network threads, so disk I/O on those threads would delay Raft heartbeats, votes and replication.
 */
public final class BlockingRpcExecutor implements ServerInterceptor, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(BlockingRpcExecutor.class);

    private static final long IDLE_SECONDS = 10;

    private static final Context.Key<String> CALLER = Context.key("argosy-caller-of-threads");

    /**
     * The state of one caller: how many of its tasks are in the thread pool, and which ones wait because the caller has
     * reached its thread limit. Guarded by {@code queuesByCaller}.
     */
    private static final class CallerQueue {
        private final Deque<Runnable> queuedTasks = new ArrayDeque<>();
        private int runningTasks;
    }

    private final ThreadPoolExecutor threads;
    private final int queuedTasksMax;
    private final int threadsPerCaller;
    private final Map<String, CallerQueue> queuesByCaller = new HashMap<>();
    private final String rejectionMessage;

    /**
     * Creates a pool of {@code count} threads.
     *
     * @param name the prefix of the thread names
     * @param queuedTasksMax the maximum number of queued calls; further calls are rejected
     */
    public BlockingRpcExecutor(String name, int count, int queuedTasksMax) {
        this.queuedTasksMax = queuedTasksMax;
        this.threadsPerCaller = Math.max(1, count / 2);
        threads = DaemonThreads.pool(name, count, IDLE_SECONDS, new ArrayBlockingQueue<>(queuedTasksMax));
        rejectionMessage = count + " calls are in flight and " + queuedTasksMax
                + (queuedTasksMax == 1 ? " waits" : " wait") + ": nothing was done, try again in a moment";
    }

    /**
     * Returns a gRPC context that attributes its calls to the given caller. One caller may use at most half of the
     * pool's threads, so that its slow calls cannot starve other callers. Its further calls wait.
     */
    public static Context callerContext(String caller, Context context) {
        return context.withValue(CALLER, caller);
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (!call.getMethodDescriptor().getType().clientSendsOneMessage()) {
            throw new IllegalStateException(
                    "not for streams: " + call.getMethodDescriptor().getFullMethodName());
        }
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            /*
             * Runs the call's handler on the thread pool instead of the network thread. gRPC invokes a unary handler
             * from this callback, once the request is complete.
             */
            @Override
            public void onHalfClose() {
                try {
                    execute(CALLER.get(), Context.current().wrap(() -> serve(call, super::onHalfClose)));
                } catch (RejectedExecutionException e) {
                    call.close(Status.RESOURCE_EXHAUSTED.withDescription(rejectionMessage), new Metadata());
                }
            }
        };
    }

    /**
     * Runs a task on behalf of a caller. One caller can use at most half of the pool's threads, and its further tasks
     * wait; see {@link #callerContext}.
     *
     * @throws RejectedExecutionException if too many tasks wait
     */
    public void executeFor(String caller, Runnable task) {
        execute(caller, task);
    }

    private void execute(@Nullable String caller, Runnable task) {
        if (caller == null) {
            threads.execute(task);
            return;
        }
        synchronized (queuesByCaller) {
            CallerQueue own = queuesByCaller.getOrDefault(caller, new CallerQueue());
            if (own.runningTasks == threadsPerCaller) {
                if (own.queuedTasks.size() == queuedTasksMax) {
                    throw new RejectedExecutionException();
                }
                own.queuedTasks.add(task);
                return;
            }
            threads.execute(() -> run(caller, task));
            own.runningTasks++;
            queuesByCaller.put(caller, own);
        }
    }

    private void run(String caller, Runnable task) {
        try {
            task.run();
        } finally {
            finishAndPollNext(caller).ifPresent(next -> {
                try {
                    // The caller's next task queues behind the tasks of other callers.
                    threads.execute(() -> run(caller, next));
                } catch (RejectedExecutionException e) {
                    if (!threads.isShutdown()) {
                        run(caller, next); // The pool's queue is full, so run the task on this thread.
                    }
                }
            });
        }
    }

    /** Records that a task of the caller has ended, and returns the caller's next queued task. */
    private Optional<Runnable> finishAndPollNext(String caller) {
        synchronized (queuesByCaller) {
            CallerQueue own = queuesByCaller.get(caller);
            if (own == null) {
                return Optional.empty();
            }
            Runnable next = own.queuedTasks.poll();
            if (next == null && --own.runningTasks == 0) {
                queuesByCaller.remove(caller);
            }
            return Optional.ofNullable(next);
        }
    }

    private static void serve(ServerCall<?, ?> call, Runnable handler) {
        if (call.isCancelled()) {
            return; // The call was canceled while it was queued.
        }
        try {
            handler.run();
        } catch (ServerStoppingException e) {
            fail(call, Status.UNAVAILABLE.withDescription("the server is stopping"));
        } catch (RuntimeException e) {
            log.error("call failed method={}", call.getMethodDescriptor().getFullMethodName(), e);
            fail(call, Status.INTERNAL.withDescription("see the server's log"));
        }
    }

    private static void fail(ServerCall<?, ?> call, Status status) {
        try {
            call.close(status, new Metadata());
        } catch (IllegalStateException e) {
            log.debug("the handler failed after it had responded", e);
        }
    }

    /** Stops the threads and drops the queued calls. */
    @Override
    public void close() {
        threads.shutdownNow();
    }
}
