package io.argosy.broker.leader.retention;

import java.time.InstantSource;
import java.util.StringJoiner;

/** Times the consecutive phases of an operation for a log line. The phases may end on different threads. */
final class PhaseTimer {

    private final InstantSource clock;
    private final StringJoiner fields = new StringJoiner(" ");
    private long startMillis;

    /** Starts the first phase. */
    PhaseTimer(InstantSource clock) {
        this.clock = clock;
        this.startMillis = clock.millis();
    }

    /** Ends the current phase, and starts the next. */
    synchronized void endPhase(String phase) {
        long nowMillis = clock.millis();
        fields.add(phase + "Ms=" + (nowMillis - startMillis));
        startMillis = nowMillis;
    }

    @Override
    public synchronized String toString() {
        return fields.toString();
    }
}
