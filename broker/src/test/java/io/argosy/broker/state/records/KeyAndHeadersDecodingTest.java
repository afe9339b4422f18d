package io.argosy.broker.state.records;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.wire.protocol.KafkaAttributes;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The client and the broker choose a queue by the same key, so they must ignore the same malformed attributes. */
class KeyAndHeadersDecodingTest {

    @Test
    void clientAndBrokerFindTheSameKeyAfterAnyByteHasChanged() {
        ByteString text = ByteString.copyFromUtf8("éé");
        var header = new KafkaAttributes.Header(text, Optional.of(text));
        ByteBuffer valid = new KafkaAttributes(Optional.of(text), List.of(header, header)).encode();
        for (int position = 0; position < valid.limit(); position++) {
            for (int value = 0; value < 256; value++) {
                ByteBuffer changed = ByteBuffer.allocate(valid.limit())
                        .put(valid.duplicate())
                        .flip()
                        .put(position, (byte) value);

                assertThat(KafkaAttributes.decode(changed, 0).key())
                        .as("byte %d is %d", position, value)
                        .isEqualTo(RecordBatchBuilder.decodeKeyAndHeaders(changed)
                                .map(RecordCursor::key)
                                .map(ByteString::copyFrom));
            }
        }
    }
}
