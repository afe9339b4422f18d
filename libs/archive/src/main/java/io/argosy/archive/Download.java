package io.argosy.archive;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;

/** A read from the store that runs on the caller's executor. */
final class Download<T> {

    private final FutureTask<T> task;

    Download(Executor executor, Callable<T> read) {
        task = new FutureTask<>(read);
        executor.execute(task);
    }

    /** Waits for the result. If the executor has not started the read yet, it runs on this thread. */
    T await() throws IOException {
        task.run();
        try {
            return task.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while reading the backup");
        } catch (ExecutionException e) {
            if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            throw new IllegalStateException("reading the backup failed", e);
        }
    }

    void cancel() {
        task.cancel(false);
    }
}
