package io.argosy.broker.leader.consume;

import io.argosy.broker.api.Caller;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.RecordReader.OffsetQuery;
import io.argosy.broker.api.RecordReader.OffsetResult;
import io.argosy.broker.api.RecordReader.Target;
import io.argosy.broker.leader.core.DownloadAttempts;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.queue.QueueIndex;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Looks up the offsets of one request, in short tasks, so that other readers are served in between. */
final class RecordOffsetLookup {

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
    private @Nullable RecordTimeSearch search;

    /** The downloads of the current query. Once they are exhausted, the remaining queries wait for none. */
    private DownloadAttempts downloads = new DownloadAttempts();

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
        batches.usesDisk =
                queries.stream().anyMatch(query -> query.target() != Target.START && query.target() != Target.END);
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
            try {
                Optional<OffsetResult> result = continueQuery(query);
                if (result.isPresent()) {
                    addResult(result.get());
                    downloads = downloads.isExhausted() ? downloads : new DownloadAttempts();
                }
            } catch (FileNotCachedException e) {
                if (!downloads.isExhausted()) {
                    continueAfter(e.download());
                    return;
                }
                addResult(OffsetResult.failed(RecordReadService.errorOf(e, caller)));
            }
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

    private void addResult(OffsetResult result) {
        results.add(result);
        search = null;
    }

    private void continueAfter(CompletableFuture<Boolean> download) {
        var _ = download.thenAccept(succeeded -> {
            downloads.add(succeeded);
            batches.execute(this::run);
        });
    }

    private long localStart(int topicId, int queueId) {
        return Math.max(index.contiguousStart(topicId, queueId), lastOffloaded(topicId, queueId) + 1);
    }

    /** Returns -1 if no retained message is offloaded. */
    private long lastOffloaded(int topicId, int queueId) {
        return index.history()
                .lastOffloadedExtent(topicId, queueId)
                .map(extent -> extent.endOffset() - 1)
                .filter(offset -> offset >= index.contiguousStart(topicId, queueId))
                .orElse(-1L);
    }

    /** Returns empty if the query needs another task. */
    private Optional<OffsetResult> continueQuery(OffsetQuery query) {
        try {
            int topicId = topics.topicOf(query.queue()).topicId();
            int queueId = query.queue().queueId();
            Optional<OffsetResult> result = switch (query.target()) {
                case START -> Optional.of(OffsetResult.of(index.contiguousStart(topicId, queueId), -1));
                case LOCAL_START -> Optional.of(OffsetResult.of(localStart(topicId, queueId), -1));
                case LAST_OFFLOADED -> Optional.of(OffsetResult.of(lastOffloaded(topicId, queueId), -1));
                case END ->
                    Optional.of(OffsetResult.of(
                            service.restorePoints
                                    .endOffsetOf(query.epoch(), topicId, queueId)
                                    .orElseGet(() -> index.readableEnd(topicId, queueId, query.isolation())),
                            -1));
                case TIME, HIGHEST_TIME -> {
                    search = search == null ? new RecordTimeSearch(index, batches, topicId, query) : search;
                    yield search.advance();
                }
            };
            service.requireTopic(topicId);
            return result;
        } catch (FileNotCachedException e) {
            throw e;
        } catch (RuntimeException e) {
            return Optional.of(OffsetResult.failed(RecordReadService.errorOf(e, caller)));
        }
    }
}
