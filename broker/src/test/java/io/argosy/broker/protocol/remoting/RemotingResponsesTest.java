package io.argosy.broker.protocol.remoting;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Encoding;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.wire.grpc.RawBytesMarshaller;
import io.argosy.wire.protocol.Statuses;
import io.grpc.ServerInterceptors;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Responses to remoting clients: the replica to ask next, and small gRPC messages that grow when converted. */
class RemotingResponsesTest {

    private static final int MIB = 1 << 20;
    private static final int PULL_MESSAGE = 11;
    private static final int GET_ROUTE_CODE = 105;
    private static final int QUERY_MESSAGE = 12;
    private static final Map<String, String> REQUEST_FIELDS =
            Map.of("consumerGroup", "g", "topic", "t", "queueId", "0", "queueOffset", "100");

    private final Broker broker = new Broker();
    private TestRemotingServer server;

    @BeforeEach
    void start() throws Exception {
        server = TestRemotingServer.open(
                1,
                List.of(ServerInterceptors.useMarshalledMessages(broker.bindService(), RawBytesMarshaller.INSTANCE)),
                broker);
    }

    @AfterEach
    void stop() {
        server.close();
    }

    /** Has the same message again and again, from offset 100 on. */
    private static final class Broker extends MessagingServiceGrpc.MessagingServiceImplBase
            implements MessageLookupSource {

        private volatile Message message = Message.getDefaultInstance();
        private volatile boolean withholdsResponses;

        void setMessage(int bytes) throws IOException {
            ByteArrayOutputStream body = new ByteArrayOutputStream();
            try (GZIPOutputStream out = new GZIPOutputStream(body)) {
                out.write(new byte[bytes]);
            }
            message = Message.newBuilder()
                    .setBody(ByteString.copyFrom(body.toByteArray()))
                    .setSystemProperties(SystemProperties.newBuilder().setBodyEncoding(Encoding.GZIP))
                    .build();
        }

        @Override
        public void pullMessage(PullMessageRequest request, StreamObserver<PullMessageResponse> response) {
            if (withholdsResponses) {
                return;
            }
            response.onNext(
                    PullMessageResponse.newBuilder().setStatus(Statuses.OK).build());
            for (int i = 0; i < 32; i++) {
                Message.Builder next = message.toBuilder();
                next.getSystemPropertiesBuilder().setQueueOffset(100 + i);
                response.onNext(
                        PullMessageResponse.newBuilder().setMessage(next).build());
            }
            response.onNext(PullMessageResponse.newBuilder().setNextOffset(132).build());
            response.onCompleted();
        }

        @Override
        public void find(Query query, Consumer<List<Message>> callback, Consumer<String> failed) {
            callback.accept(Collections.nCopies(64, message));
        }

        @Override
        public void findAt(
                String topic, int queueId, long offset, Consumer<List<Message>> callback, Consumer<String> failed) {
            callback.accept(List.of(message));
        }
    }

    @Test
    void waitingRequestsOfAConnectionTakeLittleMemory() throws Exception {
        broker.withholdsResponses = true;
        Map<String, String> large = new HashMap<>(REQUEST_FIELDS);
        large.put("unused", "x".repeat(60_000));
        try (TestRemotingServer.Client client = server.connect();
                TestRemotingServer.Client other = server.connect()) {
            for (int i = 0; i < 75; i++) {
                client.send(PULL_MESSAGE, large, "");
            }

            assertThat(client.call(PULL_MESSAGE, large, "").code()).isEqualTo(RemotingResponseCode.BUSY);

            broker.withholdsResponses = false;
            assertThat(other.call(PULL_MESSAGE, REQUEST_FIELDS, "").code()).isEqualTo(RemotingResponseCode.SUCCESS);
        }
    }

    @Test
    void messageThatExceedsThePullSizeLimitIsLeftForTheNextPull() throws Exception {
        broker.setMessage(MIB + 1);
        try (TestRemotingServer.Client client = server.connect()) {
            RemotingFrame response = client.call(PULL_MESSAGE, REQUEST_FIELDS, "");

            assertThat(response.code()).isEqualTo(RemotingResponseCode.SUCCESS);
            assertThat(response.body().size()).isBetween(3 * MIB, 4 * MIB);
            assertThat(response.fields()).containsEntry("nextBeginOffset", "103");
        }
    }

