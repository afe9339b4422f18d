package io.argosy.raft.storage;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log's background thread. Within {@link #INTERVAL_MILLIS} of an fsync, it saves the {@link DurableLogEndMark}, which records
 * how far the log is durable. It also preallocates zeroed space, and deletes trimmed segment files that are not needed
 * for reuse. It sleeps while idle. If it fails, the log accepts no more writes.
 */
final class LogMaintenanceThread implements Runnable {

    private static final Logger log = LoggerFactory.getLogger(LogMaintenanceThread.class);

    /**
     * The delay between an fsync of the log waking this idle thread and the thread saving its checkpoint of how far the
     * log is durable ({@link DurableLogEndMark}).
     */
    private static final int WAKE_DELAY_MILLIS = 5;

    /**
     * The interval between rounds of background work while the log is being written. Each round saves a checkpoint and
     * preallocates file space, and both need an fsync. With a shorter interval, these fsyncs slow down the log writer.
     *
     * <p>Measured: a 5 ms interval raised the median fsync latency by a third. A 20 ms interval raised the p99 send
     * latency by a third, with three replicas on one disk.
     */
    private static final int INTERVAL_MILLIS = 100;

    private final SegmentedLog segments;
    private final Thread thread;
    private volatile boolean idle;
    private volatile boolean closed;

    private LogMaintenanceThread(SegmentedLog segments, String name) {
        this.segments = segments;
        this.thread = new Thread(this, name);
        thread.setDaemon(true);
    }

    static LogMaintenanceThread start(SegmentedLog segments, Path directory) {
        LogMaintenanceThread keeper = new LogMaintenanceThread(segments, "raft-log-keeper-" + directory.getFileName());
        segments.onSynced(keeper::onSynced);
        keeper.thread.start();
        return keeper;
    }

    /**
     * Called on the log writer thread after an fsync. Wakes the maintenance thread if it is idle. If that thread is
     * only pausing between rounds of work, it is left to wake on its own.
     */
    private void onSynced() {
        if (idle) {
            LockSupport.unpark(thread);
        }
    }

    @Override
    public void run() {
        try {
            while (!closed) {
                boolean more = preallocate();
                if (!segments.logEndCheckpointSaved()) {
                    segments.saveLogEndCheckpoint();
                    more = true;
                }
                awaitNextStep(more);
            }
        } catch (IOException e) {
            segments.recordFatalIoError(e);
            log.error("log maintenance stopped, the log accepts no more writes", e);
        }
    }

    private boolean preallocate() throws IOException {
        try {
            return segments.preallocateAndShrinkSpares();
        } catch (DiskFullException e) {
            log.warn("no free space to preallocate the log");
            return false;
        }
    }

    private void awaitNextStep(boolean more) {
        if (more) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(INTERVAL_MILLIS));
            return;
        }
        idle = true;
        if (segments.logEndCheckpointSaved() && !closed) {
            LockSupport.park(this);
        }
        idle = false;
        if (!closed) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(WAKE_DELAY_MILLIS));
        }
    }

    void close() {
        closed = true;
        LockSupport.unpark(thread);
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
