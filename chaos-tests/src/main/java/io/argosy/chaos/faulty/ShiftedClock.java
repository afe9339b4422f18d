package io.argosy.chaos.faulty;

import io.argosy.chaos.faulty.FaultControlFile.FaultKind;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;

/** The system clock, shifted forward or back while {@link FaultControlFile} specifies a clock fault. */
final class ShiftedClock implements InstantSource {

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final FaultControlFile faultControlFile;
    private long lastPollNanos = System.nanoTime() - POLL_NANOS;
    private long shiftMillis;

    ShiftedClock(FaultControlFile faultControlFile) {
        this.faultControlFile = faultControlFile;
    }

    @Override
    public Instant instant() {
        return Instant.now().plusMillis(shiftMillis());
    }

    private synchronized long shiftMillis() {
        long now = System.nanoTime();
        if (now - lastPollNanos >= POLL_NANOS) {
            lastPollNanos = now;
            FaultControlFile.ActiveFault state = faultControlFile.readActiveFault();
            shiftMillis = state.kind() == FaultKind.CLOCK ? state.delayOrShiftMillis() : 0;
            if (shiftMillis != 0) {
                faultControlFile.markTriggered();
            }
        }
        return shiftMillis;
    }
}
