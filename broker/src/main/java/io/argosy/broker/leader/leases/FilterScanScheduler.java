package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.leases.FilterScanner.ScanResult;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.store.StoreClosedException;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ResourceNames;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines which message filters the consumers of one consumer group use for one topic, and runs the
 * {@link FilterScanner} searches for matching messages on worker threads. Runs on the event loop.
 */
final class FilterScanScheduler implements SubscriptionFilters.FilterEnvironment {

    private static final Logger log = LoggerFactory.getLogger(FilterScanScheduler.class);

    private static final int MATCHES_MAX = 1024;
    private static final long BYTES_MAX = 4 << 20;
    private static final long FILTER_CACHE_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** Filters are polled, because they can change without an event, as when a client stops responding. */
    private static final long REEVALUATE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long STORE_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final LeaseContext context;
    private final EventLoop loop;
    private final OfflineFilterTracker offlineFilters;
    private final String group;
    private final TopicView topic;
    private Optional<LeaderSubscriptions.ActiveSubscription> subscription = Optional.empty();
    /** Empty while the filter of some live client is unknown. */
    private Optional<SubscriptionFilters.ActiveFilters> activeFilters = Optional.empty();

    private Set<MessageFilter> requestedFilters = Set.of();
    private long filterCacheExpiryNanos;
    private boolean scheduled;

    FilterScanScheduler(LeaseContext context, String group, TopicView topic) {
        this.context = context;
        this.loop = context.loop();
        this.offlineFilters = new OfflineFilterTracker(
                context,
                group,
                topic.topicId(),
                bytes -> subscription.ifPresent(active -> active.chargeConsumingUser(bytes)));
        this.group = group;
        this.topic = topic;
        this.filterCacheExpiryNanos = loop.nanoTime();
    }

    void attach(LeaderSubscriptions.ActiveSubscription to) {
        subscription = Optional.of(to);
    }

    /**
     * Replicates the filters of the consumer group's first consumers of the topic, and then runs the action, which stores
     * the start offsets. A leader that finds start offsets without a filter must assume an unfiltered consumer.
     */
    void storeFirstFilters(Set<MessageFilter> requested, Runnable action) {
        Set<MessageFilter> present =
                new HashSet<>(context.liveness().filters(group, topic.name()).orElse(Set.of()));
        present.addAll(requested);
        if (!context.deliverySettings().isFilterRetentionEnabled()
                || present.stream().allMatch(MessageFilter::matchesAll)) {
            action.run();
            return;
        }
        Runnable retry = () -> loop.scheduleAt(
                loop.nanoTime() + STORE_RETRY_NANOS, () -> runIfOpen(still -> storeFirstFilters(requested, action)));
        Consumer<Outcome<Object>> onStored = outcome -> loop.execute(outcome.isDone() ? action : retry);
        // The consumer group may still be waiting for its creation, before which the state ignores its filters.
        context.replicator().onCommit(created -> {
            if (created.isDone()) {
                runIfOpen(still -> offlineFilters.store(present, onStored));
            } else {
                retry.run();
            }
        });
    }

    @Override
    public void onUnfilteredSubscription() {
        offlineFilters.onUnfilteredSubscription();
    }

    @Override
    public boolean hasStoredFilters() {
        return !context.groupTable().retainedFilters(group, topic.topicId()).isEmpty();
    }

    @Override
    public Optional<SubscriptionFilters.ActiveFilters> activeFilters(Collection<MessageFilter> askedNow) {
        if (group.startsWith(ResourceNames.REDRIVE_PREFIX)) {
            // This internal consumer group tracks which dead-letter messages an operator has re-published. Report no
            // filters for it, so that no message is skipped. A message that does not match the filter of one operator
            // command must stay available for later commands.
            return Optional.empty();
        }
        scheduleFilterReevaluation();
        Set<MessageFilter> newest = new HashSet<>(askedNow);
        if (loop.nanoTime() - filterCacheExpiryNanos >= 0 || !newest.equals(requestedFilters)) {
            requestedFilters = newest;
            Optional<Set<MessageFilter>> living = context.liveness().filters(group, topic.name());
            Set<MessageFilter> present = new HashSet<>(living.orElse(Set.of()));
            present.addAll(requestedFilters);
            Set<MessageFilter> absent = offlineFilters.update(present, living.isPresent());
            activeFilters = living.map(known -> classify(present, absent));
            filterCacheExpiryNanos = loop.nanoTime() + FILTER_CACHE_NANOS;
        }
        return activeFilters;
    }

    /**
     * The messages of a consumer that has just left keep their position in their message groups. A new leader cannot
     * tell which consumers these are, because replicated times of last use are coarse, so it waits for all of them.
     */
    private SubscriptionFilters.ActiveFilters classify(Set<MessageFilter> present, Set<MessageFilter> absent) {
        if (topic.isFifo() && context.liveness().mayOmitRecentClients()) {
            Set<MessageFilter> all = new HashSet<>(present);
            all.addAll(absent);
            return new SubscriptionFilters.ActiveFilters(all, Set.of());
        }
        return new SubscriptionFilters.ActiveFilters(present, absent);
    }

