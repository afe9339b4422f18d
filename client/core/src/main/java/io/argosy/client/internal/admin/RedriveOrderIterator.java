package io.argosy.client.internal.admin;

import io.argosy.proto.v1.DeadLetter;
import io.argosy.proto.v1.ListDeadLettersResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over a consumer group's dead-letter messages in the order in which to redrive them (send them back to their
 * topics). Messages are sorted by original queue and offset, which preserves FIFO order. Messages that were already
 * redriven, or that are dead-lettered after the iterator was created, are left out.
 */
public final class RedriveOrderIterator {

    /** The messages that are held in memory. Each chunk of this size takes one pass over the dead-letter queue. */
    public static final int SORTED_CHUNK_MESSAGES_MAX = 200_000;

    private static final Comparator<DeadLetter> BY_ORIGINAL_POSITION = Comparator.comparing(DeadLetter::getOriginTopic)
            .thenComparingInt(DeadLetter::getOriginQueue)
            .thenComparingLong(DeadLetter::getOriginOffset)
            .thenComparingInt(DeadLetter::getQueueId)
            .thenComparingLong(DeadLetter::getOffset);

    /** Fetches one page of a dead-letter queue. */
    @FunctionalInterface
    public interface PageFetcher {
        ListDeadLettersResponse page(int queueId, long from);
    }

    private final PageFetcher pages;
    private final int sortedChunkMessagesMax;
    private final ListDeadLettersResponse firstPage;
    private final List<Long> endOffsets;
    private @Nullable DeadLetter lastReturned;
    private boolean hasMore = true;

    public RedriveOrderIterator(PageFetcher pages, int sortedChunkMessagesMax) {
        this.pages = pages;
        this.sortedChunkMessagesMax = sortedChunkMessagesMax;
        this.firstPage = pages.page(0, 0);
        this.endOffsets = firstPage.getEndOffsetsList();
    }

    /** Returns whether the consumer group has never had a dead-letter message, which suggests a mistyped name. */
    public boolean isDlqMissing() {
        return endOffsets.isEmpty();
    }

    /** Returns the next chunk, sorted by original topic, queue and offset, or an empty list at the end. */
    public List<DeadLetter> next() {
        if (!hasMore) {
            return List.of();
        }
        hasMore = false;
        NavigableSet<DeadLetter> chunk = new TreeSet<>(BY_ORIGINAL_POSITION);
        for (int queueId = 0; queueId < endOffsets.size(); queueId++) {
            long end = endOffsets.get(queueId);
            long from = 0;
            while (from < end) {
                ListDeadLettersResponse page = queueId == 0 && from == 0 ? firstPage : pages.page(queueId, from);
                for (DeadLetter deadLetter : page.getLettersList()) {
                    if (deadLetter.getOffset() < end) {
                        addIfAmongFirst(deadLetter, chunk);
                    }
                }
                from = page.getNextOffset();
            }
        }
        if (hasMore) {
            lastReturned = chunk.last();
        }
        return List.copyOf(chunk);
    }

    private void addIfAmongFirst(DeadLetter deadLetter, NavigableSet<DeadLetter> chunk) {
        if (lastReturned != null && BY_ORIGINAL_POSITION.compare(deadLetter, lastReturned) <= 0) {
            return;
        }
        chunk.add(deadLetter);
        if (chunk.size() > sortedChunkMessagesMax) {
            chunk.pollLast();
            hasMore = true;
        }
    }

    /**
     * Reorders a chunk so that the origin queues of each topic take turns. The broker moves the messages of one origin
     * queue one at a time, so a request is faster if it has several.
     */
    static List<DeadLetter> alternateOriginQueues(List<DeadLetter> chunk) {
        record Turn(int number, DeadLetter deadLetter) {}
        List<Turn> turns = new ArrayList<>();
        Map<Map.Entry<String, Integer>, Integer> counts = new HashMap<>();
        for (DeadLetter deadLetter : chunk) {
            var origin = Map.entry(deadLetter.getOriginTopic(), deadLetter.getOriginQueue());
            turns.add(new Turn(counts.merge(origin, 1, Integer::sum), deadLetter));
        }
        turns.sort(Comparator.comparing((Turn turn) -> turn.deadLetter().getOriginTopic())
                .thenComparingInt(Turn::number));
        return turns.stream().map(Turn::deadLetter).toList();
    }
}
