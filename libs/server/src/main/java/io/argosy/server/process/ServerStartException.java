package io.argosy.server.process;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Thrown when a server cannot start. The message explains the cause and the fix, so no stack trace is printed. */
public final class ServerStartException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final ExitCode exitCode;

    public ServerStartException(ExitCode exitCode, String message, Throwable cause) {
        super(message, cause);
        this.exitCode = exitCode;
    }

    public ServerStartException(ExitCode exitCode, String message) {
        super(message);
        this.exitCode = exitCode;
    }

    /**
     * Returns the exception for an address that cannot be bound.
     *
     * @param what the listener's name in the configuration, such as {@code client}
     */
    public static ServerStartException cannotListen(String what, Object address, Throwable failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return new ServerStartException(
                ExitCode.CANNOT_LISTEN,
                "cannot listen on " + what + " address " + address + ": " + root.getMessage()
                        + "; is this process already running?",
                failure);
    }

    /** Returns the exception for a configured file that is unreadable or invalid. */
    public static ServerStartException badFile(String what, Throwable failure) {
        return new ServerStartException(
                ExitCode.BAD_CONFIGURATION, "cannot read " + what + ": " + describe(failure), failure);
    }

    /** Returns the exception for a directory that cannot be created or written to. */
    public static ServerStartException cannotWrite(Path directory, IOException failure) {
        return new ServerStartException(
                ExitCode.START_FAILED, "cannot write to " + directory + ": " + describe(failure), failure);
    }

    private static String describe(Throwable failure) {
        if (failure instanceof NoSuchFileException) {
            return failure.getMessage() + ": no such file";
        }
        if (failure instanceof AccessDeniedException) {
            return failure.getMessage() + ": permission denied";
        }
        return failure.getMessage() == null ? failure.toString() : failure.getMessage();
    }

    public ExitCode exitCode() {
        return exitCode;
    }
}
