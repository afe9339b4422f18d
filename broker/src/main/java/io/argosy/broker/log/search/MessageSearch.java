package io.argosy.broker.log.search;

import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.command.Until;
import io.argosy.broker.state.pending.WaitingMessage;
import io.argosy.broker.state.pending.WaitingMessages;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.broker.state.topic.Topics;
import io.argosy.raft.RaftNode;
import io.argosy.wire.batch.MessageIds;
import io.grpc.Context;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/** Finds messages that this replica has. Waits for the disk; bounded: a page says where the next one begins. */
public final class MessageSearch {

    /** Of log that one page reads. */
    private static final long BYTES_MAX = 256L << 20;

    private static final Duration TIME_MAX = Duration.ofSeconds(2);

    /** Before all that ever came. */
    static final Position ORIGIN = Position.before(0);

    /** Of the time for which a caller waits, what is left for the way of the answer. */
    private static final int ANSWER_PARTS = 5;

    private static final Duration LIFE_TIME_DEFAULT = Duration.ofSeconds(8);

    /** So much clocks of clients may differ: an id has the second in which it was made. */
    private static final long CLOCKS_MILLIS = Duration.ofMinutes(5).toMillis();

    /**
     * Some of what was found.
     *
     * @param next where to go on; empty if nothing more is there
     * @param readBytes of log
     * @param diskBytes of these, what was in no cache of the broker
     * @param end from where on messages were not there yet
     */
    public record Page(List<Found> messages, String next, long readBytes, long diskBytes, String end) {
        public Page {
            messages = List.copyOf(messages);
        }
    }

    /** What this replica has. */
    public record Stored(Topics topics, QueueIndex queues, QueueReader reader, WaitingMessages waiting) {}

    private final LogIndexer index;
    private final RaftNode node;
    private final MessageLog log;
    private final Stored stored;
    private final LongSupplier nanoClock;
    private final EntryMessages messages;
    private final OlderWaiting olderWaiting;
    private final TopicPages topicPages;

    public MessageSearch(LogIndexer index, RaftNode node, MessageLog log, Stored stored, LongSupplier nanoClock) {
        this.index = index;
        this.node = node;
        this.log = log;
        this.stored = stored;
        this.nanoClock = nanoClock;
        this.messages = new EntryMessages(stored.topics);
        this.olderWaiting = new OlderWaiting(stored.waiting);
        this.topicPages = new TopicPages(stored.queues, stored.reader);
    }

    /** @throws IllegalArgumentException if {@code next} is of no page */
    public Page find(Query query) {
        Optional<Position> next = query.next().isEmpty() ? Optional.empty() : Position.parse(query.next());
        if (next.isEmpty() && !query.next().isEmpty()) {
            throw new IllegalArgumentException(
                    "'" + query.next() + "' is not a valid position to continue the search from");
        }
        Position end = Position.after(applied());
        // A replica that started just now may be behind what another one, or itself, showed before.
        boolean isAhead = next.filter(at -> at.compareTo(end) > 0).isPresent();
        Page page = find(query, isAhead ? Optional.of(end) : next, end);
        Position after = isAhead && !query.newestFirst() ? next.get() : end;
        return new Page(page.messages(), page.next(), page.readBytes(), page.diskBytes(), after.toString());
    }

    private Page find(Query query, Optional<Position> next, Position end) {
        if (!query.id().isEmpty()) {
            return ofId(query, next, end);
        }
        if (!query.key().isEmpty()) {
            return ofKey(query, next, end);
        }
        long endNanos = nanoClock.getAsLong() + TIME_MAX.toNanos();
        return topicPages.page(
                query,
                stored.topics.topic(query.topicId()).map(TopicView::queueCount).orElse(0),
                next,
                end,
                bytes -> bytes >= BYTES_MAX || nanoClock.getAsLong() - endNanos >= 0);
    }

    /**
     * What has the id and came after it was made; if there is nothing, what came before: its client's clock may be
     * wrong.
     */
    private Page ofId(Query query, Optional<Position> next, Position end) {
        LogSearch search = search();
        PageOfMessages page = new PageOfMessages(query);
        long begin = madeAround(query.id());
        Wanted wanted = Wanted.id(query.id());
        if (next.isEmpty() || next.get().logIndex() >= begin) {
            Optional<Position> rest = visit(search, wanted, next.orElse(Position.before(begin)), end, into(page));
            if (rest.isPresent() || !page.isEmpty()) {
                return end(page, search, rest);
            }
        }
        Position from = next.filter(at -> at.logIndex() < begin).orElse(Position.before(begin));
        return end(page, search, visit(search, wanted, from, ORIGIN, into(page)));
    }

    /**
     * Visits wanted messages of the log, and those that wait and are older than the log, between two positions, from
     * the first to the second.
     *
     * @param visitor returns false when it has seen enough
     * @return where to go on if time was up
     */
    Optional<Position> visit(
            LogSearch search, Wanted wanted, Position from, Position to, Predicate<Appearance> visitor) {
        long first = first();
        Position border = Position.before(first);
        boolean[] enough = {false};
        Predicate<Appearance> noting = appearance -> {
            enough[0] = !visitor.test(appearance);
            return !enough[0];
        };
        boolean upwards = from.compareTo(to) <= 0;
        for (boolean inLog : List.of(!upwards, upwards)) {
            Position begin = inLog ? later(from, border) : earlier(from, border);
            Position end = inLog ? later(to, border) : earlier(to, border);
            if (begin.equals(end) || (!inLog && first == 1)) {
                continue; // If the log has its first entry, nothing is older.
            }
            Optional<Position> rest = inLog
                    ? search.messages(messages, wanted, begin, end, noting)
                    : olderWaiting.messages(wanted, begin, end, search::isOver, noting);
            if (rest.isPresent() || enough[0]) {
                return rest;
            }
        }
        return Optional.empty();
    }

