package io.argosy.broker.leader.quota;

import io.argosy.wire.access.Quota;

/** Provides the metrics that count throttled and rejected requests per user and quota. */
@FunctionalInterface
public interface QuotaMeter {

    Counts countsFor(String user, Quota quota);

    /** The actions that increment the counters of throttled and rejected requests. */
    record Counts(Runnable onThrottled, Runnable onRejected) {}
}
