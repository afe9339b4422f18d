package io.argosy.broker.leader.history;

import io.argosy.broker.log.HistoryFileName;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/** The backup's store, as jobs and readers of offloaded files use it. Methods are callable from any thread, and do not block. */
public interface OffloadStore {

    /** Uploads a staged file from the cache, and reads it back. The future fails with the cause. */
    CompletableFuture<Void> upload(HistoryFileName name);

    /** Installs a live file in the cache. The future fails with the cause. */
    CompletableFuture<Void> download(HistoryFileName name);

    /** Returns whether an upload may succeed now. After a failure, jobs pause instead of writing files in vain. */
    boolean acceptsUploads();

    /** For jobs that must not offload, because nothing uploads their files. */
    OffloadStore NONE = new OffloadStore() {
        @Override
        public CompletableFuture<Void> upload(HistoryFileName name) {
            return CompletableFuture.failedFuture(new IOException("there is no store"));
        }

        @Override
        public CompletableFuture<Void> download(HistoryFileName name) {
            return upload(name);
        }

        @Override
        public boolean acceptsUploads() {
            return false;
        }
    };
}