    private static Position later(Position one, Position other) {
        return one.compareTo(other) >= 0 ? one : other;
    }

    private static Position earlier(Position one, Position other) {
        return one.compareTo(other) <= 0 ? one : other;
    }

    /**
     * The entry after which a message with the id must have come, if its client's clock was right: the time is in the
     * id.
     */
    long madeAround(String id) {
        return id.matches("01[0-9A-F]{32}")
                ? Math.min(
                        applied(),
                        entryAt(MessageIds.madeAtMillis(Integer.parseUnsignedInt(id.substring(18, 26), 16))
                                - CLOCKS_MILLIS))
                : first();
    }

    private Page ofKey(Query query, Optional<Position> next, Position end) {
        LogSearch search = search();
        PageOfMessages page = new PageOfMessages(query);
        long first = first();
        long since = query.fromMillis() <= 0 ? first : entryAt(query.fromMillis());
        Position low = since == first ? ORIGIN : Position.before(since);
        Position high =
                query.toMillis() == Long.MAX_VALUE ? end : earlier(end, Position.before(entryAt(query.toMillis())));
        Position from = query.newestFirst() ? earlier(next.orElse(high), high) : later(next.orElse(low), low);
        Position to = query.newestFirst() ? low : high;
        boolean isOver = query.newestFirst() ? from.compareTo(to) <= 0 : from.compareTo(to) >= 0;
        Wanted wanted = Wanted.key(query.topicIds(), query.key());
        return end(page, search, isOver ? Optional.empty() : visit(search, wanted, from, to, into(page)));
    }

    private Predicate<Appearance> into(PageOfMessages page) {
        return appearance -> {
            present(appearance).ifPresent(message -> page.add(message, appearance.position()));
            return !page.isFull();
        };
    }

    private static Page end(PageOfMessages page, LogSearch search, Optional<Position> rest) {
        return page.end(rest, search.scan().bytes(), search.scan().diskBytes());
    }

    /** As it is now; empty if it was sent twice and is stored once, does not wait any more, or is deleted. */
    private Optional<Found> present(Appearance appearance) {
        if (appearance.until().isPresent()) {
            return stored.waiting
                    .find(appearance.ticket())
                    .filter(WaitingMessage::isPending)
                    .map(waits -> found(
                            appearance,
                            OptionalLong.empty(),
                            appearance.until().get() instanceof Until.Time time
                                    ? OptionalLong.of(time.millis())
                                    : OptionalLong.empty()));
        }
        OptionalLong offset = stored.queues.offsetOf(
                appearance.topicId(), appearance.queueId(), appearance.logIndex(), appearance.ordinal());
        return offset.isPresent() ? Optional.of(found(appearance, offset, OptionalLong.empty())) : Optional.empty();
    }

    private static Found found(Appearance appearance, OptionalLong offset, OptionalLong dueMillis) {
        return new Found(
                appearance.bytes(),
                appearance.topicId(),
                appearance.queueId(),
                appearance.timestampMillis(),
                offset,
                dueMillis);
    }

    // ---- for the life of a message, too

    /** With the bounds of one page. */
    private LogSearch search() {
        return search(TIME_MAX.toNanos(), BYTES_MAX);
    }

    /** With as much time as the caller has: a life cannot be told in pages. */
    LogSearch patientSearch() {
        Deadline deadline = Context.current().getDeadline();
        long nanos = deadline == null ? LIFE_TIME_DEFAULT.toNanos() : deadline.timeRemaining(TimeUnit.NANOSECONDS);
        return search(deadline == null ? nanos : nanos - nanos / ANSWER_PARTS, Long.MAX_VALUE);
    }

    private LogSearch search(long nanos, long bytesMax) {
        long endNanos = nanoClock.getAsLong() + nanos;
        Context call = Context.current();
        return new LogSearch(
                index,
                log,
                scan -> scan.bytes() >= bytesMax || nanoClock.getAsLong() - endNanos >= 0 || call.isCancelled());
    }

    Stored stored() {
        return stored;
    }

    LogIndexer index() {
        return index;
    }

    /** Log index of the first entry that is there. */
    long first() {
        return Math.max(1, log.firstIndex());
    }

    long applied() {
        return node.status().appliedIndex();
    }

    /** The first entry that may be from that time; the one after the last if there is none. */
    private long entryAt(long millis) {
        long low = first();
        long high = applied() + 1;
        LogScan scan = new LogScan(log);
        while (low < high) {
            long middle = low + (high - low) / 2;
            long[] time = {Long.MAX_VALUE};
            scan.visit(middle, high - 1, entry -> {
                OptionalLong found = Times.of(entry);
                found.ifPresent(at -> time[0] = at);
                return found.isEmpty();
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
