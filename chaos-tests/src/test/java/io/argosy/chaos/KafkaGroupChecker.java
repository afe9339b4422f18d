package io.argosy.chaos;

import static io.argosy.chaos.history.ChaosConsumerGroup.SEEKING;

import io.argosy.chaos.history.ChaosHistoryChecker;
import io.argosy.chaos.history.HistoryEvent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks the members of one Kafka consumer group on a topic in which each value equals its offset. A partition must have
 * at most one owner, which receives each record once and in order, and a confirmed commit must never be undone.
 */
final class KafkaGroupChecker {
    private final Map<Integer, String> owners = new HashMap<>();
    private final Set<Integer> unreadSinceAssignment = new HashSet<>();
    private final long[] nextOffsets;
    private final long[] committedOffsets;
    private final ChaosHistoryChecker history = new ChaosHistoryChecker(0, 0);
    private final List<String> violations = new ArrayList<>();
    private final Set<String> receivers = new HashSet<>();
    private int assignmentCount;
    private long logicalTime;

    KafkaGroupChecker(int partitions) {
        nextOffsets = new long[partitions];
        committedOffsets = new long[partitions];
    }

    synchronized void onAssigned(String member, int partition) {
        String previous = owners.put(partition, member);
        if (previous != null) {
            violations.add("%s and %s both own partition %s".formatted(previous, member, partition));
        }
        unreadSinceAssignment.add(partition);
        assignmentCount++;
    }

    synchronized void onRevoked(String member, int partition) {
        owners.remove(partition, member);
    }

    synchronized void onReceived(String member, int partition, long offset, long value) {
        if (!member.equals(owners.get(partition))) {
            violations.add("%s reads partition %s without owning it".formatted(member, partition));
        }
        if (offset != nextOffsets[partition] || value != offset) {
            violations.add("%s received %s at %s@%s instead of %s"
                    .formatted(member, value, partition, offset, nextOffsets[partition]));
        }
        if (unreadSinceAssignment.remove(partition)) {
            onResumed(partition, offset, now());
        }
        nextOffsets[partition] = offset + 1;
        receivers.add(member);
    }

    synchronized void onCommitted(int partition, long offset) {
        committedOffsets[partition] = offset;
        history.add(HistoryEvent.offsetCommitted(SEEKING, partition, offset, now()));
    }

    /** @param askedAt the value of {@link #now} before the committed offset was requested */
    synchronized void onResumed(int partition, long offset, long askedAt) {
        history.add(HistoryEvent.resumedAtOffset(SEEKING, partition, offset, askedAt));
    }

    synchronized void onFailure(String description) {
        violations.add(description);
    }

    /** Returns a number that is higher than that of all earlier events. */
    synchronized long now() {
        return ++logicalTime;
    }

    synchronized int partitionCountOf(String member) {
        return Collections.frequency(owners.values(), member);
    }

    synchronized boolean hasReceived(String member) {
        return receivers.contains(member);
    }

    /** Returns how often a partition has been given to a member. */
    synchronized int assignmentCount() {
        return assignmentCount;
    }

    synchronized long lowestCommittedOffset() {
        return Arrays.stream(committedOffsets).min().orElseThrow();
    }

    synchronized List<String> violations() {
        return List.copyOf(violations);
    }

    /** Also checks the commits, and returns all violations. */
    synchronized List<String> finish() {
        history.finish(Set.of(), false);
        history.anomalies().examples().forEach(example -> violations.add(example.description()));
        return violations();
    }
}
