package io.argosy.broker.log.search;

import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.pending.PendingMessageTable;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.EntryType;
import io.argosy.raft.RaftNode;
import io.argosy.wire.name.ResourceNames;
import io.grpc.Context;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Searches this replica's messages by ID, key or topic. Searches block on disk I/O. Results are paged, and each page is
 * limited in search time and in bytes read.
 */
public final class MessageSearch {

    /** The maximum number of log bytes that a search reads for one page of results. */
    private static final long BYTES_MAX = 256L << 20;

    private static final Duration SEARCH_DURATION_MAX = Duration.ofSeconds(2);

    /** The position before the first message ever stored. */
    static final SearchPosition LOG_START = SearchPosition.before(0);

    /** A search stops when one fifth of the caller's time is left, so that the response arrives in time. */
    private static final int DEADLINE_MARGIN_DIVISOR = 5;

    private static final Duration HISTORY_SEARCH_TIMEOUT_DEFAULT = Duration.ofSeconds(8);

    /**
     * One page of search results.
     *
     * @param nextPageToken the token of the next page; empty after the last page
     * @param readBytes the number of log bytes read
     * @param diskBytes the part of {@code readBytes} that was not in the broker's cache
     * @param logEndPageToken the token of the log's end at the time of the search, from which a caller can poll for new messages
     * @param skippedOffloaded whether offloaded messages were left out, because the query has no time range that covers them
     * @param awaitsDownload whether the page has ended early, because the next one needs an offloaded file
     */
    public record Page(
            List<MessageSearchHit> messages,
            String nextPageToken,
            long readBytes,
            long diskBytes,
            String logEndPageToken,
            boolean skippedOffloaded,
            boolean awaitsDownload) {
        public Page {
            messages = List.copyOf(messages);
        }
    }

    /** The stored state that a search reads. */
    public record SearchSources(
            TopicCatalog topics, QueueIndex queues, QueueReader reader, PendingMessageTable pendingTable) {}

    private final LogIndexer index;
    private final RaftNode node;
    private final MessageLog log;
    private final SearchSources sources;
    private final LongSupplier nanoClock;
    private final EntryMessageExtractor messageExtractor;
    private final TrimmedMessageSearch trimmedMessageSearch;
    private final TopicMessagePager topicPages;

    public MessageSearch(
            LogIndexer index, RaftNode node, MessageLog log, SearchSources sources, LongSupplier nanoClock) {
        this.index = index;
        this.node = node;
        this.log = log;
        this.sources = sources;
        this.nanoClock = nanoClock;
        this.messageExtractor = new EntryMessageExtractor(sources.topics, sources.queues);
        this.topicPages = new TopicMessagePager(sources.queues, sources.reader);
        this.trimmedMessageSearch = new TrimmedMessageSearch(
                new TrimmedPendingSearch(sources.pendingTable),
                new CopiedMessageSearch(sources.queues, topicPages, new RecentFileMatches()));
    }

    /**
     * Returns one page of the messages that match the query.
     *
     * @throws IllegalArgumentException if the query's continuation token is invalid
     * @throws FileNotCachedException if the caller must repeat the call after a download
     */
    public Page find(MessageSearchQuery query) {
        Optional<SearchPosition> next =
                query.pageToken().isEmpty() ? Optional.empty() : SearchPosition.parse(query.pageToken());
        if (next.isEmpty() && !query.pageToken().isEmpty()) {
            throw new IllegalArgumentException(
                    "'" + query.pageToken() + "' is not a valid position to continue the search from");
        }
        long applied = appliedIndex();
        // A client that follows a topic continues at the end, so the end must not pass records that are committed
        // later.
        SearchPosition end = SearchPosition.after(
                query.newestFirst() || !query.id().isEmpty() || query.withHeldBack()
                        ? applied
                        : Math.min(applied, sources.queues.transactions().oldestBeginIndexOf(query.topicIds())));
        // The continuation token may point beyond this replica's applied log, because the replica may have just
        // restarted.
        boolean isAhead = next.filter(at -> at.compareTo(end) > 0).isPresent();
        Page page;
        try {
            page = find(query, isAhead ? Optional.of(end) : next, end);
        } catch (FileNotCachedException e) {
            throw e;
        } catch (RaftNode.CorruptEntryException e) {
            throw new RaftNode.NotCommittedException(
                    String.valueOf(e.getMessage())); // The caller tries another replica.
        } catch (CompletionException e) {
            throw e.getCause() instanceof RaftNode.NotCommittedException unreadable ? unreadable : e;
        }
        SearchPosition after = isAhead && !query.newestFirst() ? next.get() : end;
        return new Page(
                page.messages(),
                page.nextPageToken(),
                page.readBytes(),
                page.diskBytes(),
                after.toString(),
                page.skippedOffloaded(),
                page.awaitsDownload());
    }

