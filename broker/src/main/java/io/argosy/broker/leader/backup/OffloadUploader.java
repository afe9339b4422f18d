package io.argosy.broker.leader.backup;

import io.argosy.archive.JournalWriter;
import io.argosy.broker.log.HistoryFileName;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;

/**
 * Uploads the offloaded files of jobs, within {@code backup.bytesPerSecond}. It belongs to an {@link ArchiveSession}, because only the
 * owner of the open timeline may rely on the store. Methods run on the backup's event loop.
 */
final class OffloadUploader {

    static final int UPLOADS_MAX = 2;

    private record Upload(HistoryFileName name, CompletableFuture<Void> result) {}

    private final SessionContext context;
    private final Deque<Upload> waiting = new ArrayDeque<>();
    private int runningCount;

    OffloadUploader(SessionContext context) {
        this.context = context;
    }

    void add(HistoryFileName name, CompletableFuture<Void> result) {
        waiting.add(new Upload(name, result));
    }

    void startDueTasks(JournalWriter writer) {
        while (!waiting.isEmpty() && runningCount < UPLOADS_MAX && context.mayUpload()) {
            Upload upload = waiting.remove();
            runningCount++;
            context.chargeUploadRateLimit(upload.name.sizeBytes());
            context.environment.ioExecutor().execute(() -> run(upload, writer));
        }
    }

    /** Runs on the I/O executor. */
    private void run(Upload upload, JournalWriter writer) {
        try {
            if (context.isClosed()) {
                throw new CancellationException();
            }
            new HistoryUploader(context.dependencies.state(), writer).offload(upload.name);
            upload.result.complete(null);
        } catch (IOException | RuntimeException | OutOfMemoryError | LinkageError e) {
            upload.result.completeExceptionally(e);
        }
        context.post(() -> runningCount--);
    }

    /** Ends the uploads that have not started. Their job starts again later. */
    void cancelWaiting() {
        while (!waiting.isEmpty()) {
            waiting.remove().result.cancel(false);
        }
    }
}
