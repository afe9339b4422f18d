package io.argosy.server.remoting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RemotingFrameTest {

    private static RemotingFrame frame(boolean binary) {
        return new RemotingFrame(
                binary, 310, 9, 409, 77, 2, "why \"so\"", Map.of("b", "t", "i", "TAGS\u0001x\u0002"), ByteString.EMPTY);
    }

    private static RemotingFrame decode(byte[] head) {
        ByteBuffer bytes = ByteBuffer.wrap(head);
        assertThat(bytes.getInt()).isEqualTo(head.length - 4);
        int second = bytes.getInt();
        assertThat(RemotingFrame.headerBytes(second)).isEqualTo(bytes.remaining());
        return RemotingFrame.decode(second, bytes);
    }

    @Test
    void binaryHeaderRoundTrips() {
        assertThat(decode(frame(true).encodePrefixAndHeader())).isEqualTo(frame(true));
    }

    @Test
    void jsonHeaderRoundTripsExceptForTheLanguageField() {
        RemotingFrame read = decode(frame(false).encodePrefixAndHeader());

        assertThat(read.fields()).isEqualTo(frame(false).fields());
        assertThat(read.remark()).isEqualTo("why \"so\"");
        assertThat(read.code()).isEqualTo(310);
        assertThat(read.opaque()).isEqualTo(77);
        assertThat(read.isOneWay()).isTrue();
        assertThat(read.language()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void headerTruncatedAtAnyByteIsRejected(boolean binary) {
        byte[] head = frame(binary).encodePrefixAndHeader();
        int second = ByteBuffer.wrap(head).getInt(4);
        for (int end = 8; end < head.length; end++) {
            ByteBuffer cut = ByteBuffer.wrap(Arrays.copyOfRange(head, 8, end));

            assertThatThrownBy(() -> RemotingFrame.decode(second, cut)).isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void responseUsesTheEncodingAndIdOfItsRequest() {
        RemotingFrame response = frame(true).response(17, "no topic", Map.of(), ByteString.copyFromUtf8("x"));

        assertThat(response.hasBinaryHeader()).isTrue();
        assertThat(response.opaque()).isEqualTo(77);
        assertThat(response.isResponse()).isTrue();
        assertThat(ByteBuffer.wrap(response.encodePrefixAndHeader()).getInt())
                .isEqualTo(response.encodePrefixAndHeader().length - 4 + 1);
    }

    @Test
    void versionCodesMapToNames() {
        assertThat(ClientLanguageCodes.versionName(401)).isEqualTo("4.9.4");
        assertThat(ClientLanguageCodes.versionName(409)).isEqualTo("4.9.8");
        assertThat(ClientLanguageCodes.versionName(413)).isEqualTo("5.0.0");
        assertThat(ClientLanguageCodes.versionName(479)).isEqualTo("5.3.3");
    }
}
