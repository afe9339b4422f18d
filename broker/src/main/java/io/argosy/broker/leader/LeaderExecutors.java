package io.argosy.broker.leader;

import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.timer.ScheduledTaskThread;
import java.util.concurrent.Executor;

/**
 * Provides the executors for the broker's leader-side work. A server uses real threads, and the deterministic simulator
 * runs the same tasks on virtual time.
 */
public interface LeaderExecutors {

    /** Creates a single-threaded event loop, which the caller must start. */
    EventLoop newEventLoop(String name);

    /** Creates a single-threaded scheduler for delayed tasks. */
    ScheduledTaskThread newTimer(String name);

    /** Returns the small thread pool for tasks that may block on the state store or encode messages. */
    Executor workers();

    /** Creates a thread pool for reading stored batches. It discards tasks once the broker is stopping. */
    default Executor newReaderPool(String name) {
        return workers();
    }
}
