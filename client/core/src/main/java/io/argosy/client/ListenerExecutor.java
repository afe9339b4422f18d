package io.argosy.client;

import io.argosy.client.internal.ClusterLink;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts listener calls on a thread pool, in order. Waking a thread costs more than a fast call, so a thread takes call
 * after call, and at most one more thread is being woken at a time. A blocked call delays no other call. Thread-safe.
 */
final class ListenerExecutor implements Executor {

    private static final Logger log = LoggerFactory.getLogger(ListenerExecutor.class);
    private static final long RETRY_MILLIS = 1_000;

    private final ClusterLink link;
    private final Executor threads;
    private final int callsPerTask;
    private final Queue<Runnable> calls = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean taskWaiting = new AtomicBoolean();

    ListenerExecutor(ClusterLink link, Executor threads, int callsPerTask) {
        this.link = link;
        this.threads = threads;
        this.callsPerTask = callsPerTask;
    }

    /** After the pool's shutdown, the call runs on any thread. It must then only discard its messages. */
    @Override
    public void execute(Runnable call) {
        calls.add(call);
        startTask();
    }

    private void startTask() {
        if (taskWaiting.get() || calls.isEmpty() || !taskWaiting.compareAndSet(false, true)) {
            return;
        }
        try {
            threads.execute(this::runCalls);
        } catch (RejectedExecutionException shutDown) {
            taskWaiting.set(false);
            for (Runnable call = calls.poll(); call != null; call = calls.poll()) {
                call.run();
            }
        } catch (OutOfMemoryError e) {
            log.warn("the operating system cannot start another listener thread, trying again", e);
            link.trySchedule(RETRY_MILLIS, () -> {
                taskWaiting.set(false);
                startTask();
            });
        }
    }

    private void runCalls() {
        taskWaiting.set(false);
        for (int i = 0; i < callsPerTask; i++) {
            Runnable call = calls.poll();
            if (call == null) {
                return;
            }
            startTask();
            if (i > 0) {
                Thread.interrupted(); // An interrupt of the previous call must not affect this one.
            }
            call.run();
        }
    }
}
