package io.argosy.client.internal;

import java.util.concurrent.CompletableFuture;

/** Adapts a future to the {@link Reply} callback. */
public final class Futures {

    private Futures() {}

    public static <R> Reply<R> into(CompletableFuture<R> future) {
        return new Reply<>() {
            @Override
            public void answered(R answer) {
                future.complete(answer);
            }

            @Override
            public void failed(CallFailure failure) {
                future.completeExceptionally(failure);
            }
        };
    }
}
