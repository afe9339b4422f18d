package io.argosy.raft.storage;

import com.sun.nio.file.ExtendedOpenOption;
import java.nio.file.OpenOption;
import java.util.Optional;

/** The option that opens a file for direct I/O ({@code O_DIRECT}). */
final class DirectIo {

    /** The open option for direct I/O, or empty on a Java runtime without the module {@code jdk.unsupported}. */
    static final Optional<OpenOption> OPTION = option();

    private DirectIo() {}

    private static Optional<OpenOption> option() {
        try {
            return Optional.of(ExtendedOpenOption.DIRECT);
        } catch (NoClassDefFoundError e) {
            return Optional.empty();
        }
    }
}
