package io.argosy.broker.leader.consume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.publish.CompactBatches;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PublishMultiQueue;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.LogIndexLruCache;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.wire.batch.CompactBatch;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FetchDiskReaderTest {

    private static final int ENTRIES_PER_READ = 4;

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private final LogIndexLruCache<LogEntry> cache = FetchDiskReader.newCache();
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(4096);
    private int entriesRead;
    private int messageCount;
    private long corruptIndex;

    @BeforeEach
    void createTopic() {
        leader.commit(new CreateTopic(1, "orders", 2, Duration.ofDays(1)));
    }

    private CompactBatch batch(int queueId) {
        return CompactBatch.of(CompactBatches.command(CompactBatches.batch(0, queueId, 1, "m" + messageCount++), 1, 1));
    }

    /** Returns the log index of the last entry. */
    private long addMultiQueueEntries(int count) {
        long logIndex = 0;
        for (int i = 0; i < count; i++) {
            logIndex = leader.commit(new PublishMultiQueue(1, List.of(batch(0), batch(1))));
        }
        return logIndex;
    }

    private LogEntry readEntry(long logIndex) {
        return leader.raft.log().readBlocking(logIndex, 1).get(0);
    }

    /** Like the log, overwrites the buffer and stops before a corrupt entry. */
    private List<LogEntry> read(long[] indexes) {
        if (indexes[0] == corruptIndex) {
            throw new CorruptEntryException("corrupt");
        }
        buffer.clear();
        List<LogEntry> entries = new ArrayList<>();
        for (int i = 0; i < Math.min(indexes.length, ENTRIES_PER_READ) && indexes[i] != corruptIndex; i++) {
            LogEntry entry = readEntry(indexes[i]);
            ByteBuffer view = buffer.slice(buffer.position(), entry.payloadBytes());
            buffer.put(entry.payload());
            entries.add(LogEntry.of(entry.index(), entry.term(), entry.type(), view));
        }
        entriesRead += entries.size();
        return entries;
    }

    /** Returns the number of runs in a response, after checking that all its entries are intact at the end. */
    private int fetch(int queueId, long offset) {
        List<ConsecutiveMessageRange> ranges = leader.queues.locate(1, queueId, offset, Integer.MAX_VALUE);
        FetchDiskReader disk = new FetchDiskReader(ranges, cache, this::read);
        List<LogEntry> entries = new ArrayList<>();
        for (int i = 0; i < ranges.size() && i == entries.size(); i++) {
            disk.entryOf(i).ifPresent(entries::add);
        }
        for (int i = 0; i < entries.size(); i++) {
            assertThat(entries.get(i).payload())
                    .isEqualTo(readEntry(ranges.get(i).logIndex()).payload());
        }
        return entries.size();
    }

    @Test
    void fetchSpansSeveralDiskReadsAndTheNextQueueIsServedFromCache() {
        addMultiQueueEntries(10);

        assertThat(fetch(0, 0)).isEqualTo(10);
        assertThat(fetch(1, 0)).isEqualTo(10);
        assertThat(entriesRead).isEqualTo(10);
    }

    @Test
    void responsesAndTheCacheAreBounded() {
        int limit = FetchDiskReader.MULTI_QUEUE_RANGES_MAX;
        addMultiQueueEntries(3 * limit);

        for (int offset : new int[] {0, limit, 2 * limit, 0}) {
            assertThat(fetch(0, offset)).isEqualTo(limit);
        }
        assertThat(entriesRead).isEqualTo(4 * limit);
    }

    @Test
    void readBufferReuseDoesNotOverwriteEntriesOfTheResponse() {
        addMultiQueueEntries(ENTRIES_PER_READ + 1);
        ByteBuffer single = batch(0).bytes();
        leader.raft.propose(single, LogEntry.crcOf(single), result -> {});
        addMultiQueueEntries(10);

        assertThat(fetch(0, 0)).isEqualTo(2 * ENTRIES_PER_READ);
    }

    @Test
    void messagesBeforeACorruptEntryAreServed() {
        corruptIndex = addMultiQueueEntries(7);

        assertThat(fetch(0, 0)).isEqualTo(6);
        assertThatThrownBy(() -> fetch(0, 6)).isInstanceOf(CorruptEntryException.class);
    }
}
