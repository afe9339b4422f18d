package io.argosy.broker.leader.history;

import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Returns the rows of a job in order. It filters each selected range, and joins adjacent gaps. Not thread-safe. */
final class JobRows {

    private final List<SelectedRange> ranges;
    private final PayloadSorter payloads;
    private final Function<JobRow, List<JobRow>> filter;
    private final Deque<JobRow> rows = new ArrayDeque<>();
    private int position;

    /** @param filter returns the rows that replace a row with messages, and cover the same offsets */
    JobRows(List<SelectedRange> ranges, PayloadSorter payloads, Function<JobRow, List<JobRow>> filter) {
        this.ranges = ranges;
        this.payloads = payloads;
        this.filter = filter;
    }

    /** Returns the next row without removing it; null at the end. Its payload is valid until it is removed. */
    @Nullable
    JobRow peek() throws IOException {
        // The next range may extend a gap.
        while (position < ranges.size()
                && (rows.isEmpty() || (rows.size() == 1 && rows.element().isGap()))) {
            SelectedRange next = ranges.get(position);
            if (next.range().isGap()) {
                append(JobRow.ofGap(next));
            } else {
                filter.apply(new JobRow(next, payloads.payloadAt(position))).forEach(this::append);
            }
            position++;
        }
        return rows.peek();
    }

    void remove() {
        rows.remove();
    }

    private void append(JobRow row) {
        JobRow last = rows.peekLast();
        if (last != null && last.selected().isInQueueOf(row.selected())) {
            Optional<ConsecutiveMessageRange> joined =
                    last.selected().range().joinGap(row.selected().range());
            if (joined.isPresent()) {
                rows.removeLast();
                rows.add(JobRow.ofGap(row.selected().with(joined.get())));
                return;
            }
        }
        rows.add(row);
    }
}