    private Page find(MessageSearchQuery query, Optional<SearchPosition> next, SearchPosition end) {
        if (!query.id().isEmpty()) {
            return findById(query, next, end);
        }
        if (query.key().isPresent()) {
            return findByKey(query, next, end);
        }
        long endNanos = nanoClock.getAsLong() + SEARCH_DURATION_MAX.toNanos();
        // The commands for dead letters list the whole queue, with a filter.
        boolean readsInSequence =
                query.filter().matchesAll() || ResourceNames.isDlqTopic(sources.topics.nameOf(query.topicId()));
        return topicPages.readPage(
                query,
                OffloadedScope.of(query, readsInSequence),
                sources.topics.topic(query.topicId()).map(TopicView::queueCount).orElse(0),
                next,
                end,
                bytes -> bytes >= BYTES_MAX || nanoClock.getAsLong() - endNanos >= 0);
    }

    /** Starts at the time encoded in the ID. Falls back to earlier entries, as the producer's clock may be off. */
    private Page findById(MessageSearchQuery query, Optional<SearchPosition> next, SearchPosition end) {
        IndexedLogScanner search = newScanner();
        OffloadedScope scope = OffloadedScope.of(query, /* readsInSequence= */ false);
        SearchPageBuilder page = new SearchPageBuilder(query, scope);
        long begin = earliestIndex(query.id());
        SearchMatcher matcher = SearchMatcher.forMessageId(query.id());
        if (next.isEmpty() || next.get().logIndex() >= begin) {
            Optional<SearchPosition> rest = visitMatches(
                    search, matcher, scope, next.orElse(SearchPosition.before(begin)), end, collector(page));
            if (rest.isPresent() || !page.isEmpty()) {
                return buildPage(page, search, rest);
            }
        }
        SearchPosition from = next.filter(at -> at.logIndex() < begin).orElse(SearchPosition.before(begin));
        return buildPage(page, search, visitMatches(search, matcher, scope, from, LOG_START, collector(page)));
    }

    /**
     * Visits the matching messages between two log positions, in either direction. This includes the messages
     * that only the state store still has.
     *
     * @param visitor returns false to stop the search
     * @return the position at which to resume if the search reached its time or byte limit
     */
    Optional<SearchPosition> visitMatches(
            IndexedLogScanner search,
            SearchMatcher matcher,
            OffloadedScope scope,
            SearchPosition from,
            SearchPosition to,
            Predicate<MessageLogOccurrence> visitor) {
        long first = firstIndex();
        SearchPosition border = SearchPosition.before(first);
        boolean[] enough = {false};
        Predicate<MessageLogOccurrence> noting = occurrence -> {
            enough[0] = !visitor.test(occurrence);
            return !enough[0];
        };
        boolean upwards = from.compareTo(to) <= 0;
        for (boolean inLog : List.of(!upwards, upwards)) {
            SearchPosition begin = inLog ? laterOf(from, border) : earlierOf(from, border);
            SearchPosition end = inLog ? laterOf(to, border) : earlierOf(to, border);
            if (begin.equals(end) || (!inLog && first == 1)) {
                continue; // Skip the state store: the log was never trimmed, so it has all messages.
            }
            Optional<SearchPosition> rest = inLog
                    ? search.visitMessages(messageExtractor, matcher, begin, end, noting)
                    : trimmedMessageSearch.visitMessages(matcher, scope, begin, end, search::isLimitReached, noting);
            if (rest.isPresent() || enough[0]) {
                return rest;
            }
        }
        return Optional.empty();
    }

    private static SearchPosition laterOf(SearchPosition one, SearchPosition other) {
        return one.compareTo(other) >= 0 ? one : other;
    }

    private static SearchPosition earlierOf(SearchPosition one, SearchPosition other) {
        return one.compareTo(other) <= 0 ? one : other;
    }

    /** Estimates the earliest log index that can contain the message, from the time encoded in its ID. */
    long earliestIndex(String id) {
        OptionalLong createdMillis = OffloadedScope.createdMillis(id);
        if (createdMillis.isEmpty()) {
            return LOG_START.logIndex();
        }
        long earliest =
                Math.min(appliedIndex(), indexAtTime(createdMillis.getAsLong() - OffloadedScope.CLOCK_SKEW_MILLIS));
        // A message that may be older than the log can be in a history file, and have a dead-letter copy in the log.
        return earliest <= firstIndex() ? LOG_START.logIndex() : earliest;
    }

    private Page findByKey(MessageSearchQuery query, Optional<SearchPosition> next, SearchPosition end) {
        IndexedLogScanner search = newScanner();
        OffloadedScope scope = OffloadedScope.of(query, /* readsInSequence= */ false);
        SearchPageBuilder page = new SearchPageBuilder(query, scope);
        long first = firstIndex();
        long since = query.fromMillis() <= 0 ? first : indexAtTime(query.fromMillis());
        SearchPosition low = since == first ? LOG_START : SearchPosition.before(since);
        SearchPosition high = query.toMillis() == Long.MAX_VALUE
                ? end
                : earlierOf(end, SearchPosition.before(Math.max(indexAtTime(query.toMillis()), importEndIndex(query))));
        SearchPosition from = query.newestFirst() ? earlierOf(next.orElse(high), high) : laterOf(next.orElse(low), low);
        SearchPosition to = query.newestFirst() ? low : high;
        boolean isOver = query.newestFirst() ? from.compareTo(to) <= 0 : from.compareTo(to) >= 0;
        SearchMatcher matcher =
                SearchMatcher.forKey(query.topicIds(), query.key().orElseThrow());
        return buildPage(
                page,
                search,
                isOver ? Optional.empty() : visitMatches(search, matcher, scope, from, to, collector(page)));
    }

