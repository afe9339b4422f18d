package io.argosy.broker.simulation.leader;

import java.util.stream.LongStream;

/**
 * What a process has learned about the time since its start. From this follows whether it may use a slow clock, as
 * docs/operate/troubleshooting.md#a-clock-is-wrong describes. The broker's own choice of a clock is not consulted.
 */
final class ClockEvidence {

    private static final long AGREEMENT_MILLIS = 5_000;
    private static final long ENTRY_TIME_TOLERANCE_MILLIS = 6_000;

    private long slowClockLagMillis;
    /** The process can tell that a clock with a larger lag is slow. */
    private long undetectableLagMillisMax = Long.MAX_VALUE;

    /** @param lagsMillis how far each clock that the process can read, including its own, is behind the true time */
    void onClocksRead(LongStream lagsMillis) {
        long[] lags = lagsMillis.sorted().toArray();
        for (int i = 1; i < lags.length; i++) {
            slowClockLagMillis = lags[i];
            if (lags[i] - lags[i - 1] <= AGREEMENT_MILLIS) {
                undetectableLagMillisMax = 0;
            }
        }
    }

    /** @param ageMillis how far the time of the newest applied entry is behind the true time */
    void onEntryTimeRead(long ageMillis) {
        undetectableLagMillisMax = Math.min(undetectableLagMillisMax, ageMillis + ENTRY_TIME_TOLERANCE_MILLIS);
    }

    /** Returns the lag of the slow clock if the process cannot tell that it is slow, and otherwise 0. */
    long permittedLagMillis() {
        return slowClockLagMillis <= undetectableLagMillisMax ? slowClockLagMillis : 0;
    }
}
