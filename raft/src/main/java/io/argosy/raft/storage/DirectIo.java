package io.argosy.raft.storage;

import java.nio.file.OpenOption;
import java.util.Optional;

/** The option that opens a file for direct I/O ({@code O_DIRECT}). */
final class DirectIo {

    /** The open option for direct I/O, or empty on a Java runtime without the module {@code jdk.unsupported}. */
    static final Optional<OpenOption> OPTION = option();

    private DirectIo() {}

    private static Optional<OpenOption> option() {
        // A reference in the source would cause a compiler warning that cannot be suppressed.
        try {
            Class<?> options = Class.forName("com.sun.nio.file.ExtendedOpenOption");
            return Optional.of((OpenOption) options.getField("DIRECT").get(null));
        } catch (ReflectiveOperationException e) {
            return Optional.empty();
        }
    }
}
