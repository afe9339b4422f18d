package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.protocol.remoting.ImportedMessageCodec;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.ChangeImport;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.ImportRecord;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.server.remoting.StoredRemotingMessageBuilder;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** The imports of level 23: a topic that is importing, and an open one with an empty queue, a skipped offset and a pending message. */
final class GoldenImports {

    private static final String IMPORTING = "importing";
    private static final String IMPORTED = "imported";
    private static final long START_OFFSET = 5_000_000_000L;
    private static final long STORE_MILLIS = 1_700_000_000_000L;
    private static final long DUE_MILLIS = 4_000_000_000_000L;
    private static final ByteString VALUE = ByteString.copyFromUtf8("progress");

    private GoldenImports() {}

    static void write(GoldenWriter writer, ReplicatedState state) throws Exception {
        begin(writer, state, IMPORTING);
        int topicId = begin(writer, state, IMPORTED);
        for (int queueId = 0; queueId < 2; queueId++) {
            writer.commit(
                    new ChangeImport(GoldenWriter.now(), topicId, new ChangeImport.StartAt(queueId, 0, START_OFFSET)));
        }
        ByteBuffer message = new ImportedMessageCodec(IMPORTED, 0, false)
                .toStored(
                        new StoredRemotingMessageBuilder(IMPORTED, 0, START_OFFSET)
                                .id("copy")
                                .build(),
                        OptionalLong.empty());
        var copied = new ConditionalEnqueue.Imported(START_OFFSET, List.of(STORE_MILLIS, STORE_MILLIS + 1));
        writer.commit(new ConditionalEnqueue(GoldenWriter.now(), copied, batchOf(topicId, message, message)));
        var skipped = new ConditionalEnqueue.Imported(START_OFFSET + 2, List.of(STORE_MILLIS + 1));
        writer.commit(new ConditionalEnqueue(GoldenWriter.now(), skipped, batchOf(topicId, ByteBuffer.allocate(0))));
        writer.commit(new ChangeImport(GoldenWriter.now(), topicId, new ChangeImport.Open()));
        writer.commit(new StorePendingMessages(
                GoldenWriter.now(),
                List.of(new PendingReleaseCondition.Time(DUE_MILLIS)),
                batchOf(topicId, message),
                "",
                Optional.of(new ImportRecord("cursor", 1, VALUE))));
    }

    private static int begin(GoldenWriter writer, ReplicatedState state, String topic) throws Exception {
        writer.commit(new CreateTopic(GoldenWriter.now(), topic, 2, TopicLimits.RETENTION_FOREVER));
        int topicId = state.topics().topic(topic).orElseThrow().topicId();
        writer.commit(new ChangeImport(GoldenWriter.now(), topicId, new ChangeImport.Begin(2)));
        writer.commit(new ChangeImport(
                GoldenWriter.now(), topicId, new ChangeImport.StoreRecord(new ImportRecord("cursor", 0, VALUE))));
        return topicId;
    }

    private static PublishBatch batchOf(int topicId, ByteBuffer... messages) {
        int bytes = Stream.of(messages).mapToInt(ByteBuffer::remaining).sum();
        var batch = new PublishBatch.Builder(
                topicId, 0, GoldenWriter.now(), PublishBatch.ClientHash.NONE, messages.length, bytes);
        Stream.of(messages).forEach(message -> batch.add(message, 0, message.remaining(), 0));
        return batch.build();
    }

    static void assertStoredIn(ReplicatedState state) {
        TopicView importing = state.topics().topic(IMPORTING).orElseThrow();
        TopicView imported = state.topics().topic(IMPORTED).orElseThrow();
        int topicId = imported.topicId();
        assertThat(importing.isImporting()).isTrue();
        assertThat(imported.importEndIndex()).isPositive().isLessThan(TopicView.IMPORTING);
        assertThat(state.imports().recordsOf(importing.topicId()))
                .containsExactly(new ImportRecord("cursor", 1, VALUE));
        assertThat(state.imports().recordsOf(topicId)).containsExactly(new ImportRecord("cursor", 2, VALUE));
        assertThat(state.queues().minOffset(topicId, 0)).isEqualTo(START_OFFSET);
        assertThat(state.queues().maxOffset(topicId, 0)).isEqualTo(START_OFFSET + 3);
        assertThat(state.queues().maxOffset(topicId, 1)).isEqualTo(START_OFFSET);
        assertThat(state.queues().offsetAt(topicId, 0, STORE_MILLIS + 1)).isEqualTo(START_OFFSET + 1);
        assertThat(state.pending().bytesOf(topicId)).isPositive();
    }
}
