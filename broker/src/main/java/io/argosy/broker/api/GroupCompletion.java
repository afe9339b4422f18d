package io.argosy.broker.api;

/** The callback of a {@link GroupCoordinatorApi} request, which can also end with a {@link GroupError}. */
public interface GroupCompletion<R> extends Completion<R> {
    void reject(GroupError error);
}
