package io.argosy.client.internal;

/** Takes the one outcome of a call, on a network thread or the timer thread; must not block. */
public interface Reply<R> {

    void answered(R answer);

    void failed(CallFailure failure);

    /** An attempt has ended without a known outcome: a later refusal says nothing of it. */
    default void mayBeDone() {}

    /** Asked before each attempt: if so, the call fails as if its time were over. */
    default boolean givesUp() {
        return false;
    }
}
