package io.argosy.wire.testing;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Lets at most two JVMs per core run a test class at the same time, so that a test gets a similar share of a core on
 * every machine and with any number of JVMs. A permit is a lock on one byte of the file that {@code scripts/verify.sh}
 * names. The wait does not count toward a test's timeout.
 *
 * <p>A JVM keeps its permit until it exits. If JVMs took turns, each would keep a grown heap and its shared clusters
 * while it waits, and together they could exhaust the memory.
 */
public final class ClassConcurrencyLimit implements BeforeAllCallback {

    private static final int PERMITS = 2 * Integer.getInteger("argosy.cores", 1);

    private static @Nullable FileChannel lockedFile;

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        String file = System.getProperty("argosy.permits");
        if (file != null) {
            acquire(Path.of(file));
        }
    }

    private static synchronized void acquire(Path file) throws IOException {
        if (lockedFile == null) {
            FileChannel channel = FileChannel.open(file, CREATE, WRITE);
            lockedFile = channel;
            Awaitility.await()
                    .forever()
                    .dontCatchUncaughtExceptions()
                    .pollInSameThread()
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(250))
                    .until(() -> tryAcquireFileLockPermit(channel));
        }
    }

    private static boolean tryAcquireFileLockPermit(FileChannel channel) throws IOException {
        for (int permit = 0; permit < PERMITS; permit++) {
            if (channel.tryLock(permit, 1, false) != null) {
                return true;
            }
        }
        return false;
    }
}
