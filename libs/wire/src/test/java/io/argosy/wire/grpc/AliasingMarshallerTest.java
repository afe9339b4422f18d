package io.argosy.wire.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Message;
import io.grpc.KnownLength;
import java.io.ByteArrayInputStream;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class AliasingMarshallerTest {

    /** Knows the array that it was read into. */
    private static final class Received extends ByteArrayInputStream implements KnownLength {
        private byte[] receiveBuffer = new byte[0];

        Received(Message message) {
            super(message.toByteArray());
        }

        @Override
        public int readNBytes(byte[] into, int from, int length) {
            receiveBuffer = into;
            return super.readNBytes(into, from, length);
        }
    }

    @Test
    void payloadAliasesTheReceiveBuffer() {
        Message sent =
                Message.newBuilder().setBody(ByteString.copyFromUtf8("body")).build();
        Received stream = new Received(sent);

        Message parsed = new AliasingMarshaller<>(Message.getDefaultInstance()).parse(stream);

        assertThat(parsed).isEqualTo(sent);
        Arrays.fill(stream.receiveBuffer, (byte) 'x');
        assertThat(parsed.getBody().toStringUtf8()).isEqualTo("xxxx");
    }
}
