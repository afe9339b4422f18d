package io.argosy.client.internal.admin;

import io.argosy.proto.v1.DeadLetter;
import io.argosy.proto.v1.ListDeadLettersResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Iterates over a consumer group's dead-letter messages in the order in which to redrive them (send them back to their
 * topics). Messages are sorted by original queue and offset, which preserves FIFO order. Messages that were already
 * redriven, or that are dead-lettered after the iterator was created, are left out.
 */
public final class RedriveOrderIterator {

    /** The messages that are loaded and sorted at a time. Their order is restored only within such a chunk. */
    public static final int SORTED_CHUNK_MESSAGES_MAX = 200_000;

    private static final Comparator<DeadLetter> BY_ORIGINAL_POSITION = Comparator.comparing(DeadLetter::getOriginTopic)
            .thenComparing(DeadLetter::getOriginQueue)
            .thenComparing(DeadLetter::getOriginOffset);

    /** Fetches one page of a dead-letter queue. */
    @FunctionalInterface
    public interface PageFetcher {
        ListDeadLettersResponse page(int queueId, long from);
    }

    private final PageFetcher pages;
    private final int sortedChunkMessagesMax;
    private ListDeadLettersResponse page;
    private final List<Long> endOffsets;
    private int queueId;

    public RedriveOrderIterator(PageFetcher pages, int sortedChunkMessagesMax) {
        this.pages = pages;
        this.sortedChunkMessagesMax = sortedChunkMessagesMax;
        this.page = pages.page(0, 0);
        this.endOffsets = page.getEndOffsetsList();
    }

    /** Returns whether the consumer group has never had a dead-letter message, which suggests a mistyped name. */
    public boolean isDlqMissing() {
        return endOffsets.isEmpty();
    }

    /** Returns the next chunk, sorted by original topic, queue and offset, or an empty list at the end. */
    public List<DeadLetter> next() {
        List<DeadLetter> deadLetters = new ArrayList<>();
        while (queueId < endOffsets.size() && deadLetters.size() < sortedChunkMessagesMax) {
            long end = endOffsets.get(queueId);
            page.getLettersList().stream()
                    .filter(deadLetter -> deadLetter.getOffset() < end)
                    .forEach(deadLetters::add);
            long from = page.getNextOffset();
            if (from >= end) {
                queueId++;
                from = 0;
            }
            if (queueId < endOffsets.size()) {
                page = pages.page(queueId, from);
            }
        }
        deadLetters.sort(BY_ORIGINAL_POSITION);
        return deadLetters;
    }
}
