package io.argosy.server.process;

/**
 * The exit codes of a server process, documented in docs/reference/configuration.md. After SIGTERM the JVM exits with
 * 143, and a replica that halts itself uses separate codes.
 */
public enum ExitCode {
    OK(0),
    /** Startup failed for a reason that has no specific code. */
    START_FAILED(1),
    /** The command line or the configuration is invalid. */
    BAD_CONFIGURATION(2),
    /**
     * A listen address is in use or not local. Code 3 is skipped because the JVM uses it when it runs out of memory.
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
