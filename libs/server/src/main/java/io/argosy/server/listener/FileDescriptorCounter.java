package io.argosy.server.listener;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the number of open file descriptors of a process, and their limit. */
interface FileDescriptorCounter {

    Logger log = LoggerFactory.getLogger(FileDescriptorCounter.class);

    /** Returns the number of open file descriptors. The cost grows with that number. */
    long openCount();

    long max();

    /**
     * Wraps the suppliers of the open file descriptor count and of its limit. If counting fails, the previous count is
     * returned. That happens when descriptors run out, because counting needs one itself.
     */
    static FileDescriptorCounter of(LongSupplier open, LongSupplier max) {
        AtomicLong last = new AtomicLong();
        return new FileDescriptorCounter() {
            @Override
            public long openCount() {
                try {
                    last.set(open.getAsLong());
                } catch (InternalError e) {
                    log.debug("file descriptors cannot be counted, keeping the last count count={}", last, e);
                }
                return last.get();
            }

            @Override
            public long max() {
                return max.getAsLong();
            }
        };
    }

    /** On non-Unix systems, the counter reports 0 open descriptors and an unlimited maximum. */
    static FileDescriptorCounter ofProcess() {
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
            return of(system::getOpenFileDescriptorCount, system::getMaxFileDescriptorCount);
        }
        return of(() -> 0, () -> Integer.MAX_VALUE);
    }
}
