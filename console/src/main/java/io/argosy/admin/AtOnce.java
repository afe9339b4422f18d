package io.argosy.admin;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/** Asks several at once, each from a thread of its own, so that those that are silent cost the time of one. */
public final class AtOnce {

    private AtOnce() {}

    /** @return in the order of those asked: waits for the answer, or fails as the question did */
    public static <A, B> List<Supplier<B>> ask(List<A> asked, Function<A, B> question) {
        Executor oneThreadEach = task -> {
            Thread thread = new Thread(task, "asks a server");
            thread.setDaemon(true);
            thread.start();
        };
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
