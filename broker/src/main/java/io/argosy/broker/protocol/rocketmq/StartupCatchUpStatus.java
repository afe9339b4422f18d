package io.argosy.broker.protocol.rocketmq;

/** Reports whether a restarted replica has caught up with its broker group. Thread-safe. */
public interface StartupCatchUpStatus {

    /** Returns whether the replica has caught up. Once true, the result never changes. */
    boolean isCaughtUp();

    /** Returns whether the replica's lag is unknown, or so large that clients should use other replicas. */
    boolean mayBeFarBehind();
}
