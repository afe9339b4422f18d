package io.argosy.client;

import java.util.concurrent.CompletableFuture;

/** A future that serves as the listener of one send, so that callers can wait for the outcome. */
final class SendFuture extends CompletableFuture<SendReceipt> implements SendListener {

    @Override
    public void stored(SendReceipt receipt) {
        complete(receipt);
    }

    @Override
    public void failed(ArgosyException failure) {
        completeExceptionally(failure);
    }

    /**
     * Makes chained stages, such as the result of {@code thenApply}, plain {@code CompletableFuture} objects, because
     * only the original future acts as a send listener.
     */
    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new CompletableFuture<>();
    }
}
