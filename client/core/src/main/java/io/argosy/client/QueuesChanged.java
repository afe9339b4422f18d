package io.argosy.client;

import java.util.Set;

/** @deprecated Use {@link RebalanceListener}. */
@Deprecated
public interface QueuesChanged extends RebalanceListener {

    @Override
    default void assigned(Set<QueueRef> queues) {}

    @Override
    default void revoked(Set<QueueRef> queues) {}
}