    @Test
    void routesListOnlyReplicasThatAcceptRemotingClients() throws Exception {
        broker.setMessage(1);
        try (TestRemotingServer.Client client = server.connect()) {
            List<String> asked = new ArrayList<>();
            for (int queue = 0; queue < 4; queue++) {
                Map<String, String> question = new HashMap<>(REQUEST_FIELDS);
                question.put("queueId", Integer.toString(queue));
                asked.add(client.call(PULL_MESSAGE, question, "").fields().get("suggestWhichBrokerId"));
            }

            assertThat(asked).containsExactly("2", "3", "2", "3");
            assertThat(client.call(GET_ROUTE_CODE, Map.of("topic", "t"), "")
                            .body()
                            .toStringUtf8())
                    .contains("{\"0\":\"b2:10911\",\"1\":\"b2:10911\",\"2\":\"b2:10911\",\"3\":\"b3:10911\"}")
                    .doesNotContain("b1");
        }
    }

    /** Replica 3 may have sent it here, and have closed its port. */
    @Test
    void pullRedirectToAnotherReplicaIsDelayed() throws Exception {
        broker.setMessage(1);
        Map<String, String> ofThree = new HashMap<>(REQUEST_FIELDS);
        ofThree.put("queueId", "1");
        try (TestRemotingServer two = TestRemotingServer.open(
                        2,
                        List.of(ServerInterceptors.useMarshalledMessages(
                                broker.bindService(), RawBytesMarshaller.INSTANCE)));
                TestRemotingServer.Client client = two.connect()) {
            List<String> asked = new ArrayList<>();
            for (long millis : List.of(0L, PullRedirectDelay.DELAY_MILLIS, PullRedirectDelay.EXPIRY_MILLIS)) {
                two.clockOffset = Duration.ofMillis(millis);
                asked.add(client.call(PULL_MESSAGE, ofThree, "").fields().get("suggestWhichBrokerId"));
            }

            assertThat(asked).containsExactly("2", "3", "2");
        }
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void handlerThatIsNotReadyReportsWhatItWaitsFor() throws Exception {
        server.closedReason = Optional.of("an upgrade is in progress");
        try (TestRemotingServer.Client client = server.connect()) {
            RemotingFrame rejected = client.call(GET_ROUTE_CODE, Map.of("topic", "t"), "");

            assertThat(rejected.code()).isEqualTo(RemotingResponseCode.ERROR);
            assertThat(rejected.remark()).contains("an upgrade is in progress");
            server.closedReason = Optional.empty();
            assertThat(client.call(GET_ROUTE_CODE, Map.of("topic", "t"), "").code())
                    .isEqualTo(RemotingResponseCode.SUCCESS);
        }
    }

    @Test
    void largeMessageIsReturnedOnItsOwn() throws Exception {
        broker.setMessage(16 * MIB);
        try (TestRemotingServer.Client client = server.connect()) {
            RemotingFrame response = client.call(PULL_MESSAGE, REQUEST_FIELDS, "");

            assertThat(response.body().size()).isBetween(16 * MIB, 17 * MIB);
            assertThat(response.fields()).containsEntry("nextBeginOffset", "101");
        }
    }

    @Test
    void decompressedResponseIsChargedToTheMemoryBudgetUntilRead() throws Exception {
        broker.setMessage(16 * MIB);
        try (TestRemotingServer.Client client = server.connect()) {
            client.send(PULL_MESSAGE, REQUEST_FIELDS, "");
            awaitUsedBytes(bytes -> bytes >= 16 * MIB);

            client.readFrame();
            awaitUsedBytes(bytes -> bytes == 0);

            server.limits.responseBudget().forceReserve(32 * MIB);
            assertThat(client.call(PULL_MESSAGE, REQUEST_FIELDS, "").code()).isEqualTo(RemotingResponseCode.BUSY);
        }
    }

    @Test
    void searchDecompressesOnlyMessagesThatFit() throws Exception {
        broker.setMessage(MIB + 1);
        try (TestRemotingServer.Client client = server.connect()) {
            RemotingFrame response = client.call(QUERY_MESSAGE, Map.of("topic", "t", "key", "k"), "");

            assertThat(response.body().size()).isBetween(3 * MIB, 4 * MIB);
            awaitUsedBytes(bytes -> bytes == 0);
        }
    }

    private void awaitUsedBytes(LongPredicate wanted) {
        while (!wanted.test(server.limits.responseBudget().usedBytes())) {
            Thread.onSpinWait();
        }
    }
}
