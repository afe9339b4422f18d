package io.argosy.broker.leader.quota;

import io.argosy.wire.access.Quota;

/** Counts what quotas do to users. */
@FunctionalInterface
public interface QuotaMeter {

    /** Of one quota of one user; from now on it is shown. */
    Counts of(String user, Quota quota);

    /** To be run for each event. */
    record Counts(Runnable slowed, Runnable refused) {}
}
