package io.argosy.broker.leader.retention;

import io.argosy.broker.state.group.ConsumerGroupViews;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ShellQuoting;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports messages that were deleted before a consumer group read them, in admin responses and as warnings on the
 * leader. Consumers get no error: they continue with the next retained message.
 */
public final class UnreadDeletionMonitor {

    private static final Logger log = LoggerFactory.getLogger(UnreadDeletionMonitor.class);

    /**
     * The minimum interval between scans for messages that were deleted unread. A scan visits the queues of all
     * consumer groups.
     */
    static final long SCAN_NANOS = TimeUnit.SECONDS.toNanos(30);

    /**
     * The minimum interval between warnings for one consumer group and topic, so that an abandoned consumer group does
     * not flood the server's log file.
     */
    static final long WARN_NANOS = TimeUnit.HOURS.toNanos(1);

    /**
     * The number of a topic's messages that were deleted before a consumer group read them, as known to this replica.
     */
    public record Loss(String group, TopicView topic, long messages) {
        private Key key() {
            return new Key(group, topic.topicId());
        }
    }

    private record Key(String group, int topicId) {}

    private record Warning(long atNanos, long messages) {}

    private final ConsumerGroupViews groups;
    private final TopicCatalog topics;
    private final LongSupplier deletions;
    private final LongSupplier nanoClock;

    private volatile List<Loss> losses = List.of();

    // Confined to the scanning thread.
    private final Map<Key, Warning> warnings = new HashMap<>();
    private long seenDeletions;
    private long nextLookNanos;

    /**
     * Creates the monitor.
     *
     * @param deletions a value that changes whenever messages are deleted; 0 if none ever were
     * @param nanoClock a monotonic clock
     */
    public UnreadDeletionMonitor(
            ConsumerGroupViews groups, TopicCatalog topics, LongSupplier deletions, LongSupplier nanoClock) {
        this.groups = groups;
        this.topics = topics;
        this.deletions = deletions;
        this.nanoClock = nanoClock;
        this.nextLookNanos = nanoClock.getAsLong();
    }

    /**
     * Returns how many messages were deleted unread, per consumer group and topic, as of the last scan. The largest
     * loss comes first. Callable from any thread.
     */
    public List<Loss> losses() {
        return losses;
    }

    /**
     * Recounts the messages that were deleted unread, if any messages were deleted since the last count. Call it from
     * one thread, which may block on the state store.
     *
     * @param leading whether this replica is the leader; all replicas count losses, but only the leader logs warnings
     * @return the losses for which a warning was logged
     */
    List<Loss> scan(boolean leading) {
        long nowNanos = nanoClock.getAsLong();
        long deletionsNow = deletions.getAsLong();
        if (deletionsNow == seenDeletions || nowNanos - nextLookNanos < 0) {
            return List.of();
        }
        nextLookNanos = nowNanos + SCAN_NANOS;
        seenDeletions = deletionsNow;
        losses = find();
        warnings.keySet().retainAll(losses.stream().map(Loss::key).collect(Collectors.toSet()));
        List<Loss> news = leading
                ? losses.stream().filter(loss -> shouldWarn(loss, nowNanos)).toList()
                : List.of();
        news.forEach(loss -> warn(loss, nowNanos));
        return news;
    }

    private List<Loss> find() {
        List<Loss> found = new ArrayList<>();
        for (String group : groups.groups()) {
            Map<Integer, Long> byTopic = new TreeMap<>();
            groups.group(group)
                    .ifPresent(view -> view.queues().stream()
                            .filter(queue -> queue.deletedUnread() > 0)
                            .forEach(queue -> byTopic.merge(queue.topicId(), queue.deletedUnread(), Long::sum)));
            byTopic.forEach((topicId, messages) ->
                    topics.topic(topicId).ifPresent(topic -> found.add(new Loss(group, topic, messages))));
        }
        found.sort(Comparator.comparingLong(Loss::messages).reversed());
        return List.copyOf(found);
    }

    private boolean shouldWarn(Loss loss, long nowNanos) {
        Warning last = warnings.get(loss.key());
        return last == null || (loss.messages > last.messages && nowNanos - last.atNanos >= WARN_NANOS);
    }

    private void warn(Loss loss, long nowNanos) {
        warnings.put(loss.key(), new Warning(nowNanos, loss.messages));
        log.warn(
                "messages were deleted that a group had not read group={} topic={} messages={}; if the"
                        + " group is still needed, start more of its consumers, raise raft.maxBytes or increase the"
                        + " topic's retention; run 'argosy group describe {}' to see its lag",
                loss.group,
                loss.topic.name(),
                loss.messages,
                ShellQuoting.quoteLast(loss.group));
    }
}
