package io.argosy.wire.grpc;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** Exposes the response of a unary gRPC call as a future, which completes on a network thread. */
public final class UnaryResponseFuture<T> implements StreamObserver<T> {

    private final CompletableFuture<T> future = new CompletableFuture<>();

    /** Fails with a {@link io.grpc.StatusRuntimeException} if the call fails or ends without a response. */
    public CompletableFuture<T> future() {
        return future;
    }

    @Override
    public void onNext(T response) {
        future.complete(response);
    }

    @Override
    public void onError(Throwable failure) {
        future.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {
        if (!future.isDone()) {
            future.completeExceptionally(
                    Status.INTERNAL.withDescription("no answer").asRuntimeException());
        }
    }
}
