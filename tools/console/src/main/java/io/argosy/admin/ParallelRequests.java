package io.argosy.admin;

import io.argosy.wire.grpc.DaemonThreads;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.function.Supplier;

/** Sends requests in parallel, one thread each, so that the timeouts of unresponsive servers do not add up. */
public final class ParallelRequests {

    /** Runs each task at once, on an idle thread or a new one. */
    static final Executor THREADS = Executors.newCachedThreadPool(DaemonThreads.named("admin-request"));

    private ParallelRequests() {}

    /**
     * Starts one request per target.
     *
     * @return a supplier for each target, in order, that waits for the response or throws the request's exception
     */
    public static <A, B> List<Supplier<B>> start(List<A> targets, Function<A, B> request) {
        return targets.stream()
                .map(each -> CompletableFuture.supplyAsync(() -> request.apply(each), THREADS))
                .toList()
                .stream()
                .<Supplier<B>>map(response -> () -> join(response))
                .toList();
    }

    private static <B> B join(CompletableFuture<B> response) {
        try {
            return response.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}
