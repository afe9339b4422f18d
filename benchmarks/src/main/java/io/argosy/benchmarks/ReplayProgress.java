package io.argosy.benchmarks;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The progress of a standby replica, as its {@code /readyz} reports it. The CLI reports it too, but starting a JVM for
 * each sample would take CPU from the replay.
 *
 * @param percent 100 once the replica follows the end of the backup
 * @param lagSeconds the age of the last replayed entry; 0 below 100 percent
 */
record ReplayProgress(int percent, int lagSeconds) {

    private static final Pattern REPLAYING = Pattern.compile("replaying .*, (\\d+) % done");
    private static final Pattern FOLLOWING = Pattern.compile("a standby of .*, (\\d+) s behind");

    /**
     * Returns empty if the replay has not begun.
     *
     * @throws IllegalStateException if the replay has failed
     */
    static Optional<ReplayProgress> parse(String readiness) {
        if (readiness.contains("the replay has stopped")) {
            throw new IllegalStateException(readiness.strip());
        }
        Matcher following = FOLLOWING.matcher(readiness);
        if (following.find()) {
            return Optional.of(new ReplayProgress(100, Integer.parseInt(following.group(1))));
        }
        Matcher replaying = REPLAYING.matcher(readiness);
        return replaying.find()
                ? Optional.of(new ReplayProgress(Integer.parseInt(replaying.group(1)), 0))
                : Optional.empty();
    }

    boolean isFollowing() {
        return percent == 100;
    }
}
