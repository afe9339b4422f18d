package io.argosy.broker.leader.leases;

import io.argosy.broker.state.command.RetainedFilter;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.topic.TopicView;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the backlog of message filters whose consumers have all disconnected, so that operators can see it. Messages
 * that match such a filter are kept in case a consumer returns. Reads this replica's copy of the replicated state. Used
 * by one thread at a time.
 */
public final class OfflineFilterBacklogCounter {

    private static final Logger log = LoggerFactory.getLogger(OfflineFilterBacklogCounter.class);

    /** Counting of a filter's backlog stops once this many matching messages are found. */
    private static final int COUNTED_MESSAGES_MAX = 10_000;

    /** Per operator request, for all filters together. Each scan reads a few megabytes at most. */
    private static final int SCANS_MAX = 64;

    private static final int MATCHES_MAX = 1024;
    private static final long BYTES_MAX = 4 << 20;

    /**
     * The number of backlog messages counted so far for one filter in one topic, and the queues that remain to be
     * scanned.
     */
    private static final class FilterCount {
        final TopicView topic;
        final RetainedFilter retained;
        final MessageFilter filter;
        final Deque<Integer> queues = new ArrayDeque<>();
        long nextOffset;
        long messages;
        boolean truncated;

        FilterCount(TopicView topic, RetainedFilter retained, MessageFilter filter) {
            this.topic = topic;
            this.retained = retained;
            this.filter = filter;
        }
    }

    private final LeaseContext leases;
    private final String group;
    private final Consumer<List<OfflineFilterBacklog>> callback;
    private final List<FilterCount> counts = new ArrayList<>();
    private int scansLeft = SCANS_MAX;

    private OfflineFilterBacklogCounter(
            LeaseContext leases, String group, Consumer<List<OfflineFilterBacklog>> callback) {
        this.leases = leases;
        this.group = group;
        this.callback = callback;
    }

    /**
     * Counts the backlog of each message filter that is still in effect for the consumer group although no connected
     * consumer uses it. Responds immediately if there is no such filter, or if the connected consumers' filters are
     * unknown. Thread-safe.
     */
    public static void count(LeaseContext leases, String group, Consumer<List<OfflineFilterBacklog>> callback) {
        OfflineFilterBacklogCounter retained = new OfflineFilterBacklogCounter(leases, group, callback);
        for (TopicView topic : leases.topics().all()) {
            retained.counts.addAll(findOfflineFilters(leases, group, topic));
        }
        if (retained.counts.isEmpty()) {
            callback.accept(List.of());
        } else {
            leases.workers().execute(() -> retained.countFrom(0));
        }
    }

    /**
     * Returns how many of the consumer group's message filters for the topic are still in effect although no connected
     * consumer uses them. Returns 0 while the connected consumers' filters are unknown, as after a leader change. Reads
     * no messages. Thread-safe.
     */
    public static int countFilters(LeaseContext leases, String group, TopicView topic) {
        return findOfflineFilters(leases, group, topic).size();
    }

    private static List<FilterCount> findOfflineFilters(LeaseContext leases, String group, TopicView topic) {
        List<FilterCount> counts = new ArrayList<>();
        List<RetainedFilter> stored = leases.groupTable().retainedFilters(group, topic.topicId());
        if (stored.isEmpty()) {
            return counts;
        }
        Optional<Set<MessageFilter>> present = leases.liveness().filters(group, topic.name());
        if (present.isEmpty()) {
            return counts;
        }
        long keepMillis = leases.deliverySettings().filterRetention(group).toMillis();
        long nowMillis = leases.clock().millis();
        for (RetainedFilter retained : stored) {
            MessageFilter.ofRetained(retained)
                    .filter(filter -> !present.get().contains(filter)
                            && !OfflineFilterTracker.isExpired(retained.lastUsedMillis(), nowMillis, keepMillis))
                    .ifPresent(filter -> {
                        FilterCount count = new FilterCount(topic, retained, filter);
                        leases.groupTable().group(group).stream()
                                .flatMap(view -> view.queues().stream())
                                .filter(queue -> queue.topicId() == topic.topicId())
                                .map(QueueView::queueId)
                                .forEach(count.queues::add);
                        counts.add(count);
                    });
        }
        return counts;
    }

    private void countFrom(int at) {
        if (at == counts.size()) {
            callback.accept(counts.stream()
                    .map(count -> new OfflineFilterBacklog(
                            count.topic.name(), count.retained, count.messages, count.truncated))
                    .toList());
            return;
        }
        FilterCount count = counts.get(at);
        Integer queueId = count.queues.peekFirst();
        if (queueId == null) {
            countFrom(at + 1);
        } else if (scansLeft == 0 || count.messages >= COUNTED_MESSAGES_MAX) {
            count.truncated = true;
            countFrom(at + 1);
        } else {
            scansLeft--;
            scan(at, count, queueId);
        }
    }

    private void scan(int at, FilterCount count, int queueId) {
        int topicId = count.topic.topicId();
        QueueProgress progress = leases.groupTable()
                .copyProgress(new GroupQueueKey(group, topicId, queueId))
                .orElseGet(QueueProgress::new);
        long end = leases.queueMessages().stableOffset(topicId, queueId);
        CompletableFuture<?> _ = leases.scanner()
                .scanQueue(
                        topicId,
                        queueId,
                        count.filter,
                        progress.nextUnacked(count.nextOffset),
                        end,
                        MATCHES_MAX,
                        BYTES_MAX)
                .whenComplete((sight, failure) -> {
                    if (sight == null) {
                        log.warn(
                                "messages cannot be counted now topic={} queueId={}",
                                count.topic.name(),
                                queueId,
                                failure);
                        count.truncated = true;
                    } else {
                        count.messages += sight.matches().stream()
                                .filter(message -> !progress.isAcked(message.offset()))
                                .count();
                        count.nextOffset = sight.endOffset();
                    }
                    if (sight == null || sight.endOffset() >= end) {
                        count.queues.pollFirst();
                        count.nextOffset = 0;
                    }
                    countFrom(at);
                });
    }
}
