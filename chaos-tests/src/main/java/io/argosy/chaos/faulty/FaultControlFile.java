package io.argosy.chaos.faulty;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Locale;

/**
 * Tells a broker process which disk or clock fault to simulate. The test writes the fault to a file next to the
 * broker's configuration. The broker creates a marker file when the fault first takes effect, so that the test can
 * detect a fault that was never triggered.
 */
public final class FaultControlFile {

    /** The type of disk or clock fault. */
    public enum FaultKind {
        NONE,
        /** Every fsync blocks until the fault ends. */
        HANG,
        /** Every fsync is delayed by a number of milliseconds that the test chooses. */
        SLOW,
        /** Every fsync fails with an I/O error. */
        ERROR,
        /** The disk has no free space. */
        FULL,
        /** Every write fails, as on a file system that was remounted read-only. */
        READ_ONLY,
        /** The broker's clock is shifted by a number of milliseconds that the test chooses, which may be negative. */
        CLOCK
    }

    /** @param delayOrShiftMillis the fsync delay for {@code SLOW}, or the clock shift for {@code CLOCK} */
    record ActiveFault(FaultKind kind, long delayOrShiftMillis) {}

    private static final ActiveFault NONE = new ActiveFault(FaultKind.NONE, 0);

    private final Path file;
    private final Path faultTriggeredFile;

    /** @param configuration the broker's configuration file, as passed to {@code --config} */
    FaultControlFile(Path configuration) {
        String name = configuration.getFileName().toString().replaceAll("\\.yaml$", "");
        this.file = configuration.resolveSibling(name + ".trouble");
        this.faultTriggeredFile = configuration.resolveSibling(name + ".felt");
    }

    /** Returns a replica's control file in the cluster's directory. */
    public static FaultControlFile of(Path cluster, int replica) {
        return new FaultControlFile(cluster.resolve("broker-" + replica + ".yaml"));
    }

    // ---- called by the test

    /** Activates a fault until {@link #deactivate} is called. */
    public void activate(FaultKind kind, long millis) {
        try {
            Files.deleteIfExists(faultTriggeredFile);
            // Replace the control file atomically, because the broker process can read it at any time.
            Path whole = file.resolveSibling(file.getFileName() + ".new");
            Files.writeString(whole, kind.name().toLowerCase(Locale.ROOT) + " " + millis);
            Files.move(whole, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public void activate(FaultKind kind) {
        activate(kind, 0);
    }

    /** Ends the injected fault, and returns whether the fault affected at least one operation of the broker. */
    public boolean deactivate() {
        try {
            Files.deleteIfExists(file);
            return Files.deleteIfExists(faultTriggeredFile);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    // ---- called by the broker

    ActiveFault readActiveFault() {
        if (!Files.exists(file)) {
            return NONE;
        }
        try {
            String[] words = Files.readString(file).split(" ", 2);
            return new ActiveFault(FaultKind.valueOf(words[0].toUpperCase(Locale.ROOT)), Long.parseLong(words[1]));
        } catch (NoSuchFileException over) {
            return NONE;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Creates a marker file, which tells the test that the injected fault has affected an operation of the broker. */
    void markTriggered() {
        try {
            if (!Files.exists(faultTriggeredFile)) {
                Files.write(faultTriggeredFile, new byte[0]);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
