package io.argosy.client;

import io.argosy.proto.v1.GroupFigures;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The lag of a consumer group over all broker groups. A topic is included once the consumer group has read from it.
 *
 * @param lagByTopic the number of readable, unacknowledged messages in each topic
 * @param oldestUnread the time at which the oldest unacknowledged message was stored, or empty if there is none
 * @param inFlight the number of unacknowledged messages that are currently delivered to consumers
 * @param consumers the number of connected consumers
 */
public record GroupLag(
        String name, Map<String, Long> lagByTopic, Optional<Instant> oldestUnread, long inFlight, int consumers) {

    public GroupLag {
        lagByTopic = Collections.unmodifiableMap(new TreeMap<>(lagByTopic));
    }

    /** Returns the total lag over all topics, in messages. */
    public long lag() {
        return lagByTopic.values().stream().mapToLong(Long::longValue).sum();
    }

    static GroupLag of(GroupFigures figures) {
        Map<String, Long> lags = new TreeMap<>();
        figures.getByTopicList().forEach(topic -> lags.put(topic.getTopic(), topic.getLag()));
        return new GroupLag(
                figures.getName(),
                lags,
                Optional.of(figures.getOldestUnreadMillis())
                        .filter(millis -> millis != 0)
                        .map(Instant::ofEpochMilli),
                figures.getInFlight(),
                figures.getClients());
    }

    /**
     * Adds the lag that another broker group reports for the same consumer group. The numbers of consumers are not
     * added up, because each consumer connects to both broker groups and would be counted twice.
     */
    GroupLag merge(GroupLag other) {
        Map<String, Long> lags = new TreeMap<>(lagByTopic);
        other.lagByTopic.forEach((topic, lag) -> lags.merge(topic, lag, Long::sum));
        return new GroupLag(
                name,
                lags,
                Stream.concat(oldestUnread.stream(), other.oldestUnread.stream())
                        .min(Comparator.naturalOrder()),
                inFlight + other.inFlight,
                Math.max(consumers, other.consumers));
    }
}
