package io.argosy.cli.migrate.source;

import io.argosy.cli.migrate.source.SourceBroker.Bounds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * How far a RocketMQ broker had processed its pending messages at one moment. Argosy stores its encoded form.
 *
 * @param timerReadMillis the first slot of the timer wheel that was not completely delivered
 * @param timerSlotMillis the length of a slot, or 0 if the broker has no timers
 * @param levelMillis the delay of each delay level
 * @param ranges the unprocessed offsets of the system, retry and dead-letter queues that ever had a record; for the
 *     timer queue, those that were not in the wheel yet
 */
record PendingCheckpoint(
        long timerReadMillis, long timerSlotMillis, List<Long> levelMillis, Map<SourceQueue, Bounds> ranges) {

    private static final String VERSION = "1";
    private static final int FIRST_RANGE = 4;

    Bounds range(SourceQueue queue) {
        return ranges.getOrDefault(queue, new Bounds(0, 0));
    }

    /** Returns the queues in which delayed messages wait. */
    List<SourceQueue> delayQueues() {
        List<SourceQueue> queues = new ArrayList<>();
        for (int id = 0; id < levelMillis.size(); id++) {
            queues.add(new SourceQueue(SystemTopics.DELAY_LEVELS, id));
        }
        if (timerSlotMillis > 0) {
            queues.add(SystemTopics.TIMERS);
        }
        return queues;
    }

    String encode() {
        List<String> words = new ArrayList<>(List.of(
                VERSION,
                String.valueOf(timerReadMillis),
                String.valueOf(timerSlotMillis),
                String.join("/", levelMillis.stream().map(String::valueOf).toList())));
        ranges.forEach((queue, range) ->
                words.add(queue.topic() + '/' + queue.id() + '/' + range.start() + '/' + range.end()));
        return String.join(" ", words);
    }

    static PendingCheckpoint decode(String text) {
        String[] words = text.split(" ", -1);
        if (words.length < FIRST_RANGE || !words[0].equals(VERSION)) {
            throw new SourceException(
                    SourceException.Reason.UNSUPPORTED,
                    "another version of 'argosy' recorded the positions of RocketMQ's pending messages. Continue with"
                            + " the version that began the cut-over");
        }
        List<Long> levels = new ArrayList<>();
        for (String millis : words[3].split("/", -1)) {
            levels.add(Long.parseLong(millis));
        }
        Map<SourceQueue, Bounds> ranges = new TreeMap<>();
        for (int i = FIRST_RANGE; i < words.length; i++) {
            String[] parts = words[i].split("/", -1);
            ranges.put(
                    new SourceQueue(parts[0], Integer.parseInt(parts[1])),
                    new Bounds(Long.parseLong(parts[2]), Long.parseLong(parts[3])));
        }
        return new PendingCheckpoint(Long.parseLong(words[1]), Long.parseLong(words[2]), levels, ranges);
    }
}
