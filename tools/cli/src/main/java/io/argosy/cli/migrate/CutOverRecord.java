package io.argosy.cli.migrate;

import io.argosy.cli.migrate.QueueCopy.Origin;
import io.argosy.cli.migrate.source.PendingMessages;
import io.argosy.cli.migrate.source.SourceQueue;
import io.argosy.cli.migrate.source.SourceTopic;
import io.argosy.cli.migrate.source.SystemTopics;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The stored state of a cut-over. It is kept with the first part of its first topic.
 *
 * @param id stays the same when the cut-over is resumed
 * @param runId identifies the process that wrote the record
 * @param savedSettings by broker, the {@linkplain SourceTopic#encode settings} of the topics that are sealed
 * @param snapshots by broker; empty until the end offsets are recorded
 */
record CutOverRecord(
        String id,
        String runId,
        Phase phase,
        List<String> topics,
        List<String> groups,
        Map<String, List<String>> savedSettings,
        Map<String, Snapshot> snapshots) {

    static final String KEY = "cut-over";

    /** The package documentation has the transitions. */
    enum Phase {
        SEALING,
        UNSEALING,
        CANCELED,
        OPENING,
        DONE;

        boolean isPastPointOfNoReturn() {
            return this == OPENING || this == DONE;
        }
    }

    /**
     * What a sealed broker had.
     *
     * @param checkpoint see {@link PendingMessages#checkpoint}
     * @param endOffsets by topic and queue ID
     */
    record Snapshot(String checkpoint, Map<String, List<Long>> endOffsets) {

        Map<SourceQueue, Long> endsByQueue() {
            Map<SourceQueue, Long> ends = new TreeMap<>();
            endOffsets.forEach((topic, offsets) -> {
                for (int queueId = 0; queueId < offsets.size(); queueId++) {
                    ends.put(new SourceQueue(topic, queueId), offsets.get(queueId));
                }
            });
            return ends;
        }
    }

    CutOverRecord withPhase(Phase next) {
        return new CutOverRecord(id, runId, next, topics, groups, savedSettings, snapshots);
    }

    CutOverRecord withSnapshots(Map<String, Snapshot> recorded) {
        return new CutOverRecord(id, runId, phase, topics, groups, savedSettings, recorded);
    }

    CutOverRecord withSavedSettings(Map<String, List<String>> settings) {
        return new CutOverRecord(id, runId, phase, topics, groups, settings, snapshots);
    }

    CutOverRecord withNewRunId() {
        return new CutOverRecord(id, UUID.randomUUID().toString(), phase, topics, groups, savedSettings, snapshots);
    }

    Set<String> deadLetterTopics() {
        return groups.stream().map(SystemTopics::deadLetterTopic).collect(Collectors.toSet());
    }

    /** Returns the topics and dead-letter queues, whose readers must all move. */
    Set<String> readTopics() {
        Set<String> names = new HashSet<>(topics);
        names.addAll(deadLetterTopics());
        return names;
    }

    List<SourceTopic> settingsOf(String broker) {
        return savedSettings.getOrDefault(broker, List.of()).stream()
                .map(SourceTopic::decode)
                .toList();
    }

    Map<Origin, Long> endOffsets() {
        Map<Origin, Long> ends = new HashMap<>();
        snapshots.forEach((broker, snapshot) ->
                snapshot.endsByQueue().forEach((queue, end) -> ends.put(new Origin(broker, queue), end)));
        return ends;
    }
}
