package io.argosy.broker.log.search;

import io.argosy.broker.log.search.RecentFileMatches.Match;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.IsolationLevel;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.saved.SavedQueue;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.NotCommittedException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Searches the messages whose log entries were trimmed: those in history files, whose filters exclude most files, and saved ones.
 * Results are ordered by the original log positions. An offloaded file that is not cached ends the page, or fails the search with a
 * {@link FileNotCachedException} if the page has made no progress.
 */
record CopiedMessageSearch(QueueIndex queues, TopicMessagePager reader, RecentFileMatches recentMatches) {

    /** A part of the search. All its messages lie beyond the position, in the direction of the search. */
    private record Task(SearchPosition position, Runnable work) {}

    /**
     * Visits the matching messages between two log positions, in either direction.
     *
     * @param visitor returns false to stop the search
     * @return the position at which to resume if the search reached its time or byte limit
     */
    Optional<SearchPosition> visitMessages(
            SearchMatcher matcher,
            OffloadedScope scope,
            SearchPosition from,
            SearchPosition to,
            BooleanSupplier over,
            Predicate<MessageLogOccurrence> visitor) {
        return new Search(matcher, scope, from, to, visitor).run(over);
    }

    private final class Search {

        private final SearchMatcher matcher;
        private final OffloadedScope scope;
        private final SearchPosition from;
        private final SearchPosition to;
        private final Predicate<MessageLogOccurrence> visitor;
        private final boolean upwards;
        private final Comparator<SearchPosition> order;
        private final PriorityQueue<Task> tasks;

        /** During an upgrade, a message can be both saved and in a file. It is visited once, because this has passed it. */
        private SearchPosition lastVisited;

        private boolean isInVisitor;

        Search(
                SearchMatcher matcher,
                OffloadedScope scope,
                SearchPosition from,
                SearchPosition to,
                Predicate<MessageLogOccurrence> visitor) {
            this.matcher = matcher;
            this.scope = scope;
            this.from = from;
            this.to = to;
            this.visitor = visitor;
            upwards = from.compareTo(to) <= 0;
            order = upwards ? Comparator.naturalOrder() : Comparator.reverseOrder();
            tasks = new PriorityQueue<>(Comparator.comparing(Task::position, order));
            lastVisited = from;
        }

        Optional<SearchPosition> run(BooleanSupplier over) {
            for (SavedQueue saved : queues.savedMessages().queues()) {
                if (matcher.mayBeInTopic(saved.topicId())) {
                    addOffsets(saved.topicId(), saved.queueId(), saved.firstOffset(), saved.endOffset());
                }
            }
            addFiles();
            while (!tasks.isEmpty() && order.compare(tasks.element().position, to) < 0) {
                Task task = tasks.remove();
                if (order.compare(task.position, from) > 0 && over.getAsBoolean()) {
                    return Optional.of(task.position);
                }
                try {
                    task.work.run();
                } catch (FileNotCachedException miss) {
                    SearchPosition reached = Collections.max(List.of(task.position, lastVisited), order);
                    // The visitor may have handled only a part of its message.
                    if (!scope.isPaged() || isInVisitor || order.compare(reached, from) <= 0) {
                        throw miss;
                    }
                    scope.onPausedForDownload();
                    return Optional.of(reached);
                }
            }
            return Optional.empty();
        }

        private void addFiles() {
            Task firstSkip = null;
            for (HistoryFile file : queues.history().manifest().filesIn(HistoryFile.State.LIVE)) {
                if (file.topics().stream().noneMatch(part -> matcher.mayBeInTopic(part.topicId()))) {
                    continue;
                }
                HistoryFile.StoreTimes times = file.offloadedTimes();
                if (times == null || scope.covers(times.firstMillis(), times.lastMillis())) {
                    add(file.firstLogIndex(), file.lastLogIndex(), () -> searchFile(file));
                } else if (scope.wants(times.firstMillis(), times.lastMillis())) {
                    Task skip = taskOf(file.firstLogIndex(), file.lastLogIndex(), scope::onSkipped)
                            .orElse(null);
                    if (skip != null && (firstSkip == null || order.compare(skip.position, firstSkip.position) < 0)) {
                        firstSkip = skip;
                    }
                }
            }
            // A search that ends before this task has left nothing out.
            if (firstSkip != null) {
                tasks.add(firstSkip);
            }
        }

        private void add(long firstLogIndex, long lastLogIndex, Runnable work) {
            taskOf(firstLogIndex, lastLogIndex, work).ifPresent(tasks::add);
        }

        /** Returns empty if the entries lie before the start of the search. */
        private Optional<Task> taskOf(long firstLogIndex, long lastLogIndex, Runnable work) {
            SearchPosition low = SearchPosition.before(firstLogIndex);
            SearchPosition high = SearchPosition.after(lastLogIndex);
            return order.compare(upwards ? high : low, from) > 0
                    ? Optional.of(new Task(upwards ? low : high, work))
                    : Optional.empty();
        }

        private void searchFile(HistoryFile file) {
            List<HistoryExtent> extents = queues.history().extentsOf(file.id());
            if (extents.isEmpty()) {
                throw new NotCommittedException("a history file was replaced during the search");
            }
            if (file.isOffloaded() && scope.historyId().isPresent()) {
                matchesIn(file, extents, scope.historyId().get()).forEach(this::addMatch);
            } else if (mightMatch(file)) {
                extents.stream()
                        .filter(extent -> matcher.mayBeInTopic(extent.topicId()))
                        .forEach(extent -> add(
                                extent.firstLogIndex(),
                                extent.lastLogIndex(),
                                () -> addOffsets(
                                        extent.topicId(), extent.queueId(), extent.firstOffset(), extent.endOffset())));
            }
        }

