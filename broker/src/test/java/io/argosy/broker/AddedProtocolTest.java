package io.argosy.broker;

import static io.grpc.stub.ClientCalls.blockingUnaryCall;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Int64Value;
import com.google.protobuf.StringValue;
import io.argosy.broker.protocol.text.TextProtocol;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client protocol needs only its own package and one line of wiring (ADR 44). */
class AddedProtocolTest {

    @Test
    void customProtocolPublishesAndFetchesThroughTheBrokerApi(@TempDir Path directory) throws Exception {
        try (var cluster =
                LocalCluster.startWithProtocols(directory, (services, lifecycle) -> new TextProtocol(services))) {
            String address = cluster.broker(1).clientAddress().toString();
            ManagedChannel channel =
                    ManagedChannelBuilder.forTarget(address).usePlaintext().build();
            try {
                assertThatThrownBy(() -> fetch(channel, 0)).hasMessageContaining("TOPIC_NOT_FOUND");
                assertThat(Stream.of("a", "b", "c").map(text -> publish(channel, text)))
                        .containsExactly(0L, 1L, 2L);

                assertThat(fetch(channel, 1)).isEqualTo("b,c");
                assertThat(fetch(channel, 3)).isEmpty();
                assertThatThrownBy(() -> fetch(channel, 9)).hasMessageContaining("OFFSET_NOT_FOUND");
            } finally {
                channel.shutdownNow();
            }
        }
    }

    private static long publish(ManagedChannel channel, String text) {
        return blockingUnaryCall(channel, TextProtocol.PUBLISH_METHOD, CallOptions.DEFAULT, StringValue.of(text))
                .getValue();
    }

    private static String fetch(ManagedChannel channel, long offset) {
        return blockingUnaryCall(channel, TextProtocol.FETCH_METHOD, CallOptions.DEFAULT, Int64Value.of(offset))
                .getValue();
    }
}
