package io.argosy.broker.state.queue;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.queue.PublishApplier.MessageLocation;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ChosenIdTableTest {

    private final StateStore store = new InMemoryStateStore();
    private final ChosenIdTable table = new ChosenIdTable(store, 2000);
    private long logIndex;

    /** Sends the IDs in [from, to) with a window of 100 ms, and returns how many are new; -1 if they are rejected. */
    private long send(int topicId, int from, int to, long nowMillis) {
        List<byte[]> messages = IntStream.range(from, to)
                .mapToObj(id ->
                        textMessage(propertiesWithId("id" + id), "x").build().toByteArray())
                .toList();
        int bytes = messages.stream().mapToInt(message -> message.length).sum();
        var batch =
                new PublishBatch.Builder(topicId, 0, nowMillis, ClientHash.ofNamedProducer("", "n"), to - from, bytes);
        messages.forEach(message -> batch.add(ByteBuffer.wrap(message), 0, message.length, 0));
        boolean[] duplicates = new boolean[to - from];
        PublishOutcome outcome = table.deduplicate(
                batch.build(), new MessageLocation(0, 0), ++logIndex, nowMillis, Duration.ofMillis(100), duplicates);
        try (StateStore.Batch changes = store.newBatch()) {
            table.writeTo(changes);
            store.write(changes, logIndex);
        }
        return outcome instanceof PublishOutcome.TooManyIds
                ? -1
                : IntStream.range(0, to - from).filter(i -> !duplicates[i]).count();
    }

    @Test
    void fullTopicRejectsNewIdsButForgetsNoneAndLeavesRoomForOtherTopics() {
        assertThat(send(1, 0, 1000, 0)).isEqualTo(1000);
        assertThat(send(1, 1000, 1001, 99)).isEqualTo(-1);
        assertThat(send(2, 0, 500, 99)).isEqualTo(500);
        assertThat(send(1, 0, 1000, 99)).isZero();
        assertThat(send(1, 1000, 1001, 100)).isEqualTo(1);
    }

    @Test
    void expiredRowsAreDeletedExceptForAnIdThatWasStoredAgain() {
        send(1, 0, 400, 0);
        send(1, 400, 800, 0);

        assertThat(send(1, 799, 800, 100)).isEqualTo(1);
        assertThat(send(1, 799, 800, 101)).isZero();

        List<byte[]> keys = new ArrayList<>();
        store.scan(StateStore.Family.RECENT_IDS, new byte[1], new byte[] {-1}, (key, value) -> keys.add(key));
        assertThat(keys).as("the ID, its entry and two counts").hasSize(4);
    }
}
