package io.argosy.broker.leader.leases;

import io.argosy.broker.state.filter.MessageFilter;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Tracks the message filters that one consumer group uses for one topic, and which messages of each queue match them.
 * It costs nothing while no client uses a filter. Runs on the event loop.
 *
 * <p>A filter stays in effect for a configured period after its last client has left, in case that client returns. The
 * code calls such a filter "absent", and one that is in use "present".
 *
 * <p>A message that matches no filter in effect is skipped as if it were acknowledged. Any other message waits for a
 * client with a matching filter. If that client has left, the waiting message does not block later ones.
 */
final class SubscriptionFilters {

    /**
     * The message filters that are in effect for one consumer group in one topic.
     *
     * @param onlineConsumerFilters the filters of clients that are alive or may be restarting
     * @param offlineConsumerFilters the filters that no client uses any more, but that stay in effect for a while in case their clients
     *     return
     */
    record ActiveFilters(Set<MessageFilter> onlineConsumerFilters, Set<MessageFilter> offlineConsumerFilters) {

        ActiveFilters {
            onlineConsumerFilters = orderedCopy(onlineConsumerFilters);
            offlineConsumerFilters = orderedCopy(offlineConsumerFilters);
        }

        /** Returns an unmodifiable copy. Avoids {@link Set#copyOf}, whose order differs between JVM runs. */
        private static Set<MessageFilter> orderedCopy(Set<MessageFilter> filters) {
            return filters.isEmpty() ? Set.of() : Collections.unmodifiableSet(new LinkedHashSet<>(filters));
        }
    }

    /**
     * The services that filtered delivery needs: it supplies the consumer group's message filters, searches queues for
     * matching messages, and reports skipped messages.
     */
    interface FilterEnvironment {

        /**
         * Returns the message filters of all clients in the consumer group that read the topic. Returns empty while the
         * filter of some client is unknown.
         *
         * @param filterByClient the filters from the clients' latest receive requests
         */
        Optional<ActiveFilters> activeFilters(Collection<MessageFilter> filterByClient);

        void onUnfilteredSubscription();

        /** Once a filter is stored, the next leader knows only of stored ones, so unfiltered use must be stored too. */
        boolean hasStoredFilters();

        /** Scans on up to {@code limit}. Reports asynchronously to {@link SubscriptionDispatcher#onFilterScanCompleted}. */
        void scan(int queueId, FilterMatchOffsets matches, long limit);

        /** Reports the range's message groups asynchronously to {@link SubscriptionDispatcher#onMessageGroupsScanned}. */
        void scanMessageGroups(int queueId, long from, long limit);

        /**
         * Returns the queue's minimum offset. If that is above {@code from}, a later task drops the deleted messages. They
         * match no filter, but skipping them would count them as read.
         */
        long dropDeleted(int queueId, long from);

        /** Reports that a message is skipped instead of redelivered, because no filter matches it any more. */
        void onUnmatchedRedeliverySkipped(int queueId, long offset);

        /** Reports that messages below the offset, kept for departed consumers, were skipped for lack of memory. */
        void onOfflineConsumerBacklogEvicted(int queueId, long before);
    }

    /**
     * For one queue, the offsets that match each of a consumer group's message filters.
     *
     * @param onlineConsumerMatches one entry for each filter of a connected consumer; never empty
     * @param offlineConsumerMatches one entry for each filter that is still in effect although its consumers have left
     */
    record QueueMatches(
            List<FilterMatchOffsets> onlineConsumerMatches, List<FilterMatchOffsets> offlineConsumerMatches) {

        /** Returns the offset up to which the queue has been scanned for all filters of connected consumers. */
        long onlineFiltersScanEndOffset() {
            return scannedUpTo(onlineConsumerMatches);
        }

        /** Returns the offset up to which all filters are scanned, including those of departed consumers. */
        long scannedUpTo() {
            return Math.min(scannedUpTo(onlineConsumerMatches), scannedUpTo(offlineConsumerMatches));
        }

        /** Returns whether some connected consumer has no message filter, in which case no message may be skipped. */
        boolean acceptsAll() {
            return onlineConsumerMatches.stream().anyMatch(matches -> matches.filter.matchesAll());
        }

        long nextMatch(long from, long limit) {
            long wanted = limit;
            for (FilterMatchOffsets matches : onlineConsumerMatches) {
                wanted = matches.nextMatch(from, wanted);
            }
            for (FilterMatchOffsets matches : offlineConsumerMatches) {
                wanted = matches.nextMatch(from, wanted);
            }
            return wanted;
        }

        QueueMatches withoutOfflineConsumers() {
            return new QueueMatches(onlineConsumerMatches, List.of());
        }

        private static long scannedUpTo(List<FilterMatchOffsets> all) {
            return all.stream()
                    .mapToLong(FilterMatchOffsets::scanEndOffset)
                    .min()
                    .orElse(Long.MAX_VALUE);
        }
    }

    /** A scan may run this many offsets past the first unacknowledged match, even if its memory is exhausted. */
    private static final int SCAN_SPAN_MIN = 65_536;

    private final FilterEnvironment environment;
    private final MemoryCharge memory;
    /** The filter of each client's latest receive request. */
    private final Map<String, MessageFilter> filterByClient = new HashMap<>();

    private final Map<Integer, Map<MessageFilter, FilterMatchOffsets>> onlineConsumerMatchesByQueue = new HashMap<>();
    /**
     * For each queue ID, the matching offsets of the filters that no connected consumer uses any more. These offsets
     * are needed only to decide which messages to skip, and are then discarded. If such a consumer returns, the queue
     * is searched again.
     */
    private final Map<Integer, Map<MessageFilter, FilterMatchOffsets>> offlineConsumerMatchesByQueue = new HashMap<>();

