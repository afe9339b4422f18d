package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.argosy.client.FetchedRangeDecoder.CorruptRangeException;
import io.argosy.client.ReceiveAndAckRpcs.TopicLocation;
import io.argosy.proto.v1.LeasedRun;
import io.argosy.proto.v1.RangeReceiveResponse;
import io.argosy.proto.v1.RangeStart;
import io.argosy.proto.v2.Message;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ReceiveResultTest {

    private static final ByteString MESSAGE = Message.newBuilder()
            .putUserProperties("text", "x".repeat(10_000))
            .setBody(ByteString.copyFromUtf8("body"))
            .build()
            .toByteString();

    @Test
    void propertiesFromABrokerWithoutRangesCountAgainstTheCacheLimit() throws Exception {
        var message = Message.newBuilder()
                .setBody(ByteString.copyFrom(new byte[500]))
                .putUserProperties("large", "x".repeat(10_000));
        var response = RangeReceiveResponse.newBuilder().setMessage(message).build();

        ReceiveResult result = ReceiveResult.decode(new TopicLocation("orders", "g1"), List.of(response));

        assertThat(LeasedRange.cacheBytes(result.messages().get(0))).isBetween(10_500L, 10_600L);
    }

    @Test
    void propertiesCountAgainstTheCacheSize() throws Exception {
        assertThat(LeasedRange.cacheBytes(decode(MESSAGE).messages().get(0))).isEqualTo(MESSAGE.size());
    }

    @Test
    void malformedMessageFailsTheReceive() {
        assertThatThrownBy(() -> decode(MESSAGE.substring(0, 100))).isInstanceOf(CorruptRangeException.class);
    }

    private static ReceiveResult decode(ByteString message) throws CorruptRangeException {
        var run =
                LeasedRun.newBuilder().setStart(RangeStart.getDefaultInstance()).setMessage(message);
        var response = RangeReceiveResponse.newBuilder().addRuns(run).build();
        return ReceiveResult.decode(new TopicLocation("t", "g1"), List.of(response));
    }
}