    /** Each check schedules the next through {@link #activeFilters}, so checks stop when no backlog is left. */
    private void scheduleFilterReevaluation() {
        if (!scheduled) {
            scheduled = true;
            loop.scheduleAt(loop.nanoTime() + REEVALUATE_NANOS, () -> {
                scheduled = false;
                runIfOpen(opened -> {
                    opened.subscription.reapplyFilters();
                    opened.wake();
                });
            });
        }
    }

    @Override
    public void scan(int queueId, FilterMatchOffsets matches, long limit) {
        long from = matches.scanEndOffset();
        context.workers().execute(() -> {
            CompletableFuture<ScanResult> sight;
            try {
                sight = context.scanner()
                        .scanQueue(topic.topicId(), queueId, matches.filter, from, limit, MATCHES_MAX, BYTES_MAX);
            } catch (StoreClosedException e) {
                return; // The replica is stopping, so the event loop no longer accepts the result of the scan.
            } catch (RuntimeException e) {
                sight = CompletableFuture.failedFuture(e);
            }
            CompletableFuture<ScanResult> _ = sight.whenComplete(
                    (found, failure) -> loop.execute(() -> onScanned(queueId, matches, limit, found, failure)));
        });
    }

    @Override
    public void scanMessageGroups(int queueId, long from, long limit) {
        context.workers().execute(() -> {
            try {
                FilterScanner.GroupHashes sight =
                        context.scanner().readMessageGroupHashes(topic.topicId(), queueId, from, limit);
                loop.execute(() -> runIfOpen(opened -> {
                    opened.subscription.onMessageGroupsScanned(
                            queueId, sight.minOffset(), sight.firstOffset(), sight.hashes());
                    opened.wake();
                }));
            } catch (FileNotCachedException e) {
                afterDownload(e, () -> scanMessageGroups(queueId, from, limit));
            } catch (StoreClosedException e) {
                log.debug("message group lookup ended by shutdown topic={}", topic.name());
            } catch (RuntimeException e) {
                log.warn(
                        "message groups cannot be looked up now, trying again topic={} queueId={}",
                        topic.name(),
                        queueId,
                        e);
                loop.execute(() -> loop.scheduleAt(
                        loop.nanoTime() + RETRY_NANOS,
                        () -> runIfOpen(opened -> scanMessageGroups(queueId, from, limit))));
            }
        });
    }

    private void afterDownload(FileNotCachedException miss, Runnable action) {
        var _ = miss.download().thenRunAsync(() -> runIfOpen(opened -> action.run()), loop::execute);
    }

    private void runIfOpen(Consumer<LeaderSubscriptions.ActiveSubscription> action) {
        subscription.filter(opened -> !opened.closed()).ifPresent(action);
    }

    @Override
    public long dropDeleted(int queueId, long from) {
        long minOffset = context.queueMessages().minOffset(topic.topicId(), queueId);
        if (from < minOffset) {
            loop.execute(() -> runIfOpen(opened -> {
                opened.subscription.leases.dropBelow(queueId, minOffset);
                opened.wake();
            }));
        }
        return minOffset;
    }

    @Override
    public void onUnmatchedRedeliverySkipped(int queueId, long offset) {
        log.warn(
                "skipping a delivered, unacknowledged message that was compacted or no longer matches the filter of any"
                        + " consumer group={} topic={} queueId={} offset={}",
                group,
                topic.name(),
                queueId,
                offset);
    }

    @Override
    public void onOfflineConsumerBacklogEvicted(int queueId, long before) {
        log.warn(
                "no memory to keep messages for disconnected consumers; skipping them group={} topic={}"
                        + " queueId={} before={}",
                group,
                topic.name(),
                queueId,
                before);
    }

    private void onScanned(
            int queueId,
            FilterMatchOffsets matches,
            long limit,
            @Nullable ScanResult found,
            @Nullable Throwable failure) {
        LeaderSubscriptions.ActiveSubscription opened = subscription.orElseThrow();
        if (opened.closed()) {
            return;
        }
        if (found == null) {
            FileNotCachedException miss = FileNotCachedException.in(failure).orElse(null);
            if (miss != null) {
                afterDownload(miss, () -> scan(queueId, matches, limit));
            } else {
                log.warn(
                        "messages cannot be read for a filter now, trying again group={} topic={} queueId={} offset={}",
                        group,
                        topic.name(),
                        queueId,
                        matches.scanEndOffset(),
                        failure);
                loop.scheduleAt(loop.nanoTime() + RETRY_NANOS, () -> runIfOpen(still -> scan(queueId, matches, limit)));
            }
            matches.expectsMatches = false;
            opened.wake();
            return;
        }
        List<Long> offsets = found.matches().stream().map(StoredMessage::offset).toList();
        opened.subscription.onFilterScanCompleted(queueId, matches, found.endOffset(), offsets);
        opened.wake();
    }
}
