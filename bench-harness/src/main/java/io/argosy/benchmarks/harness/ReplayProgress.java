package io.argosy.benchmarks.harness;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How far a standby replica has replayed a backup, according to the replica's {@code /readyz} endpoint. The CLI reports
 * the same data, but starting its JVM for each sample would slow down the replay.
 *
 * @param percent the replayed share of the backup; 100 once the replica has caught up
 * @param lagSeconds the age of the last replayed log entry; 0 until the replica has caught up
 */
record ReplayProgress(int percent, int lagSeconds) {

    private static final Pattern REPLAYING = Pattern.compile("replaying .*, (\\d+) % done");
    private static final Pattern FOLLOWING = Pattern.compile("a standby of .*, (\\d+) s behind");

    /**
     * Parses the response of a standby replica's {@code /readyz} endpoint. Returns empty if the replica has not begun
     * to replay the backup.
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
