package io.argosy.client.internal;

import java.util.function.Consumer;

/** Receives the single outcome of a call, on a network thread or the timer thread. It must not block. */
public interface ResponseCallback<R> {

    void onResponse(R response);

    void onFailure(CallFailure failure);

    /**
     * Called when one attempt of the request ends without showing whether it took effect, for example by timing out.
     * The request may then have taken effect even if a later attempt is rejected.
     */
    default void onUnknownOutcome() {}

    /** Checked before each attempt. A request that the caller has abandoned fails as if it had timed out. */
    default boolean isAbandoned() {
        return false;
    }

    static <R> ResponseCallback<R> of(Consumer<R> onResponse, Consumer<CallFailure> onFailure) {
        return new ResponseCallback<>() {
            @Override
            public void onResponse(R response) {
                onResponse.accept(response);
            }

            @Override
            public void onFailure(CallFailure failure) {
                onFailure.accept(failure);
            }
        };
    }
}
