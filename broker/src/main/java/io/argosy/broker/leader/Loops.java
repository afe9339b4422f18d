package io.argosy.broker.leader;

import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.timer.Timer;
import java.util.concurrent.Executor;

/** What the leading floor runs on: threads in a process, events on virtual time in a simulation. */
public interface Loops {

    /** One thread that owns state; it runs once it is started. */
    EventLoop loop(String name);

    /** One thread that does things at their time. */
    Timer timer(String name);

    /** A few threads that may wait for the store and encode messages. */
    Executor workers();
}
