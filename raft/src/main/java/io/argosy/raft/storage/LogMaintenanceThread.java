package io.argosy.raft.storage;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log's background thread. Within {@link #TURN_MILLIS} of an fsync, it saves the {@link DurableLogEndMark}, which records
 * how far the log is durable. It also preallocates zeroed space, and deletes trimmed segment files that are not needed
 * for reuse. It sleeps while idle. If it fails, the log accepts no more writes.
 */
final class LogMaintenanceThread implements Runnable {

    private static final Logger log = LoggerFactory.getLogger(LogMaintenanceThread.class);

    /**
     * How long this thread waits, after an fsync of the log wakes it from idleness, before it records how far the log
     * is durable ({@link DurableLogEndMark}).
     */
    private static final int LAG_MILLIS = 5;

    /**
     * The interval between rounds of background work while the log is being written. Each round records how far the log
     * is durable and preallocates at most one chunk of zeros (10 MiB/s), and fsyncs both. With a shorter interval,
     * those fsyncs slow down the log writer's. In measurements, 5 ms raised the p50 of a 4 KiB fsync by a third, and 20
     * ms raised the p99 of a send by a third with three replicas on one disk.
     */
    private static final int TURN_MILLIS = 100;

    private final SegmentedLog segments;
    private final Thread thread;
    private volatile boolean idle;
    private volatile boolean closed;

    private LogMaintenanceThread(SegmentedLog segments, String name) {
        this.segments = segments;
        this.thread = new Thread(this, name);
        thread.setDaemon(true);
    }

    static LogMaintenanceThread start(SegmentedLog segments, Path folder) {
        LogMaintenanceThread keeper = new LogMaintenanceThread(segments, "raft-log-keeper-" + folder.getFileName());
        segments.onSynced(keeper::synced);
        keeper.thread.start();
        return keeper;
    }

    /**
     * Called on the log writer thread after an fsync. Wakes the maintenance thread if it is idle. If that thread is
     * only pausing between rounds of work, it is left to wake on its own.
     */
    private void synced() {
        if (idle) {
            LockSupport.unpark(thread);
        }
    }

    @Override
    public void run() {
        try {
            while (!closed) {
                boolean more = prepareSpace();
                if (!segments.markSaved()) {
                    segments.saveMark();
                    more = true;
                }
                pause(more);
            }
        } catch (IOException e) {
            segments.fail(e);
            log.error("log keeper stopped, the log accepts no more writes", e);
        }
    }

    private boolean prepareSpace() throws IOException {
        try {
            return segments.prepareSpace();
        } catch (DiskFullException e) {
            log.warn("no free space to preallocate the log");
            return false;
        }
    }

    private void pause(boolean more) {
        if (more) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(TURN_MILLIS));
            return;
        }
        idle = true;
        if (segments.markSaved() && !closed) {
            LockSupport.park(this);
        }
        idle = false;
        if (!closed) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(LAG_MILLIS));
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
