package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.history.MessageScanner;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.ConsumerGroupViews.FirstUnreadOffset;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.OffsetSet;
import io.argosy.broker.state.pending.PendingMessageTable;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.broker.state.topic.TraceSettings;
import io.argosy.wire.name.ResourceNames;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Measures the {@link TopicBacklog} of topics, as applied on this replica. Any thread may call it, and every method may
 * block on the state store.
 *
 * <p>A message is <i>unread</i> if it is not aborted, and a consumer group of its topic has neither acknowledged it nor committed a later
 * offset. A consumer group that reads the topic, in any broker group, but has not started a queue has read nothing there. In a topic without a consumer group,
 * every message is unread. A dead-letter message is unread until it is redriven, even if other consumer groups have read it ({@link
 * TopicView#redriveConsumerGroup}).
 *
 * <p>Deleted consumer groups do not count, nor do broadcast consumers, which keep their offsets themselves. An expired consumer group
 * counts as having read everything, unless {@link TopicView#keepsAbsentConsumerGroups}. Below {@link Feature#FINISHED_MESSAGE_GAPS}, all messages after the first
 * unread one of a queue count as unread, because nothing can delete them.
 */
public final class TopicBacklogs {

    /** {@link #recentBacklogs} never reuses a measurement that took less time than this. */
    private static final long SLOW_MEASUREMENT_THRESHOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** {@link #recentBacklogs} reuses a slower measurement for this multiple of the time that it took. */
    private static final int CACHE_TTL_FACTOR = 20;

    private static final long CACHE_TTL_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

    private record Measurement(List<TopicBacklog> backlogs, long reusableUntilNanos) {}

    private final FeatureLevel features;
    private final TopicTable topics;
    private final QueueIndex queues;
    private final ConsumerGroupTable groups;
    private final PendingMessageTable pending;
    private final Predicate<String> isGroupExpired;
    private final InstantSource clock;
    private final TraceSettings traces;
    private final LongSupplier nanoClock;
    private final OriginProtection origins;
    private final BlockedCuts blockedCuts;
    private final Map<Integer, BacklogMeter> meters = new ConcurrentHashMap<>();

    /** Separate, so that the applier thread never waits for the lock of a meter that reads a file. */
    private final Map<Integer, BacklogMeter> estimatingMeters = new ConcurrentHashMap<>();

    private volatile Measurement lastMeasurement;
    private volatile PeerReaders peerReaders = PeerReaders.NONE;

    /**
     * Creates measurements that read no message, and so cannot tell the origins of dead letters and retries apart.
     *
     * @param isGroupExpired tests whether a consumer group is unused, so that nothing is retained for it
     * @param nanoClock a monotonic clock
     */
    public TopicBacklogs(
            ReplicatedState state, Predicate<String> isGroupExpired, InstantSource clock, LongSupplier nanoClock) {
        this(state, Optional.empty(), isGroupExpired, TraceSettings.DEFAULT, clock, nanoClock);
    }

    public TopicBacklogs(
            ReplicatedState state,
            Optional<MessageLog> log,
            Predicate<String> isGroupExpired,
            TraceSettings traces,
            InstantSource clock,
            LongSupplier nanoClock) {
        this.traces = traces;
        this.features = state.features();
        this.topics = state.topics();
        this.queues = state.queues();
        this.groups = state.consumerGroups();
        this.pending = state.pending();
        this.isGroupExpired = isGroupExpired;
        this.clock = clock;
        this.nanoClock = nanoClock;
        this.blockedCuts = new BlockedCuts(state.transactions(), clock);
        this.origins = new OriginProtection(
                state, log.map(found -> new MessageScanner(state, found)), this::withCurrentProtection);
        this.lastMeasurement = new Measurement(List.of(), nanoClock.getAsLong());
    }

    /** Sets the test of whether the named broker group may have undeletable messages in the named topic. It must not block. */
    public void setPeerTopics(BiPredicate<String, String> mayProtect) {
        origins.setPeerTopics(mayProtect);
    }

    /** Returns whether the topic's dead letters and retries are protected now. Does not block. */
    public boolean hasUndeletableMessages(TopicView topic) {
        return origins.hasProtection(topic);
    }

    public void setPeerReaders(PeerReaders readers) {
        peerReaders = readers;
    }

    /** Returns whether a deletion in the topic is a loss for a consumer group that has no count in this broker group. */
    public boolean hasPeerReader(TopicView topic) {
        return peerReaders.of(topic).need() != PeerReaders.Need.NOTHING;
    }

    /**
     * Returns the consumer groups that read the topic in every broker group, even before they reach it. Each broker group has its
     * own retries and redrives, and a consumer group that starts at the latest message needs no stored one.
     */
    public List<String> readersForPeers(TopicView topic) {
        if (ResourceNames.isRetryTopic(topic.name())) {
            return List.of();
        }
        return groups.consumerGroupsOf(topic.topicId()).stream()
                .filter(group -> !group.startsWith(ResourceNames.REDRIVE_PREFIX)
                        && !ResourceNames.isToolConsumerGroup(group)
                        && !groups.settings(group).startsAtTheEnd())
                .toList();
    }

    private SlowestOffsets slowestOffsetsOfPeerReaders(TopicView topic) {
        var slowest = new SlowestOffsets(topic);
        PeerReaders.Readers readers = peerReaders.of(topic);
        if (readers.need() == PeerReaders.Need.MESSAGES) {
            slowest.addPeerReader(readers.names().stream().findFirst());
        }
        return slowest;
    }

    OriginProtection origins() {
        return origins;
    }

    BlockedCuts blockedCuts() {
        return blockedCuts;
    }

    /**
     * Returns the topic with the retention forever while a grace period or a {@linkplain BlockedCuts blocked cut} keeps all its messages.
     * Traces have no protection.
     */
    TopicView withCurrentProtection(TopicView topic) {
        if (traces.holdsTraces(topic)) {
            return traces.withLimits(topic, clock.millis());
        }
        if (blockedCuts.isUndeletable(topic.topicId())) {
            return topic.withRetention(TopicLimits.RETENTION_FOREVER);
        }
        return !topic.keepsAllWhenFull() && topic.retentionAt(clock.millis()).equals(TopicLimits.RETENTION_FOREVER)
                ? topic.withRetention(TopicLimits.RETENTION_FOREVER)
                : topic;
    }

    /** Returns how many bytes of dead letters and retries would begin to count against the share of a topic that becomes protected. */
    public long unprotectedCopyBytes(TopicView origin, List<TopicBacklog> all) {
        return all.stream()
                .filter(backlog -> OriginProtection.appliesTo(backlog.topic())
                        && backlog.charges().isEmpty())
                .mapToLong(backlog -> origins.unreadBytesFrom(origin, backlog))
                .sum();
    }

    /** Measures one topic now. */
    public TopicBacklog backlogOf(TopicView topic) {
        return measure(topic, slowestOffsets(topic), /* opensFiles= */ true);
    }

    /** Like {@link #backlogOf}, but opens no history file. A size can be wrong by a part of one extent per queue. */
    TopicBacklog estimateBacklogOf(TopicView topic) {
        return measure(topic, slowestOffsets(topic), /* opensFiles= */ false);
    }

    private OffsetSet acknowledgedOffsets(TopicView topic, SlowestOffsets slowest, int queueId) {
        return slowest.group(queueId)
                .map(group -> groups.readByAllOutOfOrder(
                        new GroupQueueKey(group, topic.topicId(), queueId), ignoredGroupsOf(topic)))
                .orElseGet(OffsetSet::new);
    }

    /** Empty for a dead-letter queue, which waits for its redrive even before that has a consumer group. */
    private Optional<String> mostLaggingGroup(
            TopicView topic, SlowestOffsets slowest, Map<Integer, Long> firstUnreadOffsets) {
        if (topic.redriveConsumerGroup().isPresent()) {
            return Optional.empty();
        }
        return slowest.peerReader()
                .or(() -> groups.mostLaggingGroup(topic.topicId(), firstUnreadOffsets, ignoredGroupsOf(topic)));
    }

    /** Returns the test for the consumer groups whose absence has ended their protection in the topic. */
    public Predicate<String> ignoredGroupsOf(TopicView topic) {
        return topic.keepsAbsentConsumerGroups() ? group -> false : isGroupExpired;
    }

    private SlowestOffsets slowestOffsets(TopicView topic) {
        return slowestOffsets(topic, groups.firstUnreadOffsets(topic.topicId()), ignoredGroupsOf(topic));
    }

    /** Returns the size of the messages of all topics, without opening a history file. */
    public long estimateRetainedBytes() {
        return topics.allIncludingDeleted().stream()
                .mapToLong(topic -> estimateBacklogOf(topic).retainedBytes())
                .sum();
    }

    /**
     * Returns the backlog that the topic would have after an offset reset; empty if no read message would become unread.
     *
     * @param offsets the consumer group's new offsets by queue ID; its other queues keep theirs
     */
    public Optional<TopicBacklog> backlogAfterOffsetReset(TopicView topic, String group, Map<Integer, Long> offsets) {
        List<FirstUnreadOffset> unread = new ArrayList<>(groups.firstUnreadOffsets(topic.topicId()));
        SlowestOffsets before = slowestOffsets(topic, unread, ignoredGroupsOf(topic));
        unread.removeIf(first -> first.group().equals(group) && offsets.containsKey(first.queueId()));
        offsets.forEach((queueId, offset) -> unread.add(new FirstUnreadOffset(group, queueId, offset)));
        // The reset is progress, so an expired consumer group counts again.
        SlowestOffsets after =
                slowestOffsets(topic, unread, ignoredGroupsOf(topic).and(name -> !name.equals(group)));
        if (IntStream.range(0, topic.queueCount()).noneMatch(id -> after.offset(id) < before.offset(id))) {
            return Optional.empty();
        }
        // The reset discards the acknowledgements after the new offsets.
        var progress = new BacklogMeter.Progress(after, Optional.empty(), firstUnread -> Optional.empty(), 0);
        return Optional.of(
                measure(new BacklogMeter(queues, topic.topicId(), true), withCurrentProtection(topic), progress));
    }

    private SlowestOffsets slowestOffsets(TopicView topic, List<FirstUnreadOffset> offsets, Predicate<String> ignored) {
        SlowestOffsets slowest = slowestOffsetsOfPeerReaders(topic);
        offsets.stream()
                .collect(Collectors.groupingBy(FirstUnreadOffset::group, TreeMap::new, Collectors.toList()))
                .values()
                .forEach(started -> slowest.add(started, ignored));
        return slowest;
    }

    /** Measures all topics now. They are sorted by name, and followed by the deleted topics that can be restored. */
    public List<TopicBacklog> measureAll() {
        long startNanos = nanoClock.getAsLong();
        Map<Integer, TopicView> byId = new LinkedHashMap<>();
        topics.allIncludingDeleted().stream()
                .sorted(Comparator.comparing(TopicView::isDeleted).thenComparing(TopicView::name))
                .forEach(topic -> byId.put(topic.topicId(), topic));
        meters.keySet().retainAll(byId.keySet());
        estimatingMeters.keySet().retainAll(byId.keySet());
        origins.retainTopics(byId.keySet());
        Map<Integer, SlowestOffsets> slowest = new HashMap<>();
        byId.forEach((topicId, topic) -> slowest.put(topicId, slowestOffsetsOfPeerReaders(topic)));
        for (String group : groups.groups()) {
            groups.unreadByTopic(group).forEach((topicId, started) -> {
                TopicView topic = byId.get(topicId);
                if (topic != null) {
                    Objects.requireNonNull(slowest.get(topicId)).add(started, ignoredGroupsOf(topic));
                }
            });
        }
        List<TopicBacklog> backlogs = byId.values().stream()
                .map(topic -> measure(topic, Objects.requireNonNull(slowest.get(topic.topicId())), true))
                .toList();
        long endNanos = nanoClock.getAsLong();
        long tookNanos = endNanos - startNanos;
        long reuseNanos = tookNanos < SLOW_MEASUREMENT_THRESHOLD_NANOS
                ? 0
                : Math.min(CACHE_TTL_NANOS_MAX, CACHE_TTL_FACTOR * tookNanos);
        lastMeasurement = new Measurement(backlogs, endNanos + reuseNanos);
        return backlogs;
    }

    /**
     * Returns {@link #measureAll} for metrics and status. If measuring is slow, the result is up to 30 seconds old, so that
     * frequent callers use little processor time. The lock makes concurrent callers share one measurement.
     */
    public synchronized List<TopicBacklog> recentBacklogs() {
        Measurement known = lastMeasurement;
        return nanoClock.getAsLong() - known.reusableUntilNanos < 0 ? known.backlogs : measureAll();
    }

    private TopicBacklog measure(TopicView configured, SlowestOffsets slowest, boolean opensFiles) {
        TopicView topic = withCurrentProtection(configured);
        Optional<IntFunction<OffsetSet>> acknowledged = Optional.empty();
        if (features.isOn(Feature.FINISHED_MESSAGE_GAPS) && !topic.keepsAllWhenFull() && !topic.isDeleted()) {
            acknowledged = Optional.of(queueId -> acknowledgedOffsets(topic, slowest, queueId));
        }
        var progress = new BacklogMeter.Progress(
                slowest,
                acknowledged,
                firstUnread -> mostLaggingGroup(topic, slowest, firstUnread),
                meterOf(topic, true).finishedFileBytes());
        TopicBacklog backlog = measure(meterOf(topic, opensFiles), topic, progress);
        if (features.isOn(Feature.HISTORY_FILES) && OriginProtection.appliesTo(topic)) {
            return backlog.withProtection(origins.chargesOf(backlog, opensFiles), origins.protectsPendingOf(backlog));
        }
        return backlog;
    }

    private TopicBacklog measure(BacklogMeter meter, TopicView topic, BacklogMeter.Progress progress) {
        return meter.measure(
                topic, progress, pendingBytesOf(topic), features.isOn(Feature.RESERVES), traces.holdsTraces(topic));
    }

    long pendingBytesOf(TopicView topic) {
        return features.isOn(Feature.HISTORY_FILES) ? pending.bytesOf(topic.topicId()) : 0;
    }

    private BacklogMeter meterOf(TopicView topic, boolean opensFiles) {
        return (opensFiles ? meters : estimatingMeters)
                .computeIfAbsent(topic.topicId(), topicId -> new BacklogMeter(queues, topicId, opensFiles));
    }
}
