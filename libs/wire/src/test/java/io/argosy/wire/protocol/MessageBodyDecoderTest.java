package io.argosy.wire.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Encoding;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import java.io.IOException;
import java.io.OutputStream;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class MessageBodyDecoderTest {

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void bodyIsNotDecompressedIfIdentityEncodedTruncatedOrTooLarge(boolean gzip) throws IOException {
        ByteString body = ByteString.copyFromUtf8("x".repeat(100));
        ByteString.Output buffer = ByteString.newOutput();
        try (OutputStream out = gzip ? new GZIPOutputStream(buffer) : new DeflaterOutputStream(buffer)) {
            body.writeTo(out);
        }
        ByteString compressed = buffer.toByteString();
        ByteString truncated = compressed.substring(0, compressed.size() - 1);

        assertThat(decode(compressed, Encoding.GZIP, 100)).isEqualTo(body);
        assertThat(decode(compressed, Encoding.GZIP, 99)).isEqualTo(compressed);
        assertThat(decode(compressed, Encoding.IDENTITY, 100)).isEqualTo(compressed);
        assertThat(decode(truncated, Encoding.GZIP, 100)).isEqualTo(truncated);
    }

    private static ByteString decode(ByteString body, Encoding encoding, int bytesMax) {
        var system = SystemProperties.newBuilder().setBodyEncoding(encoding);
        return MessageBodyDecoder.decode(
                Message.newBuilder().setBody(body).setSystemProperties(system).build(), bytesMax);
    }
}
