package io.argosy.broker.protocol.remoting;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * How fast counts grow. Brokers know only how many messages there were since the beginning; tools want rates and sums,
 * and the dashboard asks once a minute. So each question is a look, and what it is told is the growth since earlier
 * ones: none at the first. Any thread.
 */
final class Rates {

    /** Of topics, and of groups in topics; those that no tool has asked for for the longest time are forgotten. */
    static final int COUNTS_MAX = 5000;

    private static final long HOUR_MILLIS = Duration.ofHours(1).toMillis();

    /** Back to the beginning of yesterday. */
    private static final int HOURS_MAX = 50;

    /** Tools ask several times in a row. */
    private static final long APART_MILLIS = Duration.ofSeconds(10).toMillis();

    private record Look(long millis, long count) {}

    /** Guarded by itself. */
    private final Map<String, Count> counts = new LinkedHashMap<>(16, 0.75f, true);

    /** Notes what the count of that name is now. */
    Count look(String name, long count, long nowMillis) {
        Look now = new Look(nowMillis, count);
        synchronized (counts) {
            Count known = counts.get(name);
            if (known == null || !known.goesOnTo(now)) {
                known = new Count(now);
                counts.put(name, known);
                if (counts.size() > COUNTS_MAX) {
                    counts.remove(counts.keySet().iterator().next());
                }
            }
            return known;
        }
    }

    /** One count over time. */
    static final class Count {

        /** The first look of each hour. */
        private final Deque<Look> hours = new ArrayDeque<>();

        private Look newest;

        /** The rate is that since the first of these; the second one takes its place when it is old enough. */
        private Look before;

        private Look next;

        private Count(Look first) {
            hours.add(first);
            newest = first;
            before = first;
            next = first;
        }

        /** @return false if it has gone back: a topic was deleted, or a group was moved */
        private synchronized boolean goesOnTo(Look now) {
            if (now.count < newest.count) {
                return false;
            }
            newest = now;
            if (now.millis - next.millis >= APART_MILLIS) {
                before = next;
                next = now;
            }
            if (now.millis / HOUR_MILLIS != hours.getLast().millis / HOUR_MILLIS) {
                hours.add(now);
                if (hours.size() > HOURS_MAX) {
                    hours.removeFirst();
                }
            }
            return true;
        }

        synchronized double perSecond() {
            long millis = newest.millis - before.millis;
            return millis <= 0 ? 0 : (newest.count - before.count) * 1000.0 / millis;
        }

        /** What it was at that time, or at the first look after it that is remembered. */
        synchronized long at(long millis) {
            return hours.stream()
                    .filter(look -> look.millis >= millis)
                    .findFirst()
                    .orElse(newest)
                    .count;
        }

        synchronized long now() {
            return newest.count;
        }
    }
}
