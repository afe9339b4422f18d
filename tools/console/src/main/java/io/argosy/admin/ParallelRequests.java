package io.argosy.admin;

import io.argosy.wire.grpc.DaemonThreads;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Sends requests to several servers in parallel, one thread each, so that the timeouts of unresponsive servers do not
 * add up.
 */
public final class ParallelRequests {

    private ParallelRequests() {}

    /**
     * Starts one request per target.
     *
     * @return a supplier for each target, in order, that waits for the response or throws the request's exception
     */
    public static <A, B> List<Supplier<B>> ask(List<A> asked, Function<A, B> question) {
        Executor oneThreadEach =
                task -> DaemonThreads.named("admin-request").newThread(task).start();
        return asked.stream()
                .map(each -> CompletableFuture.supplyAsync(() -> question.apply(each), oneThreadEach))
                .toList()
                .stream()
                .<Supplier<B>>map(answer -> () -> join(answer))
                .toList();
    }

    private static <B> B join(CompletableFuture<B> answer) {
        try {
            return answer.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}
