package io.argosy.client.internal;

import java.util.function.Consumer;

/** Receives the single outcome of a call, on a network thread or the timer thread. It must not block. */
public interface ResponseCallback<R> {

    void onResponse(R answer);

    void failed(CallFailure failure);

    /** Called when an attempt ends with an unknown outcome. A later rejection does not prove that it had no effect. */
    default void onUnknownOutcome() {}

    /** Returns whether the call should fail as if it had timed out. Checked before each attempt. */
    default boolean isAbandoned() {
        return false;
    }

    /** Returns a reply that passes the response or the failure to the given action. */
    static <R> ResponseCallback<R> of(Consumer<R> onResponse, Consumer<CallFailure> onFailure) {
        return new ResponseCallback<>() {
            @Override
            public void onResponse(R answer) {
                onResponse.accept(answer);
            }

            @Override
            public void failed(CallFailure failure) {
                onFailure.accept(failure);
            }
        };
    }
}
