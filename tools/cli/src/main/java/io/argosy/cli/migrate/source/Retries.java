package io.argosy.cli.migrate.source;

import io.argosy.admin.CommandFailure;
import io.argosy.wire.text.Durations;
import java.io.IOException;
import java.time.Duration;

/** Repeats an attempt to reach RocketMQ for a limited time. */
final class Retries {

    private static final long PAUSE_MILLIS_MIN = 5;
    private static final long PAUSE_MILLIS_MAX = 250;

    interface Attempt<T> {
        /** @throws IOException if a later attempt may succeed */
        T run() throws IOException;
    }

    private Retries() {}

    /** @param task what is attempted, to follow "cannot" in an error */
    static <T> T run(Duration patience, String task, String remedy, Attempt<T> attempt) {
        long start = System.nanoTime();
        for (long pause = PAUSE_MILLIS_MIN; ; pause = Math.min(2 * pause, PAUSE_MILLIS_MAX)) {
            try {
                return attempt.run();
            } catch (IOException e) {
                if (System.nanoTime() - start >= patience.toNanos()) {
                    throw new SourceException(
                            SourceException.Reason.UNREACHABLE,
                            "cannot " + task + " within " + Durations.format(patience) + ": "
                                    + SourceResponses.describe(e) + ". " + remedy);
                }
            }
            try {
                Thread.sleep(pause);
            } catch (InterruptedException e) {
                throw CommandFailure.interrupted();
            }
        }
    }
}
