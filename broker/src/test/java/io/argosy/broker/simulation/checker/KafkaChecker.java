package io.argosy.broker.simulation.checker;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/** Checks what Kafka clients are told about one partition. A record is named "PRODUCER/NUMBER", counted from 0. */
public final class KafkaChecker {
    private final List<String> recordsByOffset = new ArrayList<>();
    private final Set<String> rejected = new HashSet<>();
    private final Map<String, Integer> storedCounts = new HashMap<>();
    private final NavigableSet<String> unacknowledged = new TreeSet<>();
    private long acknowledgedEnd;
    /** The records that every consumer group must receive, each with the end of the log at its acknowledgement. */
    private final Map<String, Long> expectedRecords = new LinkedHashMap<>();

    private final Map<String, Set<String>> consumedByGroup = new HashMap<>();

    KafkaChecker() {}

    /** An idempotent producer will retry the record until it is acknowledged. */
    public void expectAcknowledgement(String record) {
        unacknowledged.add(record);
    }

    public void onStored(String record) {
        String[] name = record.split("/", -1);
        int number = Integer.parseInt(name[1]);
        int expected = storedCounts.merge(name[0], 1, Integer::sum) - 1;
        require(number >= expected, Rule.ONCE, record, "is stored twice");
        require(number == expected, Rule.SENT_IN_ORDER, record, "is stored before number " + expected);
        require(!rejected.contains(record), Rule.REJECTED, record, "is stored after its rejection");
        recordsByOffset.add(record);
    }

    public void onAcknowledged(String record, long offset) {
        require(isAt(record, offset), Rule.DURABLE, record, "is not at the acknowledged offset " + offset);
        unacknowledged.remove(record);
        acknowledgedEnd = Math.max(acknowledgedEnd, offset + 1);
    }

    /** The only attempt to send the record got an error that clients report as "not persisted". */
    public void onRejected(String record) {
        require(!recordsByOffset.contains(record), Rule.REJECTED, record, "is rejected, but was stored");
        rejected.add(record);
    }

    public void onFetched(String record, long offset) {
        require(isAt(record, offset), Rule.PULLED, record, "is fetched at the wrong offset " + offset);
    }

    /** @param acknowledged the value that some client had been told before the request was sent */
    public void onOffsetReported(String what, long reported, long acknowledged) {
        require(
                reported >= acknowledged,
                Rule.CURRENT_OFFSETS,
                what,
                "is " + reported + " after it was " + acknowledged);
    }

    /** Returns the offset after the last acknowledged record. */
    public long acknowledgedEnd() {
        return acknowledgedEnd;
    }

    /** Returns the offset after the last record that was reported as stored. */
    public long storedEnd() {
        return recordsByOffset.size();
    }

    public void expectConsumed(String record, long logIndex) {
        expectedRecords.put(record, logIndex);
    }

    public void onRestored(long lastKeptIndex) {
        expectedRecords.values().removeIf(index -> index > lastKeptIndex);
    }

    public void onConsumed(String group, String record) {
        consumedByGroup.computeIfAbsent(group, first -> new HashSet<>()).add(record);
    }

    /** The consumer group has reached the end of the partition. */
    public void checkNothingSkipped(String group) {
        Set<String> consumed = consumedByGroup.getOrDefault(group, Set.of());
        expectedRecords
                .keySet()
                .forEach(record -> require(consumed.contains(record), Rule.RESTORED, record, "is skipped by " + group));
    }

    void checkFinalState() {
        unacknowledged.forEach(record -> require(false, Rule.DURABLE, record, "is never acknowledged"));
    }

    private boolean isAt(String record, long offset) {
        return offset >= 0
                && offset < recordsByOffset.size()
                && recordsByOffset.get((int) offset).equals(record);
    }

    private static void require(boolean holds, Rule rule, String subject, String violation) {
        if (!holds) {
            throw new RuleViolation(rule, subject, subject + " " + violation);
        }
    }
}
