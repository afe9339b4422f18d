package io.argosy.client.internal.admin;

import io.argosy.proto.v1.DeadLetter;
import io.argosy.proto.v1.ListDeadLettersResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Iterates over the dead-letter messages that existed at the start and have not been redriven. They are sorted by their
 * original queue and offset, which preserves the order of message groups. Messages that are dead-lettered again in the
 * meantime are left out.
 */
public final class RedriveOrderIterator {

    /** The number of messages that are sorted at a time. */
    public static final int IN_ORDER_MAX = 200_000;

    private static final Comparator<DeadLetter> BY_ORIGIN = Comparator.comparing(DeadLetter::getOriginTopic)
            .thenComparing(DeadLetter::getOriginQueue)
            .thenComparing(DeadLetter::getOriginOffset);

    /** Fetches one page of a dead-letter queue. */
    @FunctionalInterface
    public interface PageFetcher {
        ListDeadLettersResponse page(int queueId, long from);
    }

    private final PageFetcher pages;
    private final int inOrderMax;
    private ListDeadLettersResponse page;
    private final List<Long> ends;
    private int queueId;

    public RedriveOrderIterator(PageFetcher pages, int inOrderMax) {
        this.pages = pages;
        this.inOrderMax = inOrderMax;
        this.page = pages.page(0, 0);
        this.ends = page.getEndOffsetsList();
    }

    /** Returns whether the consumer group has never had a dead-letter message, which suggests a mistyped name. */
    public boolean isUnknown() {
        return ends.isEmpty();
    }

    /** Returns the next sorted messages, or an empty list at the end. */
    public List<DeadLetter> next() {
        List<DeadLetter> letters = new ArrayList<>();
        while (queueId < ends.size() && letters.size() < inOrderMax) {
            long end = ends.get(queueId);
            page.getLettersList().stream()
                    .filter(letter -> letter.getOffset() < end)
                    .forEach(letters::add);
            long from = page.getNextOffset();
            if (from >= end) {
                queueId++;
                from = 0;
            }
            if (queueId < ends.size()) {
                page = pages.page(queueId, from);
            }
        }
        letters.sort(BY_ORIGIN);
        return letters;
    }
}