    private ActiveFilters evaluatedFilters = new ActiveFilters(Set.of(), Set.of());
    private int filteringClientCount;
    /** Incremented whenever the set of filters changes, so that each queue's backlog is checked again. */
    private int filterSetVersion = 1;

    SubscriptionFilters(FilterEnvironment environment, MemoryCharge memory) {
        this.environment = environment;
        this.memory = memory;
    }

    boolean hasFilters() {
        return filteringClientCount > 0;
    }

    void setFilter(String clientId, MessageFilter filter) {
        MessageFilter before = filterByClient.put(clientId, filter);
        filteringClientCount += (filter.matchesAll() ? 0 : 1) - (before == null || before.matchesAll() ? 0 : 1);
        if (filter.matchesAll()) {
            environment.onUnfilteredSubscription();
        }
        if (!filter.matchesAll() || environment.hasStoredFilters()) {
            // The result is unused: the call records that this filter is in use, which must happen even if the topic
            // has no messages yet.
            environment.activeFilters(filterByClient.values());
        }
    }

    void onClientGone(String clientId) {
        MessageFilter before = filterByClient.remove(clientId);
        if (before != null && !before.matchesAll()) {
            filteringClientCount--;
        }
    }

    /** Returns the offsets in the queue that are known so far to match the filter. */
    FilterMatchOffsets matchesOf(QueueDeliveryState queue, MessageFilter filter) {
        return matchesOf(onlineConsumerMatchesByQueue, queue, filter);
    }

    private FilterMatchOffsets matchesOf(
            Map<Integer, Map<MessageFilter, FilterMatchOffsets>> known,
            QueueDeliveryState queue,
            MessageFilter filter) {
        FilterMatchOffsets matches = known.computeIfAbsent(queue.key.queueId(), id -> new HashMap<>())
                .computeIfAbsent(filter, first -> new FilterMatchOffsets(first, queue.progress.baseOffset(), memory));
        matches.removeAcked(queue.progress);
        return matches;
    }

    /**
     * Starts searching further in the queue for messages that match a filter, unless a search is already running or has
     * reached offset {@code limit}.
     *
     * @return false if there is no memory to store more matches
     */
    boolean scanForMoreMatches(QueueDeliveryState queue, FilterMatchOffsets matches, long limit) {
        if (matches.scanning || matches.scanEndOffset() >= limit) {
            return true;
        }
        matches.removeAcked(queue.progress);
        if (memory.isFull() && matches.scanEndOffset() - matches.lowestMatch() >= SCAN_SPAN_MIN) {
            return false;
        }
        matches.scanning = true;
        environment.scan(queue.key.queueId(), matches, limit);
        return true;
    }

    /**
     * Returns the offsets found so far in the queue that match each of the consumer group's filters. Returns empty if
     * those filters are unknown.
     *
     * <p>Each filter has its own search through the queue, and this method also resumes the searches that lag behind
     * the others. Outside FIFO topics, a connected consumer's search is not resumed while it still has undelivered
     * matches.
     */
    Optional<QueueMatches> matches(QueueDeliveryState queue, long limit) {
        ActiveFilters audience = environment
                .activeFilters(filterByClient.values())
                .filter(known -> !known.onlineConsumerFilters.isEmpty())
                .orElse(null);
        if (audience == null) {
            return Optional.empty();
        }
        if (!audience.equals(evaluatedFilters)) {
            evaluatedFilters = audience;
            onlineConsumerMatchesByQueue
                    .values()
                    .forEach(known -> retainOnly(known, evaluatedFilters.onlineConsumerFilters));
            offlineConsumerMatchesByQueue.values().forEach(known -> retainOnly(known, Set.of()));
            filterSetVersion++;
        }
        if (queue.filterSetVersion != filterSetVersion) {
            queue.filterSetVersion = filterSetVersion;
            queue.unmatchedSkippedUpToOffset = 0;
        }
        QueueMatches matches = new QueueMatches(
                audience.onlineConsumerFilters.stream()
                        .map(filter -> matchesOf(queue, filter))
                        .toList(),
                audience.offlineConsumerFilters.stream()
                        .map(filter -> matchesOf(offlineConsumerMatchesByQueue, queue, filter))
                        .toList());
        if (audience.onlineConsumerFilters.stream().anyMatch(MessageFilter::matchesAll)) {
            return Optional.of(matches);
        }
        long furthest = matches.onlineConsumerMatches.stream()
                .mapToLong(FilterMatchOffsets::scanEndOffset)
                .max()
                .orElse(0);
        matches.onlineConsumerMatches.stream()
                .filter(ahead -> ahead.scanEndOffset() < furthest
                        && (queue.fifoScheduler.isPresent()
                                || ahead.nextUndelivered().isEmpty()))
                .forEach(ahead -> scanForMoreMatches(queue, ahead, limit));
        matches.offlineConsumerMatches.stream()
                .filter(ahead -> ahead.scanEndOffset() < furthest)
                .forEach(ahead -> scanForMoreMatches(queue, ahead, limit));
        return Optional.of(matches);
    }

    private static void retainOnly(Map<MessageFilter, FilterMatchOffsets> known, Set<MessageFilter> filters) {
        known.values().removeIf(matches -> {
            boolean over = !filters.contains(matches.filter);
            if (over) {
                matches.drop();
            }
            return over;
        });
    }
}
