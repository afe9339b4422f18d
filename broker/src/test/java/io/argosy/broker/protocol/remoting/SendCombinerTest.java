package io.argosy.broker.protocol.remoting;

import static io.argosy.server.remoting.RemotingSocket.SEND_CODE;
import static io.argosy.server.remoting.RemotingSocket.batchOf;
import static io.argosy.server.remoting.RemotingSocket.sendRequestFields;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.server.remoting.RemotingSocket.ReceivedFrame;
import io.argosy.wire.grpc.RawBytesMarshaller;
import io.argosy.wire.protocol.CombinedSends;
import io.argosy.wire.protocol.Statuses;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which sends of a connection share a call. The frames of one small write reach the server in one read. */
class SendCombinerTest {

    private static final int ONE_WAY_FLAG = 2;

    private record Call(SendMessageRequest request, StreamObserver<SendMessageResponse> reply) {
        /** The bodies of the messages, joined by "+" if they are combined sends, and by "," if they are a batch. */
        String bodies() {
            return request.getMessagesList().stream()
                    .map(message -> message.getBody().toStringUtf8())
                    .collect(Collectors.joining(
                            request.getUnknownFields().hasField(CombinedSends.COUNT_FIELD) ? "+" : ","));
        }

        void respond(SendMessageResponse.Builder response) {
            reply.onNext(response.build());
            reply.onCompleted();
        }
    }

    private final List<Call> calls = new CopyOnWriteArrayList<>();
    private TestRemotingServer server;
    private RemotingSocket client;
    private int frameCount;

    @BeforeEach
    void start() throws Exception {
        var leader = new MessagingServiceGrpc.MessagingServiceImplBase() {
            @Override
            public void sendMessage(SendMessageRequest request, StreamObserver<SendMessageResponse> reply) {
                calls.add(new Call(request, reply));
            }
        };
        server = TestRemotingServer.open(
                1,
                List.of(ServerInterceptors.useMarshalledMessages(leader.bindService(), RawBytesMarshaller.INSTANCE)));
        client = new RemotingSocket(server.port(), "", "");
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private RemotingFrame frame(int flag, Map<String, String> fields, ByteString body) {
        return new RemotingFrame(true, SEND_CODE, 0, 409, frameCount++, flag, "", fields, body);
    }

    private RemotingFrame send(String topic, String body, String... fields) {
        return frame(0, sendRequestFields(topic, fields), ByteString.copyFromUtf8(body));
    }

    private RemotingFrame oneWay(String body) {
        return frame(ONE_WAY_FLAG, sendRequestFields("t"), ByteString.copyFromUtf8(body));
    }

    private void awaitCalls(String... bodies) {
        await().pollDelay(Duration.ZERO)
                .untilAsserted(() -> assertThat(calls).extracting(Call::bodies).containsExactly(bodies));
    }

    private List<ReceivedFrame> readResponses(int count) throws IOException {
        List<ReceivedFrame> responses = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            responses.add(client.nextFrame());
        }
        return responses;
    }

    @Test
    void eachSendGetsItsOwnResult() throws Exception {
        client.write(send("t", "a"), send("t", "b"), send("t", "c"));
        awaitCalls("a+b+c");
        SendMessageResponse.Builder response =
                SendMessageResponse.newBuilder().setStatus(Statuses.of(Code.MULTIPLE_RESULTS));
        response.addEntriesBuilder().setStatus(Statuses.OK).setOffset(7);
        response.addEntriesBuilder().setStatus(Statuses.of(Code.MESSAGE_BODY_TOO_LARGE));
        response.addEntriesBuilder().setStatus(Statuses.OK).setOffset(8);

        calls.get(0).respond(response);

        assertThat(readResponses(3))
                .extracting(frame -> frame.opaque() + " " + frame.code() + " " + frame.field("queueOffset"))
                .containsExactly("0 0 7", "1 13 ", "2 0 8");
    }

    @Test
    void resultThatCannotBeConvertedFailsOnlyItsOwnSend() throws Exception {
        client.write(send("t", "a"), send("t", "b"), send("t", "c"));
        awaitCalls("a+b+c");
        SendMessageResponse.Builder response = SendMessageResponse.newBuilder().setStatus(Statuses.OK);
        response.addEntriesBuilder().setStatus(Statuses.OK).setRecallHandle("not base64");
        response.addEntriesBuilder().setStatus(Statuses.OK).setOffset(7);
        response.addEntriesBuilder().setStatus(Statuses.OK).setOffset(8);

        calls.get(0).respond(response);

        assertThat(readResponses(3))
                .extracting(frame -> frame.opaque() + " " + frame.code())
                .containsExactlyInAnyOrder("0 " + RemotingResponseCode.ERROR, "1 0", "2 0");
    }

