package io.argosy.broker.state.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.leader.publish.CompactBatches;
import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class MessageEntryTest {

    private static LogEntry entry(ByteBuffer payload) {
        return LogEntry.of(1, 1, EntryType.COMMAND, payload);
    }

    @Test
    void unknownKindFailsInsteadOfBeingSkipped() {
        LogEntry unknown = entry(ByteBuffer.allocate(64).put(0, (byte) 127));

        assertThatThrownBy(() -> MessageEntry.allOf(unknown)).hasMessage("unknown command kind 127");
        assertThatThrownBy(() -> MessageEntry.of(unknown, 0)).hasMessage("unknown command kind 127");
        assertThatThrownBy(() -> MessageEntry.of(new MessagePayload(unknown.payload(), 0)))
                .hasMessage("unknown command kind 127");
    }

    @Test
    void commandWithoutMessagesFailsWhereMessagesAreExpected() {
        LogEntry raise = entry(new RaiseFeatureLevel(1, 2).encode());

        assertThat(MessageEntry.allOf(raise)).isEmpty();
        assertThatThrownBy(() -> MessageEntry.of(raise, 0)).hasMessage("RAISE_LEVEL is not a batch of messages");
    }

    @Test
    void batchInTheTailCacheIsWrittenWithoutACopy() throws IOException {
        byte[] stored = CompactBatches.batch(0, 0, 1, "a", "b");
        var range = ConsecutiveMessageRange.decode(
                0, 0, ConsecutiveMessageRange.encodeMultiQueuePart(1, 1, 1, 1, i -> 0, 0));
        byte[] scratch = new byte[8];
        var written = new ByteArrayOutputStream();

        MessageEntry entry = MessageEntry.of(entry(ByteBuffer.wrap(stored)), 1);
        entry.writeTo(written, scratch);

        assertThat(entry.toPlainBatch(range, "orders")).isSameAs(entry);
        assertThat(written.toByteArray()).isEqualTo(stored);
        assertThat(scratch).containsOnly(0);
    }
}
