package io.argosy.broker.leader.retention;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.group.ConsumerGroupViews;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.broker.state.topic.TraceSettings;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.name.ShellQuoting;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports messages that were deleted unread, in admin responses and as warnings on the leader. The counts are
 * in the replicated state. Consumers get no error: they continue with the next retained message.
 */
public final class UnreadDeletionMonitor {

    private static final Logger log = LoggerFactory.getLogger(UnreadDeletionMonitor.class);

    /** The pause as a multiple of a scan's duration. Small brokers count promptly; large ones spend little time. */
    private static final int PAUSE_TO_SCAN_TIME_RATIO = 50;

    private static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

    /** Per consumer group and topic, so that an abandoned consumer group does not flood the server's log file. */
    static final long WARN_INTERVAL_NANOS = TimeUnit.HOURS.toNanos(1);

    /**
     * The number of a topic's messages that were deleted before a consumer group read them.
     */
    public record Loss(String group, TopicView topic, long messages) {}

    /** Identifies the subject of a warning. The group is empty for a {@link TopicLoss}. */
    private record Key(String group, int topicId) {}

    private record Warning(long atNanos, long messages) {}

    private final ConsumerGroupViews groups;
    private final TopicCatalog topics;
    private final TraceSettings traces;
    private final LongSupplier deletionCount;
    private final LongSupplier nanoClock;

    private volatile List<Loss> losses = List.of();
    private volatile List<TopicLoss> topicLosses = List.of();
    private volatile boolean deletionCountsLoaded;

    // Confined to the scanning thread.
    private final Map<Key, Warning> warnings = new HashMap<>();
    private long seenDeletionCount;
    private long nextScanNanos;

    /**
     * Creates the monitor.
     *
     * @param deletionCount a value that changes whenever messages are deleted; 0 if none ever were
     * @param nanoClock a monotonic clock
     */
    public UnreadDeletionMonitor(
            ConsumerGroupViews groups,
            TopicCatalog topics,
            TraceSettings traces,
            LongSupplier deletionCount,
            LongSupplier nanoClock) {
        this.groups = groups;
        this.topics = topics;
        this.traces = traces;
        this.deletionCount = deletionCount;
        this.nanoClock = nanoClock;
        this.deletionCountsLoaded = deletionCount.getAsLong() == 0;
        this.nextScanNanos = nanoClock.getAsLong();
    }

    /** Returns a {@code deletionCount} that also changes when a topic or a consumer group is restored with its losses. */
    public static LongSupplier deletionsAndRestoresOf(ReplicatedState state) {
        return () -> {
            long trims = state.queues().trimCount();
            return trims == 0
                    ? 0
                    : trims
                            + state.topics().settingsChangeCount()
                            + state.consumerGroups().settingsChangeCount();
        };
    }

    /**
     * Returns how many messages were deleted unread, per consumer group and topic, as of the last scan. The largest
     * loss comes first. Callable from any thread.
     */
    public List<Loss> losses() {
        return losses;
    }

    /**
     * Returns how many messages were deleted without a consumer group, per topic, as of
     * the last scan. The largest loss comes first. Callable from any thread.
     */
    public List<TopicLoss> topicLosses() {
        return topicLosses;
    }

    /** Returns false after a restart, until a scan has read the stored counts. Callable from any thread. */
    public boolean hasLoadedDeletionCounts() {
        return deletionCountsLoaded;
    }

    /**
     * Recounts the messages that were deleted unread, if any messages were deleted since the last count. Call it from
     * one thread, which may block on the state store.
     *
     * @param leading whether this replica is the leader; all replicas count losses, but only the leader logs warnings
     * @return the number of warnings that were logged
     */
    public int scan(boolean leading) {
        long startNanos = nanoClock.getAsLong();
        long deletionsNow = deletionCount.getAsLong();
        if (deletionsNow == seenDeletionCount || startNanos - nextScanNanos < 0) {
            return 0;
        }
        seenDeletionCount = deletionsNow;
        topicLosses = topics.all().stream()
                .map(topic -> new TopicLoss(topic, groups.messagesDeletedWithoutConsumerGroup(topic.topicId())))
                .filter(loss -> loss.messages() > 0 && !traces.holdsTraces(loss.topic()))
                .sorted(Comparator.comparingLong(TopicLoss::messages).reversed())
                .toList();
        losses = findLosses();
        deletionCountsLoaded = true;
        long endNanos = nanoClock.getAsLong();
        nextScanNanos = endNanos + Math.min(PAUSE_NANOS_MAX, PAUSE_TO_SCAN_TIME_RATIO * (endNanos - startNanos));
        return leading ? warn(endNanos) : 0;
    }

    private List<Loss> findLosses() {
        List<Loss> found = new ArrayList<>();
        for (String group : groups.groups()) {
            Map<Integer, Long> byTopic = new TreeMap<>();
            groups.group(group)
                    .ifPresent(view -> view.queues().stream()
                            .filter(queue -> queue.deletedUnreadCount() > 0)
                            .forEach(queue -> byTopic.merge(queue.topicId(), queue.deletedUnreadCount(), Long::sum)));
            byTopic.forEach((topicId, messages) -> topics.topic(topicId)
                    .filter(topic -> !traces.holdsTraces(topic))
                    .ifPresent(topic -> found.add(new Loss(group, topic, messages))));
        }
        found.sort(Comparator.comparingLong(Loss::messages).reversed());
        return List.copyOf(found);
    }

    private int warn(long nowNanos) {
        Set<Key> current = new HashSet<>();
        int logged = 0;
        for (Loss loss : losses) {
            Key key = new Key(loss.group, loss.topic.topicId());
            current.add(key);
            if (tryAcquireWarningPermit(key, loss.messages, nowNanos)) {
                logWarning(loss);
                logged++;
            }
        }
        for (TopicLoss loss : topicLosses) {
            Key key = new Key("", loss.topic().topicId());
            current.add(key);
            if (tryAcquireWarningPermit(key, loss.messages(), nowNanos)) {
                logWarning(loss);
                logged++;
            }
        }
        warnings.keySet().retainAll(current);
        return logged;
    }

    /** Returns whether a warning is due, and if so records it as logged. */
    private boolean tryAcquireWarningPermit(Key key, long messages, long nowNanos) {
        Warning last = warnings.get(key);
        boolean due = last == null || (messages > last.messages && nowNanos - last.atNanos >= WARN_INTERVAL_NANOS);
        if (due) {
            warnings.put(key, new Warning(nowNanos, messages));
        }
        return due;
    }

    private static void logWarning(Loss loss) {
        log.warn(
                "messages were deleted that a group had not read group={} topic={} messages={}; if the"
                        + " group is still needed, start more of its consumers, raise the storage limit or increase the"
                        + " topic's retention; run {} to see its lag",
                loss.group,
                loss.topic.name(),
                loss.messages,
                ShellQuoting.inSentence("argosy group describe " + ShellQuoting.quoteLastArgument(loss.group)));
    }

    private static void logWarning(TopicLoss loss) {
        String topic = loss.topic().name();
        log.warn(
                "{} topic={} messages={}; to keep such messages longer, increase the topic's retention or its reserve",
                ResourceNames.isDlqTopic(topic)
                        ? "dead letters were deleted before they were redriven"
                        : "messages were deleted from queues that no consumer group had started to read in this broker group",
                topic,
                loss.messages());
    }
}