    @Test
    void batchHasItsOwnCallAndKeepsItsPlaceInItsTopic() throws Exception {
        RemotingFrame batch = frame(0, sendRequestFields("t", "batch", "true"), batchOf(2));

        client.write(send("t", "a"), send("u", "x"), send("t", "b"), batch, send("t", "c"), send("u", "y"));

        awaitCalls("a+b", "\0,\1", "x+y", "c");
    }

    @Test
    void sendsOfDifferentCallersDoNotShareACall() throws Exception {
        client.write(
                send("t", "a"),
                send("t", "b", "AccessKey", "shop"),
                send("t", "c", "AccessKey", "shop", "producerGroup", "q"),
                send("t", "d", "AccessKey", "shop", "producerGroup", "q", "nsd", "true", "ns", "eu"));

        awaitCalls("a", "b", "c", "d");
    }

    /** The leader would drop the second copy as a duplicate. */
    @Test
    void messageThatIsSentTwiceStartsANewCall() throws Exception {
        String properties = RemotingSocket.properties(Map.of("UNIQ_KEY", "same"));

        client.write(
                send("t", "a", "properties", properties), send("t", "b", "properties", properties), send("t", "c"));

        awaitCalls("a", "b+c");
    }

    @Test
    void oneWaySendsKeepTheirLongerTimeoutAndOutliveTheirConnection() throws Exception {
        client.write(send("t", "a"), oneWay("b"), oneWay("c"));
        client.close();

        awaitCalls("a", "b+c");
    }

    @Test
    void sendProceedsWhileManyEarlierOnesAreUnanswered() throws Exception {
        client.write(IntStream.range(0, SendCombiner.BUSY_SENDS)
                .mapToObj(i -> oneWay("x"))
                .toArray(RemotingFrame[]::new));
        await().until(() ->
                calls.stream().mapToInt(call -> call.request.getMessagesCount()).sum() == SendCombiner.BUSY_SENDS);

        client.write(send("t", "last"));

        await().atMost(Duration.ofSeconds(20))
                .until(() -> calls.get(calls.size() - 1).bodies().equals("last"));
    }

    @Test
    void callsAreLimitedInSendsAndBytes() throws Exception {
        String large = "x".repeat(50_000);
        client.write(IntStream.range(0, 1_020)
                .mapToObj(i -> oneWay(i < 1_000 ? "x" : large))
                .toArray(RemotingFrame[]::new));

        await().until(() ->
                calls.stream().mapToInt(call -> call.request.getMessagesCount()).sum() == 1_020);
        assertThat(calls).allSatisfy(call -> {
            assertThat(call.request.getMessagesCount()).isLessThanOrEqualTo(CombinedSends.SENDS_MAX);
            assertThat(call.request.getSerializedSize()).isLessThan(ByteBudget.SMALL_RESERVATION_BYTES_MAX - 512);
        });
    }

    @Test
    void failedCallFailsAllItsSends() throws Exception {
        List<String> counted = new CopyOnWriteArrayList<>();
        server.limits.setRejectedSendCounter((method, reason) -> counted.add(reason));
        client.write(send("t", "a"), send("t", "b"), send("u", "c"), send("u", "d"), send("v", "e"), send("v", "f"));
        awaitCalls("a+b", "c+d", "e+f");

        calls.get(0).respond(SendMessageResponse.newBuilder().setStatus(Statuses.of(Code.TOPIC_NOT_FOUND)));
        calls.get(1).reply.onError(Status.PERMISSION_DENIED.asException());
        calls.get(2).reply.onError(Status.UNAVAILABLE.asException());

        assertThat(readResponses(6))
                .extracting(ReceivedFrame::code)
                .containsExactly(
                        RemotingResponseCode.NO_TOPIC,
                        RemotingResponseCode.NO_TOPIC,
                        RemotingResponseCode.NO_PERMISSION,
                        RemotingResponseCode.NO_PERMISSION,
                        RemotingResponseCode.ERROR,
                        RemotingResponseCode.ERROR);
        assertThat(counted).as("the handler of a call counts its rejections").isEmpty();
    }
}
