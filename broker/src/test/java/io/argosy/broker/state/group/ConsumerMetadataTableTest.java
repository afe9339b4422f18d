package io.argosy.broker.state.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.command.UpdateConsumerMetadata;
import io.argosy.broker.state.command.UpdateConsumerMetadata.Change;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ConsumerMetadataTableTest {

    private final InMemoryStateStore store = new InMemoryStateStore();
    private ConsumerMetadataTable metadataTable = new ConsumerMetadataTable(store);
    private long logIndex;

    /** Digests descend, so that the order of the stored keys differs from the order of eviction. */
    private static UUID digest(int number) {
        return new UUID(7, 1_000_000 - number);
    }

    private void apply(List<Change> changes) {
        LogEntry entry = LogEntry.of(++logIndex, 1, EntryType.COMMAND, new UpdateConsumerMetadata(1, changes).encode());
        metadataTable.applyInMemory(entry, entry.payload(), 1);
        try (StateStore.Batch batch = store.newBatch()) {
            metadataTable.writeChanges(batch);
            store.write(batch, logIndex);
        }
    }

    @Test
    void changesAndDeletionsSurviveARestart() {
        apply(List.of(new Change("Grüße", digest(1), 5), new Change("", digest(3), 6), new Change("", digest(2), 7)));
        apply(List.of(new Change("", digest(3), 8), new Change("", digest(2), 0)));

        metadataTable = new ConsumerMetadataTable(store);

        assertThat(metadataTable.get(digest(1))).isEqualTo(5);
        assertThat(metadataTable.get(digest(3))).isEqualTo(8);
        assertThat(metadataTable.get(digest(2))).isZero();
    }

    @Test
    void recordCanBeReplacedOrDeletedByAnotherUser() {
        apply(List.of(new Change("alice", digest(1), 5), new Change("alice", digest(2), 6)));
        apply(List.of(new Change("bob", digest(1), 7), new Change("bob", digest(2), 7)));
        apply(List.of(new Change("", digest(2), 0)));

        metadataTable = new ConsumerMetadataTable(store);

        assertThat(metadataTable.get(digest(1))).isEqualTo(7);
        assertThat(metadataTable.get(digest(2))).isZero();
    }

    @Test
    void fullTableEvictsTheOldestRecordOfTheLargestOwnerEvenAfterARestart() {
        apply(List.of(new Change("small", digest(-1), 1)));
        for (int first = 0; first < ConsumerMetadataTable.RECORDS_MAX; first += UpdateConsumerMetadata.CHANGES_MAX) {
            apply(IntStream.range(first, first + UpdateConsumerMetadata.CHANGES_MAX)
                    .mapToObj(number -> new Change("large", digest(number), 1))
                    .toList());
        }
        metadataTable = new ConsumerMetadataTable(store);
        assertThat(metadataTable.get(digest(0))).isZero();
        assertThat(metadataTable.get(digest(1))).isOne();

        apply(List.of(new Change("small", digest(-2), 1)));

        assertThat(metadataTable.get(digest(1))).isZero();
        assertThat(metadataTable.get(digest(2))).isOne();
        assertThat(metadataTable.get(digest(-1))).isOne();
    }
}
