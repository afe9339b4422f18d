package io.argosy.cli.output;

import io.argosy.admin.format.TextFormatting;
import io.argosy.wire.grpc.DaemonThreads;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts completed items, and updates a progress line on the terminal once per second. Prints nothing without a
 * terminal, or for operations shorter than a second.
 */
public final class ProgressLine implements AutoCloseable {

    private final String label;
    private final LongAdder completedCount = new LongAdder();
    private final long startNanos = System.nanoTime();
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Optional<Thread> reporter;
    private volatile long endNanos;

    /** @param terminal the writer for the progress line, or empty to count without printing */
    public ProgressLine(String label, Optional<PrintWriter> terminal) {
        this.label = label;
        this.reporter = terminal.map(where -> DaemonThreads.named("progress").newThread(() -> printProgress(where)));
        reporter.ifPresent(Thread::start);
    }

    public void add(long count) {
        completedCount.add(count);
    }

    public long count() {
        return completedCount.sum();
    }

    public Duration elapsed() {
        return Duration.ofNanos(elapsedNanos());
    }

    public double ratePerSecond() {
        return count() * 1e9 / Math.max(1, elapsedNanos());
    }

    private long elapsedNanos() {
        return (closed.getCount() == 0 ? endNanos : System.nanoTime()) - startNanos;
    }

    private void printProgress(PrintWriter terminal) {
        int width = 0;
        try {
            while (!closed.await(1, TimeUnit.SECONDS)) {
                String line = TextFormatting.format("%,d %s, %,.0f/s", count(), label, ratePerSecond());
                width = Math.max(width, line.length());
                terminal.print("\r" + line + " ".repeat(width - line.length()));
                terminal.flush();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (width > 0) {
            terminal.print("\r" + " ".repeat(width) + "\r");
            terminal.flush();
        }
    }

    /** Stops the clock and erases the progress line, so that the results start on an empty line. */
    @Override
    public void close() {
        endNanos = System.nanoTime();
        closed.countDown();
        reporter.ifPresent(thread -> {
            try {
                thread.join(1000);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }
}
