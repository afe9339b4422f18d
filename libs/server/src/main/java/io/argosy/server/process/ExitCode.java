package io.argosy.server.process;

/**
 * The exit codes of a server process, documented in docs/reference/configuration.md. Two cases are not listed here: the
 * JVM exits with 143 after SIGTERM, and a running replica that halts on a fatal error has its own codes.
 */
public enum ExitCode {
    OK(0),
    /** Startup failed for a reason that has no specific code. */
    START_FAILED(1),
    /** The command line or the configuration is invalid. */
    BAD_CONFIGURATION(2),
    /**
     * A listen address is in use or does not belong to this machine. Exit code 3 is skipped because the JVM uses it
     * when it runs out of memory.
     */
    CANNOT_LISTEN(4),
    /** Another process is using the data directory. */
    DATA_FOLDER_IN_USE(5),
    /** The data directory belongs to another replica or holds a corrupt store. */
    DATA_FOLDER_REFUSED(6),
    /** The disk of the data directory is full. Starting again succeeds once space is freed. */
    DISK_FULL(7);

    private final int value;

    ExitCode(int value) {
        this.value = value;
    }

    public int value() {
        return value;
    }
}
