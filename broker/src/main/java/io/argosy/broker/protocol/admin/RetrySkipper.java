package io.argosy.broker.protocol.admin;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.leases.QueueMessageSource;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.pending.PendingMessageTable;
import io.argosy.broker.state.pending.PendingMessageTable.CancelResult;
import io.argosy.broker.state.pending.PendingMessageTable.DueTicket;
import io.argosy.broker.state.pending.PendingMessageTable.Totals;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.topic.TopicView;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/**
 * Counts or skips the {@link SkippedRetries} of one offset reset, page by page. It first cancels those that are not due yet, and then
 * acknowledges those in the queues, so that it misses none that becomes due in between.
 */
final class RetrySkipper {

    private static final int PAGE_MESSAGES = 1000;
    private static final long PAGE_BYTES = 4 << 20;

    private final AdminDependencies dependencies;
    private final AdminCall<?> call;
    private final SkippedRetries skipped;
    private final TopicView retryTopic;
    private final boolean isDryRun;
    private final InstantSource clock;
    private final LongConsumer onDone;
    /** Retries of later log entries are not among those that {@link #start} counts. */
    private final long startIndex;

    private long count;

    /** @param onDone receives the number of retries. After a failure, the call is ended instead */
    RetrySkipper(
            AdminDependencies dependencies,
            AdminCall<?> call,
            SkippedRetries skipped,
            TopicView retryTopic,
            boolean isDryRun,
            InstantSource clock,
            LongConsumer onDone) {
        this.dependencies = dependencies;
        this.call = call;
        this.skipped = skipped;
        this.retryTopic = retryTopic;
        this.isDryRun = isDryRun;
        this.clock = clock;
        this.onDone = onDone;
        this.startIndex = dependencies.node().status().lastIndex();
    }

    /** Continues on an admin thread, so any thread may call it. */
    void start() {
        long delayed = dependencies
                .state()
                .pending()
                .totalsByTopic()
                .getOrDefault(retryTopic.topicId(), Totals.NONE)
                .messages();
        call.after(CompletableFuture.completedFuture(delayed), retries -> skipDelayed(new DueTicket(0, 0), retries));
    }

    /**
     * The index has the delayed messages of all topics, so the scan ends after the retries that existed at its start.
     */
    private void skipDelayed(DueTicket from, long retriesLeft) {
        PendingMessageTable pending = dependencies.state().pending();
        List<DueTicket> page = new ArrayList<>();
        if (retriesLeft > 0) {
            pending.scan(from, Long.MAX_VALUE, due -> page.add(due) && page.size() < PAGE_MESSAGES);
        }
        if (page.isEmpty()) {
            skipQueue(0);
            return;
        }
        var lookup = pending.cachingMessageLookup();
        List<PendingMessage> retries = page.stream()
                .flatMap(due -> lookup.apply(due.ticket()).stream())
                .filter(message -> message.isPending() && message.topicId() == retryTopic.topicId())
                .toList();
        CompletableFuture<Long> canceled = CompletableFuture.completedFuture(0L);
        for (PendingMessage retry : retries) {
            if (dependencies
                    .leader()
                    .pendingMessages()
                    .loadPayload(retry)
                    .filter(loaded -> loaded.isPending() && skipped.contains(loaded.bytes()))
                    .isPresent()) {
                canceled = canceled.thenCombine(cancel(retry), Long::sum);
            }
        }
        DueTicket last = page.get(page.size() - 1);
        long old =
                retries.stream().filter(retry -> retry.logIndex() <= startIndex).count();
        call.after(canceled, more -> {
            count += more;
            skipDelayed(new DueTicket(last.millis(), last.ticket() + 1), retriesLeft - old);
        });
    }

    /** Returns a future of 1, or of 0 if the retry has just become due. */
    private CompletableFuture<Long> cancel(PendingMessage retry) {
        if (isDryRun) {
            return CompletableFuture.completedFuture(1L);
        }
        CompletableFuture<Long> canceled = new CompletableFuture<>();
        dependencies.leader().proposer().propose(retry.cancelCommand(clock.millis()), CancelResult.class, outcome -> {
            if (outcome instanceof Outcome.Done<CancelResult> done) {
                canceled.complete(done.result() == CancelResult.DONE ? 1L : 0L);
            } else {
                canceled.completeExceptionally(incomplete());
            }
        });
        return canceled;
    }

    private void skipQueue(int queueId) {
        if (queueId == retryTopic.queueCount()) {
            onDone.accept(count);
            return;
        }
        var queue = new GroupQueueKey(skipped.group(), retryTopic.topicId(), queueId);
        QueueIndex queues = dependencies.state().queues();
        QueueProgress progress =
                dependencies.state().consumerGroups().copyProgress(queue).orElseGet(QueueProgress::new);
        long firstUnread = Math.max(
                queues.minOffset(queue.topicId(), queueId),
                progress.resumeOffset().orElse(0));
        skipDue(new QueueScan(queue, progress, firstUnread, queues.maxOffset(queue.topicId(), queueId)), firstUnread);
    }

    private record QueueScan(GroupQueueKey queue, QueueProgress progress, long firstUnread, long endOffset) {}

    private void skipDue(QueueScan scan, long from) {
        GroupQueueKey queue = scan.queue;
        if (from >= scan.endOffset) {
            skipQueue(queue.queueId() + 1);
            return;
        }
        QueueMessageSource messages = dependencies.consumeService().inspector().queueMessages();
        call.after(
                messages.readWithDownloads(
                        queue.topicId(), queue.queueId(), from, PAGE_MESSAGES, PAGE_BYTES, call.executor()),
                page -> {
                    List<Long> offsets = page.stream()
                            .filter(message -> !message.isLost()
                                    && !scan.progress.isAcked(message.offset())
                                    && skipped.contains(message.bytes()))
                            .map(StoredMessage::offset)
                            .toList();
                    long next = page.isEmpty()
                            ? scan.endOffset
                            : page.get(page.size() - 1).offset() + 1;
                    call.after(acknowledge(scan, offsets), more -> {
                        count += more;
                        skipDue(scan, next);
                    });
                });
    }

    private CompletableFuture<Integer> acknowledge(QueueScan scan, List<Long> offsets) {
        if (isDryRun || offsets.isEmpty()) {
            return CompletableFuture.completedFuture(offsets.size());
        }
        CompletableFuture<Integer> acknowledged = new CompletableFuture<>();
        dependencies.consumeService().admin().skipRetries(scan.queue, scan.firstUnread, offsets, outcome -> {
            if (outcome.isDone()) {
                acknowledged.complete(offsets.size());
            } else {
                acknowledged.completeExceptionally(incomplete());
            }
        });
        return acknowledged;
    }

    private static BrokerError incomplete() {
        return BrokerError.retryLater("the offsets were reset, but not all retries were skipped");
    }
}
