package io.argosy.broker.state.queue;

import java.util.concurrent.atomic.LongAdder;

/** What an applier has stored since the process started; duplicates do not count. Any thread may read. */
public final class StoredTotals {

    private final LongAdder messages = new LongAdder();
    private final LongAdder bytes = new LongAdder();

    void add(int messageCount, int entryBytes) {
        messages.add(messageCount);
        bytes.add(entryBytes);
    }

    public long messages() {
        return messages.sum();
    }

    /** Of the entries that brought them. */
    public long bytes() {
        return bytes.sum();
    }
}
