package io.argosy.chaos;

import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Checks that one Kafka consumer group skips no record of a topic in which each value equals its offset, and measures its
 * pauses. Unlike {@link KafkaGroupChecker}, it allows repeated records. They do not end a pause.
 */
final class KafkaOutageChecker {
    private final InstantSource clock;
    private final long[] nextOffsets;
    private final long[] progressMillis;
    private final long[] longestPauseMillis;
    private final Set<String> receivers = new HashSet<>();
    private final List<String> violations = new ArrayList<>();
    private int repeatCount;

    KafkaOutageChecker(int partitions, InstantSource clock) {
        this.clock = clock;
        nextOffsets = new long[partitions];
        progressMillis = new long[partitions];
        longestPauseMillis = new long[partitions];
        Arrays.fill(progressMillis, clock.millis());
    }

    synchronized void onReceived(String member, int partition, long offset, long value) {
        if (offset > nextOffsets[partition] || value != offset) {
            violations.add("%s received %s at %s@%s, but the next record is %s"
                    .formatted(member, value, partition, offset, nextOffsets[partition]));
        }
        if (offset < nextOffsets[partition]) {
            repeatCount++;
            return;
        }
        long now = clock.millis();
        longestPauseMillis[partition] = longestPauseMillis(partition, now);
        progressMillis[partition] = now;
        nextOffsets[partition] = offset + 1;
        receivers.add(member);
    }

    synchronized void onFailure(String description) {
        violations.add(description);
    }

    /** Forgets the repeats, and the pauses that have ended. */
    synchronized void startMeasurement() {
        Arrays.fill(longestPauseMillis, 0);
        repeatCount = 0;
    }

    /** Returns the longest time for which one of the partitions had no new record, including a pause that still lasts. */
    synchronized Duration longestPause(Collection<Integer> partitions) {
        long now = clock.millis();
        return Duration.ofMillis(partitions.stream()
                .mapToLong(partition -> longestPauseMillis(partition, now))
                .max()
                .orElseThrow());
    }

    private long longestPauseMillis(int partition, long now) {
        return Math.max(longestPauseMillis[partition], now - progressMillis[partition]);
    }

    synchronized int repeatCount() {
        return repeatCount;
    }

    /** Returns the number of received records in each partition, without repeats. */
    synchronized List<Long> nextOffsets() {
        return Arrays.stream(nextOffsets).boxed().toList();
    }

    synchronized boolean hasReceivedNewRecords(String member) {
        return receivers.contains(member);
    }

    synchronized List<String> violations() {
        return List.copyOf(violations);
    }
}
