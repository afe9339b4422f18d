package io.argosy.server.session;

import java.time.Duration;

/** Runs an action after a delay, on any thread. The action must not block. */
@FunctionalInterface
public interface DelayedActionScheduler {
    void run(Duration delay, Runnable action);
}
