package io.argosy.chaos.faulty;

import io.argosy.chaos.faulty.Trouble.Kind;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;

/** The system clock, shifted forward or back while {@link Trouble} specifies a clock fault. */
final class ShiftedClock implements InstantSource {

    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final Trouble trouble;
    private long lookedNanos = System.nanoTime() - LOOK_NANOS;
    private long shiftMillis;

    ShiftedClock(Trouble trouble) {
        this.trouble = trouble;
    }

    @Override
    public Instant instant() {
        return Instant.now().plusMillis(shiftMillis());
    }

    private synchronized long shiftMillis() {
        long now = System.nanoTime();
        if (now - lookedNanos >= LOOK_NANOS) {
            lookedNanos = now;
            Trouble.State state = trouble.now();
            shiftMillis = state.kind() == Kind.CLOCK ? state.millis() : 0;
            if (shiftMillis != 0) {
                trouble.feel();
            }
        }
        return shiftMillis;
    }
}
