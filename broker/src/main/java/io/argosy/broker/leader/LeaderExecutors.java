package io.argosy.broker.leader;

import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.timer.ScheduledTaskThread;
import java.util.concurrent.Executor;

/** Provides the leader layer's executors: real threads in a server, and events on virtual time in a simulation. */
public interface LeaderExecutors {

    /** Creates a single-threaded event loop that owns its state. The caller must start the loop. */
    EventLoop loop(String name);

    /** Creates a single-threaded scheduler for delayed tasks. */
    ScheduledTaskThread timer(String name);

    /** Returns the small thread pool for tasks that may block on the state store or encode messages. */
    Executor workers();
}
