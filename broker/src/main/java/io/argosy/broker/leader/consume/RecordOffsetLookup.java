package io.argosy.broker.leader.consume;

import io.argosy.broker.api.Caller;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.RecordReader.OffsetQuery;
import io.argosy.broker.api.RecordReader.OffsetResult;
import io.argosy.broker.api.RecordReader.Target;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.RecordCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the offsets of one request, in short tasks, so that other readers are served in between.
 *
 * <p>A search by time is a binary search of the queue index, followed by the read of one batch. If retention has deleted
 * a message that reached the time, the binary search ends at the queue's start, and the index is scanned from there.
 */
final class RecordOffsetLookup {
    static final int RANGES_PER_TASK = 1024;
    private static final int QUERIES_PER_TASK = 256;

    private final RecordReadService service;
    private final BatchLoader.Reader batches;
    private final QueueIndex index;
    private final Caller caller;
    private final AuthorizedTopicLookup topics;
    private final List<OffsetQuery> queries;
    private final Completion<List<OffsetResult>> completion;
    private final List<OffsetResult> results = new ArrayList<>();

    /** The search of the current query, if it needs further tasks. */
    private @Nullable TimeSearch search;

    RecordOffsetLookup(
            RecordReadService service,
            BatchLoader.Reader batches,
            Caller caller,
            List<OffsetQuery> queries,
            Completion<List<OffsetResult>> completion) {
        this.service = service;
        this.batches = batches;
        this.index = service.queues;
        this.caller = caller;
        this.topics = new AuthorizedTopicLookup(service.topicAccess, caller, Use.LOOK_UP);
        this.queries = queries;
        this.completion = completion;
    }

    void start() {
        batches.usesDisk = queries.stream().anyMatch(RecordOffsetLookup::isByTime);
        batches.execute(this::run);
    }

    private static boolean isByTime(OffsetQuery query) {
        return query.target() == Target.TIME || query.target() == Target.HIGHEST_TIME;
    }

    private void run() {
        if (completion.isCancelled()) {
            return;
        }
        for (int i = 0; i < QUERIES_PER_TASK && results.size() < queries.size(); i++) {
            OffsetQuery query = queries.get(results.size());
            continueQuery(query).ifPresent(result -> {
                results.add(result);
                search = null;
            });
            if (isByTime(query)) {
                break;
            }
        }
        if (results.size() < queries.size()) {
            batches.execute(this::run);
        } else {
            batches.usesDisk = false;
            completion.complete(results);
        }
    }

    /** Returns empty if the query needs another task. */
    private Optional<OffsetResult> continueQuery(OffsetQuery query) {
        try {
            int topicId = topics.topicOf(query.queue()).topicId();
            int queueId = query.queue().queueId();
            Optional<OffsetResult> result = switch (query.target()) {
                case START -> Optional.of(OffsetResult.of(index.minOffset(topicId, queueId), -1));
                case STABLE_END -> Optional.of(OffsetResult.of(index.stableOffset(topicId, queueId), -1));
                case END ->
                    Optional.of(OffsetResult.of(
                            service.restorePoints
                                    .endOffsetOf(query.epoch(), topicId, queueId)
                                    .orElseGet(() -> index.maxOffset(topicId, queueId)),
                            -1));
                case TIME, HIGHEST_TIME -> {
                    search = search == null ? new TimeSearch(topicId, query) : search;
                    yield search.advance();
                }
            };
            service.requireTopic(topicId);
            return result;
        } catch (RuntimeException e) {
            return Optional.of(OffsetResult.failed(RecordReadService.errorOf(e, caller)));
        }
    }

    private final class TimeSearch {
        private final int topicId;
        private final int queueId;
        private final boolean wantsHighest;
        private final long endOffset;
        private final long wantedMillis;
        private long offset;

        /** The first scanned range with the highest time. */
        private @Nullable ConsecutiveMessageRange highest;

        TimeSearch(int topicId, OffsetQuery query) {
            this.topicId = topicId;
            queueId = query.queue().queueId();
            wantsHighest = query.target() == Target.HIGHEST_TIME;
            endOffset = index.stableOffset(topicId, queueId);
            wantedMillis = wantsHighest
                    ? index.rangeBefore(topicId, queueId, endOffset)
                            .map(ConsecutiveMessageRange::highestRecordTimeSoFarMillis)
                            .orElse(0L)
                    : query.timeMillis();
            offset = index.lowerBoundOfRecordTime(topicId, queueId, wantedMillis);
        }

        Optional<OffsetResult> advance() {
            // The first range usually matches.
            int rangesMax = highest == null ? 1 : RANGES_PER_TASK;
            var ranges = index.locate(topicId, queueId, offset, Integer.MAX_VALUE, rangesMax);
            for (ConsecutiveMessageRange range : ranges) {
                if (range.maxRecordTimeMillis() >= wantedMillis) {
                    return firstMessageOf(range, wantsHighest ? range.maxRecordTimeMillis() : wantedMillis);
                }
                if (highest == null || range.maxRecordTimeMillis() > highest.maxRecordTimeMillis()) {
                    highest = range;
                }
                offset = range.endOffset();
            }
            if (!ranges.isEmpty() && offset < endOffset) {
                return Optional.empty();
            }
            return wantsHighest && highest != null && highest.maxRecordTimeMillis() >= 0
                    ? firstMessageOf(highest, highest.maxRecordTimeMillis())
                    : Optional.of(OffsetResult.NONE);
        }

        /** Returns the range's first message that reaches the time; for a lost batch, its first offset. Empty if the search must restart. */
        private Optional<OffsetResult> firstMessageOf(ConsecutiveMessageRange range, long timeMillis) {
            if (range.isRecordBatch() && range.count() > 1) {
                MessageEntry entry = batches.read(topicId, queueId, List.of(range), 1)
                        .entryAt(0)
                        .orElse(null);
                if (entry == null) {
                    search = null; // The range was compacted meanwhile.
                    return Optional.empty();
                }
                RecordCursor records =
                        entry.recordBatch().map(RecordBatch::cursor).orElse(null);
                while (records != null && records.next()) {
                    if (records.timestampMillis() >= timeMillis) {
                        return Optional.of(
                                OffsetResult.of(range.baseOffset() + records.index(), records.timestampMillis()));
                    }
                }
            }
            return Optional.of(OffsetResult.of(range.baseOffset(), range.maxRecordTimeMillis()));
        }
    }
}
