package io.argosy.server.session;

import java.time.Duration;

/** Runs an action after some time, on any thread. The action does not block. */
@FunctionalInterface
public interface Later {
    void run(Duration delay, Runnable action);
}
