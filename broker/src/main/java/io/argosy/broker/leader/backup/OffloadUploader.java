package io.argosy.broker.leader.backup;

import io.argosy.archive.JournalWriter;
import io.argosy.broker.log.HistoryFileName;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;

/**
 * Uploads the offloaded files of jobs, within {@code backup.bytesPerSecond}. It belongs to an {@link ArchiveSession}, because only the
 * owner of the open timeline may rely on the store. Methods run on the backup's event loop.
 */
final class OffloadUploader {

    static final int UPLOADS_MAX = 2;

    /** A directory has no timeout of its own, and retention waits for the job. */
    private static final Duration UPLOAD_TIME_MAX = Duration.ofMinutes(3);

    private record Upload(HistoryFileName name, CompletableFuture<Void> result) {}

    private final SessionContext context;
    private final Deque<Upload> waiting = new ArrayDeque<>();
    private final Map<Upload, Long> startNanosOfRunning = new LinkedHashMap<>();

    OffloadUploader(SessionContext context) {
        this.context = context;
    }

    void add(HistoryFileName name, CompletableFuture<Void> result) {
        waiting.add(new Upload(name, result));
    }

    void startDueTasks(JournalWriter writer) {
        failOverdueUploads();
        while (!waiting.isEmpty() && startNanosOfRunning.size() < UPLOADS_MAX && context.mayUpload()) {
            Upload upload = waiting.remove();
            startNanosOfRunning.put(upload, context.nowNanos());
            context.chargeUploadRateLimit(upload.name.sizeBytes());
            context.environment.ioExecutor().execute(() -> run(upload, writer));
        }
    }

    /** An overdue upload keeps its thread and its place, so the waiting ones fail too. */
    private void failOverdueUploads() {
        startNanosOfRunning.forEach((upload, startNanos) -> {
            if (context.nowNanos() - startNanos > UPLOAD_TIME_MAX.toNanos()) {
                var timeout = new IOException(
                        "the store has not finished an upload in " + UPLOAD_TIME_MAX.toMinutes() + " minutes");
                upload.result.completeExceptionally(timeout);
                while (!waiting.isEmpty()) {
                    waiting.remove().result.completeExceptionally(timeout);
                }
            }
        });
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
            // The job has failed, and each of its other uploads could take a whole timeout.
            context.post(this::cancelWaiting);
            upload.result.completeExceptionally(e);
        }
        context.post(() -> startNanosOfRunning.remove(upload));
    }

    /** Ends the uploads that have not started. Their job starts again later. */
    void cancelWaiting() {
        while (!waiting.isEmpty()) {
            waiting.remove().result.cancel(false);
        }
    }
}
