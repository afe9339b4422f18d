package io.argosy.broker.log.search;

import io.argosy.wire.batch.MessageIdFormatter;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/**
 * Decides which offloaded messages one page of a search covers, and records what the page has left out. Each covered file costs a
 * download, so a search needs a time range with both ends. Not thread-safe.
 */
final class OffloadedScope {

    /** The allowed skew of client clocks, for searches that use the creation time in a message ID. */
    static final long CLOCK_SKEW_MILLIS = Duration.ofMinutes(5).toMillis();

    /** The IDs that RocketMQ's remoting clients generate on a host with an IPv4 or an IPv6 address. */
    private static final Pattern REMOTING_ID = Pattern.compile("[0-9A-F]{32}|[0-9A-F]{56}");

    /** @param toMillis exclusive */
    private record TimeRange(long fromMillis, long toMillis) {
        static final TimeRange ALL = new TimeRange(0, Long.MAX_VALUE);
        static final TimeRange NONE = new TimeRange(Long.MAX_VALUE, 0);

        static TimeRange around(OptionalLong millis) {
            return millis.isEmpty()
                    ? NONE
                    : new TimeRange(millis.getAsLong() - CLOCK_SKEW_MILLIS, millis.getAsLong() + CLOCK_SKEW_MILLIS);
        }

        boolean hasBothEnds() {
            return fromMillis > 0 && toMillis != Long.MAX_VALUE;
        }

        boolean overlaps(long firstMillis, long lastMillis) {
            return lastMillis >= fromMillis && firstMillis < toMillis;
        }
    }

    private final TimeRange wanted;
    private final TimeRange covered;

    /** The ID whose history is searched; empty for a search with pages. */
    private final Optional<String> historyId;

    private boolean hasSkipped;
    private boolean hasPaused;

    private OffloadedScope(TimeRange wanted, TimeRange covered, Optional<String> historyId) {
        this.wanted = wanted;
        this.covered = covered;
        this.historyId = historyId;
    }

    /** @param readsInSequence whether the caller uses all that the query reads, so that the page size limits the downloads */
    static OffloadedScope of(MessageSearchQuery query, boolean readsInSequence) {
        var wanted = new TimeRange(query.fromMillis(), query.toMillis());
        if (readsInSequence || wanted.hasBothEnds()) {
            return new OffloadedScope(wanted, wanted, Optional.empty());
        }
        OptionalLong millis = createdMillis(query.id());
        if (REMOTING_ID.matcher(query.id()).matches() && query.fromMillis() > 0) {
            // The time in such an ID lacks the month, but remoting clients can send it as the start of the range.
            millis = OptionalLong.of(query.fromMillis());
        }
        return new OffloadedScope(wanted, TimeRange.around(millis), Optional.empty());
    }

    /** Returns the scope of the search for a message's history, which has no pages. */
    static OffloadedScope ofHistory(String id) {
        return new OffloadedScope(TimeRange.ALL, TimeRange.around(createdMillis(id)), Optional.of(id));
    }

    /** Returns the time in a message ID, which comes from the producer's clock; empty if the ID has none. */
    static OptionalLong createdMillis(String id) {
        return id.matches("01[0-9A-F]{32}")
                ? OptionalLong.of(
                        MessageIdFormatter.createdAtMillis(Integer.parseUnsignedInt(id.substring(18, 26), 16)))
                : OptionalLong.empty();
    }

    /** Returns whether messages with such store times can match. */
    boolean wants(long firstMillis, long lastMillis) {
        return wanted.overlaps(firstMillis, lastMillis);
    }

    /** Returns whether the search downloads offloaded messages with such store times. */
    boolean covers(long firstMillis, long lastMillis) {
        return wants(firstMillis, lastMillis) && covered.overlaps(firstMillis, lastMillis);
    }

    boolean coversAllThatItWants() {
        return covered.equals(wanted);
    }

    void onSkipped() {
        hasSkipped = true;
    }

    boolean hasSkipped() {
        return hasSkipped;
    }

    /** Returns whether the page can end early, with a continuation token. */
    boolean isPaged() {
        return historyId.isEmpty();
    }

    Optional<String> historyId() {
        return historyId;
    }

    void onPausedForDownload() {
        hasPaused = true;
    }

    boolean hasPausedForDownload() {
        return hasPaused;
    }
}
