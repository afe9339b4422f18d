package io.argosy.broker.state.history;

import io.argosy.raft.RaftNode.CorruptEntryException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A read needs an offloaded file of which this replica has no copy now. The download is requested already, so the reader should
 * retry after {@link #download}. A reader that does not know this type treats the file like any other that is unreadable for now.
 */
public final class FileNotCachedException extends CorruptEntryException {
    private static final long serialVersionUID = 1L;

    private final transient CompletableFuture<Boolean> download;

    public FileNotCachedException(String message, CompletableFuture<Boolean> download) {
        super(message);
        this.download = download;
    }

    /**
     * Returns a future that completes when the caller should read again, with false if an attempt to download the file has failed. It
     * completes normally, on any thread. Each call returns a new one, which the caller may complete to end its own wait.
     */
    public CompletableFuture<Boolean> download() {
        return download.copy();
    }

    /** Returns the text of a failed read for an operator: without class names if it lacks an offloaded file. */
    public static String describe(@Nullable Throwable failure) {
        return in(failure).map(Throwable::getMessage).orElseGet(() -> String.valueOf(failure));
    }

    /** Returns the exception that a failure is or wraps. */
    public static Optional<FileNotCachedException> in(@Nullable Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof FileNotCachedException found) {
                return Optional.of(found);
            }
        }
        return Optional.empty();
    }
}
