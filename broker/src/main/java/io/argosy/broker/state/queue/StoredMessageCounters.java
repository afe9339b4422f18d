package io.argosy.broker.state.queue;

import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the messages and bytes that an applier has stored since the process started, excluding duplicates. Any thread
 * may read.
 */
public final class StoredMessageCounters {

    private final LongAdder messages = new LongAdder();
    private final LongAdder bytes = new LongAdder();

    void add(int messageCount, int entryBytes) {
        messages.add(messageCount);
        bytes.add(entryBytes);
    }

    public long messages() {
        return messages.sum();
    }

    /** Returns the total size of the log entries that stored the messages. */
    public long bytes() {
        return bytes.sum();
    }
}
