package io.argosy.server.listener;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** File descriptors of a process: its files and its connections. */
interface Descriptors {

    Logger log = LoggerFactory.getLogger(Descriptors.class);

    /** Takes longer the more there are. */
    long open();

    long max();

    /** Counting needs a descriptor itself: if there is none, the last count still tells most. */
    static Descriptors counted(LongSupplier open, LongSupplier max) {
        AtomicLong last = new AtomicLong();
        return new Descriptors() {
            @Override
            public long open() {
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

    /** Of this one; without a limit where the system has none. */
    static Descriptors ofProcess() {
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
            return counted(system::getOpenFileDescriptorCount, system::getMaxFileDescriptorCount);
        }
        return new Descriptors() {
            @Override
            public long open() {
                return 0;
            }

            @Override
            public long max() {
                return Integer.MAX_VALUE;
            }
        };
    }
}