        /** Searches the whole file at once, so that a repeated search does not need it again. */
        private List<Match> matchesIn(HistoryFile file, List<HistoryExtent> extents, String id) {
            Optional<List<Match>> known = recentMatches.find(file.name(), id);
            if (known.isPresent()) {
                return known.get();
            }
            List<Match> matches = new ArrayList<>();
            if (mightMatch(file)) {
                extents.forEach(extent -> collectMatches(extent, matches));
            }
            recentMatches.add(file.name(), id, matches);
            return matches;
        }

        private void collectMatches(HistoryExtent extent, List<Match> matches) {
            int topicId = extent.topicId();
            int queueId = extent.queueId();
            long offset = extent.firstOffset();
            while (offset < extent.endOffset()) {
                ConsecutiveMessageRange range = reader.rangeFrom(
                                topicId, queueId, offset, IsolationLevel.READ_UNCOMMITTED)
                        .orElse(null);
                if (range == null || range.baseOffset() >= extent.endOffset()) {
                    return;
                }
                List<StoredMessage> messages = reader.read(topicId, queueId, range, /* newestFirst= */ false);
                messages.stream()
                        .filter(message -> isWanted(topicId, message))
                        .forEach(message -> matches.add(Match.copyOf(topicId, queueId, message)));
                offset = TopicMessagePager.nextOffset(range, messages, /* newestFirst= */ false);
            }
        }

        /** Omits a remembered message that has been deleted since. */
        private void addMatch(Match match) {
            StoredMessage message = match.message();
            if (message.offset() < queues.minOffset(match.topicId(), match.queueId())
                    || message.offset() >= queues.maxOffset(match.topicId(), match.queueId())) {
                return;
            }
            tasks.add(new Task(new SearchPosition(message.logIndex(), message.ordinal() + (upwards ? -1 : 1)), () -> {
                if (!visit(match.topicId(), match.queueId(), message)) {
                    tasks.clear();
                }
            }));
        }

        private boolean isWanted(int topicId, StoredMessage message) {
            return matcher.matches(message.bytes(), 0, message.bytes().remaining(), topicId);
        }

        private boolean mightMatch(HistoryFile file) {
            return matcher.mightMatch(
                    new SearchIndexFiles.BloomFilterData(filterOf(file), ByteBuffer.allocate(0), false));
        }

        private ByteBuffer filterOf(HistoryFile file) {
            try {
                return queues.historyReader().filter(file);
            } catch (CorruptEntryException e) {
                if (e instanceof FileNotCachedException || !file.isOffloaded()) {
                    throw e;
                }
                // The original text names a topic of the file, which the caller may not be allowed to see.
                throw new CorruptEntryException("the backup's store has no intact copy of history file " + file.name()
                        + "; search another time range, or ask an operator to run 'argosy cluster status'");
            }
        }

        /** Adds the messages of a queue in [low, high) that lie beyond the start of the search. */
        private void addOffsets(int topicId, int queueId, long low, long high) {
            long border = queues.firstOffsetFromLogIndex(topicId, queueId, from.logIndex() + (upwards ? 0 : 1));
            addNextRange(
                    topicId, queueId, upwards ? Math.max(low, border) : low, upwards ? high : Math.min(high, border));
        }

        private void addNextRange(int topicId, int queueId, long low, long high) {
            Optional<ConsecutiveMessageRange> next = low >= high
                    ? Optional.empty()
                    : upwards
                            ? reader.rangeFrom(topicId, queueId, low, IsolationLevel.READ_UNCOMMITTED)
                            : queues.rangeBefore(topicId, queueId, high, IsolationLevel.READ_UNCOMMITTED);
            next.filter(range -> range.baseOffset() < high && range.endOffset() > low)
                    .ifPresent(range -> tasks.add(new Task(
                            new SearchPosition(range.logIndex(), range.firstOrdinal() + (upwards ? -1 : range.count())),
                            () -> {
                                List<StoredMessage> messages = reader.read(topicId, queueId, range, !upwards);
                                if (messages.stream().allMatch(message -> visit(topicId, queueId, message))) {
                                    long offset = TopicMessagePager.nextOffset(range, messages, !upwards);
                                    addNextRange(topicId, queueId, upwards ? offset : low, upwards ? high : offset);
                                } else {
                                    tasks.clear();
                                }
                            })));
        }

        /** Returns whether the search continues. */
        private boolean visit(int topicId, int queueId, StoredMessage message) {
            SearchPosition position = new SearchPosition(message.logIndex(), message.ordinal());
            if (order.compare(position, lastVisited) <= 0) {
                return true;
            }
            lastVisited = position;
            isInVisitor = true;
            boolean continues = order.compare(position, to) < 0
                    && (!isWanted(topicId, message)
                            || visitor.test(new MessageLogOccurrence(
                                    message.logIndex(),
                                    0,
                                    message.ordinal(),
                                    message.timestampMillis(),
                                    topicId,
                                    queueId,
                                    Optional.empty(),
                                    Optional.empty(),
                                    message.bytes())));
            isInVisitor = false;
            return continues;
        }
    }
}
