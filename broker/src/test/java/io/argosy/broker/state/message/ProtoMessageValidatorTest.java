package io.argosy.broker.state.message;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.batch.BytesHash;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class ProtoMessageValidatorTest {

    private static final Message MESSAGE =
            textMessage("orders", propertiesWithId("id").setTag("t"), "hello").build();

    private final ProtoMessageValidator validator = new ProtoMessageValidator();

    @Test
    void duplicateTopicFieldIsRejected() {
        ByteString twice = MESSAGE.toByteString()
                .concat(Message.newBuilder().setTopic(resource("other")).build().toByteString());

        assertThat(validator.scan(twice.asReadOnlyByteBuffer())).isFalse();
        assertThat(validator.problem()).contains("second field topic");
    }

    @Test
    void secondSystemPropertiesIsRejected() {
        ByteString twice = MESSAGE.toByteString()
                .concat(Message.newBuilder()
                        .setSystemProperties(SystemProperties.newBuilder().setTag("u"))
                        .build()
                        .toByteString());

        assertThat(validator.scan(twice.asReadOnlyByteBuffer())).isFalse();
        assertThat(validator.problem()).contains("second field system_properties");
    }

    @Test
    void textThatIsNotUtf8IsRejected() {
        byte[] bytes = {0x1a, 3, 0x0a, 1, (byte) 0xff};

        assertThat(validator.scan(ByteBuffer.wrap(bytes))).isFalse();
        assertThat(validator.problem()).contains("not UTF-8");
    }

    @Test
    void knownFieldOfAnotherWireTypeIsRejected() {
        byte[] bodyAsNumber = {0x20, 1};

        assertThat(validator.scan(ByteBuffer.wrap(bodyAsNumber))).isFalse();
        assertThat(validator.problem()).contains("wire type 0 for body");
    }

    @Test
    void unknownFieldsAreSkipped() {
        byte[] unknown = {(byte) 0xa2, 6, 2, 1, 2};
        ByteString bytes = ByteString.copyFrom(unknown).concat(MESSAGE.toByteString());

        assertThat(validator.scan(bytes.asReadOnlyByteBuffer())).isTrue();
        assertThat(validator.topic()).isEqualTo("orders");
    }

    @Test
    void messageTruncatedAtAnyPositionIsRejected() {
        byte[] bytes = MESSAGE.toByteArray();
        for (int length = 0; length < bytes.length; length++) {
            ByteBuffer start = ByteBuffer.wrap(bytes, 0, length);
            if (validator.scan(start)) {
                assertThat(validator.bodyLength() > 0 && validator.messageIdLength() > 0)
                        .as("cut at %d", length)
                        .isFalse();
            }
        }
    }

    @Test
    void tagHashIsEqualForBytesAndString() {
        byte[] tag = "Größe".getBytes(StandardCharsets.UTF_8);

        assertThat(BytesHash.ofTag(ByteBuffer.wrap(tag), 0, tag.length)).isEqualTo(BytesHash.ofTag("Größe"));
        assertThat(BytesHash.ofTag("")).isZero();
    }

    @Test
    void hashesStayCompatibleWithStoredLogs() {
        assertThat(BytesHash.hash("", BytesHash.SEED_HIGH)).isEqualTo(HASH_OF_EMPTY_INPUT);
        assertThat(BytesHash.hash("0123456789abcdef!", BytesHash.SEED_LOW)).isEqualTo(HASH_OF_TEXT);
    }

    private static final long HASH_OF_EMPTY_INPUT = -7806499893473881467L;
    private static final long HASH_OF_TEXT = 6040291659719875134L;
}
