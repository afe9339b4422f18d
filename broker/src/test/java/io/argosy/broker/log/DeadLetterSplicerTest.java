package io.argosy.broker.log;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.UnknownFieldSet;
import io.argosy.broker.state.message.DeadLetterSplicer;
import io.argosy.proto.v2.Message;
import io.argosy.wire.batch.BytesHash;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DeadLetterSplicerTest {

    @Test
    void copyEqualsTheEditedMessage() throws IOException {
        Message.Builder plain = textMessage("orders", propertiesWithId("M1"), "a");
        Message.Builder rich = textMessage(
                        "orders", propertiesWithId("é".repeat(100)).setTag("paid"), "b".repeat(20_000))
                .putAllUserProperties(Map.of("k", "", "DLQ_REASON", "old", "DLQ_FAILURE", "old", "DLQ_RETURNS", "1"))
                .setUnknownFields(
                        UnknownFieldSet.newBuilder().mergeVarintField(1000, 7).build());
        rich.getTopicBuilder().setResourceNamespace("shop");
        rich.getSystemPropertiesBuilder()
                .setPriority(3)
                .addKeys("k".repeat(17_000))
                .getDeadLetterQueueBuilder()
                .setTopic("old");
        var splicer = new DeadLetterSplicer(
                "%DLQ%g", "shop%orders", Map.of("DLQ_REASON", "new"), Set.of("DLQ_REASON", "DLQ_FAILURE"));

        for (Message.Builder message : List.of(plain, rich, plain)) {
            byte[] bytes = message.build().toByteArray();
            EditableMessage expected = EditableMessage.parse(ByteBuffer.wrap(bytes));
            expected.putProperty("DLQ_REASON", "new")
                    .putProperty("DLQ_ORIGIN_MESSAGE_ID", expected.id())
                    .putProperty("DLQ_ORIGIN_OFFSET", "42")
                    .removeProperty("DLQ_FAILURE")
                    .markDeadLettered("%DLQ%g", "shop%orders");

            DeadLetterSplicer.Copy copy = splicer.copy(
                    ByteBuffer.allocate(3 + bytes.length).put(3, bytes).position(3), 42);

            assertThat(copy.bytes().remaining()).isEqualTo(expected.serialize().remaining());
            assertThat(Message.parseFrom(copy.bytes())).isEqualTo(Message.parseFrom(expected.serialize()));
            assertThat(copy.tagHash()).isEqualTo(BytesHash.ofTag(expected.tag()));
        }
    }
}
