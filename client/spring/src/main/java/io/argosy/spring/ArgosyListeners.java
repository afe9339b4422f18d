package io.argosy.spring;

import io.argosy.client.PushConsumer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.SmartLifecycle;

/**
 * Manages the consumers of all {@link ArgosyListener} methods. They start after the application context is complete and
 * stop when shutdown begins, so the beans that they use always exist. The application may also {@link #stop()} and
 * {@link #start()} them itself. Thread-safe.
 */
public final class ArgosyListeners implements SmartLifecycle, SmartInitializingSingleton {

    private static final Logger log = LoggerFactory.getLogger(ArgosyListeners.class);

    /** The lifecycle phase. Listeners start after, and stop before, the web servers and executors that they may use. */
    static final int PHASE = Integer.MAX_VALUE - 100;

    private final ListenerMethodScanner scanner;

    // One consumer builder per listener method. Guarded by this object's monitor.
    private List<PushConsumer.Builder> consumerBuilders = List.of();
    private List<PushConsumer> consumers = List.of();
    private boolean running;

    /** Completes when the most recently started consumers are closed. */
    private CompletableFuture<Void> consumersClosed = CompletableFuture.completedFuture(null);

    /** Completes when all consumers that have been told to stop are closed, including those of earlier starts. */
    private CompletableFuture<Void> stopFuture = consumersClosed;

    ArgosyListeners(ListenerMethodScanner scanner) {
        this.scanner = scanner;
    }

    @Override
    public void afterSingletonsInstantiated() {
        List<PushConsumer.Builder> all = scanner.consumerBuilders();
        synchronized (this) {
            consumerBuilders = all;
        }
    }

    @Override
    public synchronized void start() {
        if (running) {
            return;
        }
        running = true;
        consumers = consumerBuilders.stream().map(PushConsumer.Builder::build).toList();
        consumersClosed = new CompletableFuture<>();
        if (!consumers.isEmpty()) {
            // Start a non-daemon thread to keep the JVM alive. The client's threads are daemons, so an application that
            // has only listeners would otherwise exit.
            Thread keeper = new Thread(consumersClosed::join, "argosy-listeners");
            keeper.setDaemon(false);
            keeper.start();
            log.info("started listeners={}", consumers.size());
        }
    }

    /**
     * Stops all listeners, and waits until the messages that they are processing are finished and acknowledged.
     * Listener calls that are still running after {@code spring.lifecycle.timeout-per-shutdown-phase} (30 s by default)
     * are interrupted, as {@link PushConsumer#close} describes. Must not be called from a listener.
     */
    @Override
    public void stop() {
        close().join();
    }

    @Override
    public void stop(Runnable callback) {
        var _ = close().thenRun(callback);
    }

    /** Closes all consumers in parallel, so that none receives new messages while another is finishing. */
    private synchronized CompletableFuture<Void> close() {
        CompletableFuture<Void> end = consumersClosed;
        if (running) {
            running = false;
            var _ = CompletableFuture.allOf(consumers.stream()
                            .map(consumer -> CompletableFuture.runAsync(
                                    consumer::close, task -> new Thread(task, "argosy-listeners-stop").start()))
                            .toArray(CompletableFuture[]::new))
                    .whenComplete((closed, failure) -> {
                        if (failure != null) {
                            log.warn("a listener did not stop cleanly", failure);
                        }
                        end.complete(null);
                    });
            consumers = List.of();
            stopFuture = CompletableFuture.allOf(stopFuture, end);
        }
        return stopFuture;
    }

    synchronized boolean isStopping() {
        return !stopFuture.isDone();
    }

    @Override
    public synchronized boolean isRunning() {
        return running;
    }

    @Override
    public boolean isAutoStartup() {
        return scanner.defaults().autoStartup();
    }

    @Override
    public int getPhase() {
        return PHASE;
    }
}
