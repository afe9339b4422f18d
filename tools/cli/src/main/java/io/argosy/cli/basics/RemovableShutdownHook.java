package io.argosy.cli.basics;

/** A removable JVM shutdown hook, which runs if Ctrl-C or SIGTERM interrupts an operation. */
public final class RemovableShutdownHook {

    private final Thread hook;

    public RemovableShutdownHook(Runnable atStop) {
        hook = new Thread(atStop, "stop");
        try {
            Runtime.getRuntime().addShutdownHook(hook);
        } catch (IllegalStateException e) {
            // The JVM is already shutting down. No hook is needed, because the operation that it would clean up has not
            // started.
        }
    }

    /** Unregisters the hook after the operation has finished normally. */
    public void remove() {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException e) {
            // The JVM is shutting down, so the hook is already running.
        }
    }
}