    /** An imported message is older than its entry, so a search by time must include all entries of the import. */
    private long importEndIndex(MessageSearchQuery query) {
        long last = query.topicIds().stream()
                .flatMap(topicId -> sources.topics.topic(topicId).stream())
                .mapToLong(TopicView::importEndIndex)
                .max()
                .orElse(0);
        return Math.min(last, appliedIndex() + 1);
    }

    private Predicate<MessageLogOccurrence> collector(SearchPageBuilder page) {
        return occurrence -> {
            toHit(occurrence).ifPresent(message -> page.add(message, occurrence.position()));
            return !page.isFull();
        };
    }

    private static Page buildPage(SearchPageBuilder page, IndexedLogScanner search, Optional<SearchPosition> rest) {
        return page.build(rest, search.reader().bytes(), search.reader().diskBytes());
    }

    /**
     * Converts a message found in the log to a search result. Returns empty if the message was deleted, or was dropped
     * as a duplicate. A delayed or transactional message is first stored in a log entry where it waits. For that entry,
     * the result is also empty once the message has been enqueued or canceled.
     */
    private Optional<MessageSearchHit> toHit(MessageLogOccurrence occurrence) {
        if (occurrence.condition().isPresent()) {
            return sources.pendingTable
                    .find(occurrence.pendingMessageTicket())
                    .filter(PendingMessage::isPending)
                    .map(waits -> newHit(
                            occurrence,
                            OptionalLong.empty(),
                            occurrence.condition().get() instanceof PendingReleaseCondition.Time time
                                    ? OptionalLong.of(time.millis())
                                    : OptionalLong.empty()));
        }
        OptionalLong offset = sources.queues.offsetOf(
                occurrence.topicId(), occurrence.queueId(), occurrence.logIndex(), occurrence.ordinalInEntry());
        return offset.isPresent() ? Optional.of(newHit(occurrence, offset, OptionalLong.empty())) : Optional.empty();
    }

    private static MessageSearchHit newHit(
            MessageLogOccurrence occurrence, OptionalLong offset, OptionalLong dueMillis) {
        return new MessageSearchHit(
                occurrence.bytes(),
                occurrence.topicId(),
                occurrence.queueId(),
                occurrence.timestampMillis(),
                offset,
                dueMillis);
    }

    // The following methods are also used to build message histories.

    /** Creates a log scanner with the limits on time and bytes read that apply to one page of results. */
    private IndexedLogScanner newScanner() {
        return newScanner(SEARCH_DURATION_MAX.toNanos(), BYTES_MAX);
    }

    /** Creates a scanner that may run until just before the caller's deadline, as a history cannot be paged. */
    IndexedLogScanner newDeadlineScanner() {
        Deadline deadline = Context.current().getDeadline();
        long nanos = deadline == null
                ? HISTORY_SEARCH_TIMEOUT_DEFAULT.toNanos()
                : deadline.timeRemaining(TimeUnit.NANOSECONDS);
        return newScanner(deadline == null ? nanos : nanos - nanos / DEADLINE_MARGIN_DIVISOR, Long.MAX_VALUE);
    }

    private IndexedLogScanner newScanner(long nanos, long bytesMax) {
        long endNanos = nanoClock.getAsLong() + nanos;
        Context call = Context.current();
        return new IndexedLogScanner(
                index,
                log,
                scan -> scan.bytes() >= bytesMax || nanoClock.getAsLong() - endNanos >= 0 || call.isCancelled());
    }

    SearchSources sources() {
        return sources;
    }

    LogIndexer index() {
        return index;
    }

    long firstIndex() {
        return Math.max(1, log.firstIndex());
    }

    long appliedIndex() {
        return node.status().appliedIndex();
    }

    /** Returns the index of the first entry at or after the time, or else the applied index plus 1. */
    private long indexAtTime(long millis) {
        long low = firstIndex();
        long high = appliedIndex() + 1;
        SequentialLogReader scan = new SequentialLogReader(log);
        while (low < high) {
            long middle = low + (high - low) / 2;
            long[] time = {Long.MAX_VALUE};
            scan.visit(middle, high - 1, entry -> {
                if (entry.type() != EntryType.COMMAND) {
                    return true;
                }
                time[0] = Command.timestampMillisOf(entry.payload());
                return false;
            });
            if (time[0] >= millis) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }
}
