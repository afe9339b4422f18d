package io.argosy.cli.migrate;

import io.argosy.admin.format.TextFormatting;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * The speed of a copy between two samples.
 *
 * @param secondsLeft empty unless the copy gains on RocketMQ's producers
 */
record CopySpeed(double messagesPerSecond, long remaining, OptionalLong secondsLeft) {

    static CopySpeed of(long copied, long remainingBefore, long remaining, Duration interval) {
        double seconds = Math.max(1, interval.toNanos()) / 1e9;
        long gain = remainingBefore - remaining;
        OptionalLong left = OptionalLong.empty();
        if (remaining == 0) {
            left = OptionalLong.of(0);
        } else if (gain > 0) {
            left = OptionalLong.of((long) Math.ceil(remaining * seconds / gain));
        }
        return new CopySpeed(copied / seconds, remaining, left);
    }

    String timeLeft() {
        return secondsLeft.isEmpty() ? "unknown" : TextFormatting.formatTimeSpan((double) secondsLeft.getAsLong());
    }

    @Override
    public String toString() {
        if (remaining == 0) {
            return "caught up";
        }
        return TextFormatting.format("%,.0f/s; %,d remain; time left: %s", messagesPerSecond, remaining, timeLeft());
    }
}
