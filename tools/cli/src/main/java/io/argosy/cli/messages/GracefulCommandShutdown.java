package io.argosy.cli.messages;

import io.argosy.cli.basics.RemovableShutdownHook;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Delays the JVM's exit after Ctrl-C or SIGTERM until the command has finished its in-flight work. The process keeps
 * the signal's exit code. The command's worker thread creates, uses and closes this object.
 */
final class GracefulCommandShutdown implements AutoCloseable {

    /** How long the JVM's exit waits for the command, so that an unresponsive cluster cannot block Ctrl-C. */
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(5);

    private final Thread worker = Thread.currentThread();
    private final CountDownLatch finished = new CountDownLatch(1);
    private final RemovableShutdownHook hook = new RemovableShutdownHook(this::stop);
    private boolean inBlockingCall;
    private volatile boolean shutdownRequested;

    /** Returns whether shutdown was requested, so that the command should start no new work. */
    boolean isRequested() {
        return shutdownRequested;
    }

    /** Runs a blocking call, such as a long poll, that a shutdown request may interrupt. */
    <T> T runInterruptibly(Supplier<T> call) {
        synchronized (this) {
            inBlockingCall = true;
            if (shutdownRequested) {
                worker.interrupt();
            }
        }
        try {
            return call.get();
        } finally {
            synchronized (this) {
                inBlockingCall = false;
                // Clear the interrupt flag, because the cleanup that follows also makes blocking calls.
                var _ = Thread.interrupted();
            }
        }
    }

    /** Requests the shutdown and waits for the worker thread. Called by the JVM shutdown hook. */
    void stop() {
        synchronized (this) {
            shutdownRequested = true;
            if (inBlockingCall) {
                worker.interrupt();
            }
        }
        try {
            var _ = finished.await(GRACE_PERIOD.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        finished.countDown();
        hook.remove();
    }
}
