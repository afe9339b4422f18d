package io.argosy.chaos.run;

import io.argosy.chaos.run.HistoryFileTailer.ClientLibrary;
import java.util.Map;
import java.util.Optional;

/**
 * The record of a completed fault. Times are milliseconds since the start of the run.
 *
 * @param ackGapMillisByLibrary the longest time without an acknowledgement until the cluster recovered, by client library
 * @param noEffectReason the reason why the fault had no effect, or empty if it had an effect
 */
record InjectedFaultResult(
        ChaosFault fault,
        long beginMillis,
        long endMillis,
        Map<ClientLibrary, Long> ackGapMillisByLibrary,
        boolean leaderChanged,
        Optional<String> noEffectReason) {}
