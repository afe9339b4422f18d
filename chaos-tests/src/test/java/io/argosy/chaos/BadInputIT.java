package io.argosy.chaos;

import static io.argosy.chaos.RawGrpcClient.message;
import static io.argosy.chaos.RawGrpcClient.resource;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Duration;
import io.argosy.proto.v2.AckMessageEntry;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.Status;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Bad input gets the protocol's exact code, stores nothing, and leaves the connection usable. */
@ExtendWith(SharedCluster.class)
class BadInputIT {

    private static TestCluster cluster;

    @AutoClose
    private static RawGrpcClient client;

    @BeforeAll
    static void connect(TestCluster shared) {
        cluster = shared;
        client = new RawGrpcClient(cluster.replicaAddress(1), "bad-input-client");
        assertSend(message("good", "G0", "good"), Code.OK);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " ", "with space", "ümlaut", "a/b", "TBW102", "rmq_sys_x"})
    void illegalTopicNamesAreRejected(String topic) {
        assertSend(message(topic, "M1", "x"), Code.ILLEGAL_TOPIC);
    }

    @Test
    void topicNameIsLimitedTo127Characters() {
        assertSend(message("t".repeat(127), "M2", "x"), Code.OK);
        assertSend(message("t".repeat(128), "M3", "x"), Code.ILLEGAL_TOPIC);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "with space", "CID_RMQ_SYS_x"})
    void illegalGroupNamesAreRejected(String group) {
        assertThat(receive(group, "good").getCode()).isEqualTo(Code.ILLEGAL_CONSUMER_GROUP);
    }

    @Test
    void emptyBodyIsRejectedAndNothingIsStored() {
        assertSend(message("empty-body", "M4", ""), Code.MESSAGE_BODY_EMPTY);
        assertThat(client.readQueue("empty-body", 0)).isEmpty();
    }

    @Test
    void bodyIsLimitedTo4MiB() {
        ByteString largest = ByteString.copyFrom(new byte[4 << 20]);

        assertSend(message("large", "M5", "").setBody(largest), Code.OK);
        ByteString tooLarge = largest.concat(ByteString.copyFromUtf8("x"));
        assertSend(message("large", "M6", "").setBody(tooLarge), Code.MESSAGE_BODY_TOO_LARGE);
    }

    @ParameterizedTest
    @ValueSource(ints = {6, 12})
    void farOversizedBodyIsRejectedAsTooLarge(int mebibytes) {
        ByteString body = ByteString.copyFrom(new byte[mebibytes << 20]);

        assertSend(message("much-too-large", "M" + mebibytes, "").setBody(body), Code.MESSAGE_BODY_TOO_LARGE);
        assertThat(client.readQueue("much-too-large", 0)).isEmpty();
    }

    @Test
    void oversizedPropertiesAreRejected() {
        Message.Builder many = message("properties", "M7", "x");
        for (int i = 0; i < 129; i++) {
            many.putUserProperties("k" + i, "v");
        }
        Message.Builder large = message("properties", "M8", "x").putUserProperties("k", "v".repeat(16 << 10));

        assertSend(many, Code.MESSAGE_PROPERTIES_TOO_LARGE);
        assertSend(large, Code.MESSAGE_PROPERTIES_TOO_LARGE);
        assertThat(client.readQueue("properties", 0)).isEmpty();
    }

    @Test
    void unknownReceiptHandleIsRejected() {
        var response = client.stub()
                .ackMessage(AckMessageRequest.newBuilder()
                        .setGroup(resource("g"))
                        .setTopic(resource("good"))
                        .addEntries(
                                AckMessageEntry.newBuilder().setMessageId("M9").setReceiptHandle("no-such-handle"))
                        .build());

        assertThat(response.getStatus().getCode()).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
        assertThat(response.getStatus().getMessage()).contains("INVALID_RECEIPT_HANDLE");
    }

    @Test
    void negativeOffsetIsRejected() {
        var response = client.stub()
                .pullMessage(PullMessageRequest.newBuilder()
                        .setGroup(resource("g"))
                        .setMessageQueue(MessageQueue.newBuilder().setTopic(resource("good")))
                        .setOffset(-1)
                        .setBatchSize(1)
                        .build());

        assertThat(response.next().getStatus().getCode()).isEqualTo(Code.ILLEGAL_OFFSET);
    }

    @Test
    void missingClientIdIsRejected() {
        SendMessageResponse response = client.anonymousStub()
                .sendMessage(SendMessageRequest.newBuilder()
                        .addMessages(message("good", "M10", "x"))
                        .build());

        assertThat(response.getStatus().getCode()).isEqualTo(Code.CLIENT_ID_REQUIRED);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void garbageOnAPortClosesThatConnectionOnly(int portOffset) throws Exception {
        try (Socket socket = new Socket()) {
            socket.connect(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), cluster.replicaPort(1) + portOffset));
            socket.setSoTimeout(60_000);
            socket.getOutputStream().write("GARBAGE\r\n\r\n\0\1\2\3".repeat(100).getBytes(StandardCharsets.ISO_8859_1));
            socket.getOutputStream().flush();
            while (socket.getInputStream().read() >= 0) {
                // Whatever the server says before it hangs up is fine.
            }
        } catch (java.net.SocketException reset) {
            assertThat(reset).hasMessageMatching("(?s).*([Rr]eset|[Bb]roken pipe|abort).*");
        }

        assertSend(message("good", "after-garbage-" + portOffset, "x"), Code.OK);
    }

    private static void assertSend(Message.Builder message, Code expected) {
        assertThat(client.send(message.build()).getStatus().getCode()).isEqualTo(expected);
    }

    private static Status receive(String group, String topic) {
        Iterator<ReceiveMessageResponse> response = client.stub()
                .receiveMessage(ReceiveMessageRequest.newBuilder()
                        .setGroup(resource(group))
                        .setMessageQueue(MessageQueue.newBuilder().setTopic(resource(topic)))
                        .setFilterExpression(FilterExpression.newBuilder()
                                .setType(FilterType.TAG)
                                .setExpression("*"))
                        .setBatchSize(1)
                        .setInvisibleDuration(Duration.newBuilder().setSeconds(20))
                        .setLongPollingTimeout(Duration.newBuilder().setSeconds(1))
                        .build());
        while (response.hasNext()) {
            ReceiveMessageResponse part = response.next();
            if (part.hasStatus()) {
                return part.getStatus();
            }
        }
        throw new AssertionError("no status");
    }
}
