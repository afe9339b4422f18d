package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.client.ReceiveAndAckRpcs.TopicLocation;
import io.argosy.proto.v1.RangeReceiveResponse;
import io.argosy.proto.v2.Message;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ReceiveResultTest {

    @Test
    void propertiesFromABrokerWithoutRangesCountAgainstTheCacheLimit() throws Exception {
        var message = Message.newBuilder()
                .setBody(ByteString.copyFrom(new byte[500]))
                .putUserProperties("large", "x".repeat(10_000));
        var response = RangeReceiveResponse.newBuilder().setMessage(message).build();

        ReceiveResult result = ReceiveResult.decode(new TopicLocation("orders", "g1"), List.of(response));

        assertThat(LeasedRange.cacheBytes(result.messages().get(0))).isBetween(10_500L, 10_600L);
    }
}
