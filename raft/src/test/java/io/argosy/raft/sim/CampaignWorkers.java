package io.argosy.raft.sim;

import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;

/** Runs the threads of a campaign. They are daemon threads, so the first failure ends the program. */
public final class CampaignWorkers {
    private CampaignWorkers() {}

    /** Runs the worker on {@code jobs} threads, and waits until all have finished or one has thrown an exception. */
    public static void run(int jobs, Runnable worker) throws InterruptedException {
        CompletionService<Boolean> workers = new ExecutorCompletionService<>(task -> {
            Thread thread = new Thread(task, "campaign-worker");
            thread.setDaemon(true);
            thread.start();
        });
        for (int i = 0; i < jobs; i++) {
            var _ = workers.submit(worker, true);
        }
        try {
            for (int i = 0; i < jobs; i++) {
                workers.take().get();
            }
        } catch (ExecutionException e) {
            throw new IllegalStateException("the campaign did not finish", e);
        }
    }
}
