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

/**
 * What a broker answers to classic clients: which replicas they ask next, and small messages of official clients that
 * become large.
 */
class RemotingResponsesTest {

    private static final int MIB = 1 << 20;
    private static final int PULL = 11;
    private static final int ROUTE = 105;
    private static final int SEARCH = 12;
    private static final Map<String, String> QUESTION =
            Map.of("consumerGroup", "g", "topic", "t", "queueId", "0", "queueOffset", "100");

    private final Broker broker = new Broker();
    private TestRemotingServer door;

    @BeforeEach
    void start() throws Exception {
        door = TestRemotingServer.open(
                1,
                List.of(ServerInterceptors.useMarshalledMessages(broker.bindService(), RawBytesMarshaller.INSTANCE)),
                broker);
    }

    @AfterEach
    void stop() {
        door.close();
    }

    /** Has the same message again and again, from offset 100 on. */
    private static final class Broker extends MessagingServiceGrpc.MessagingServiceImplBase
            implements MessageLookupSource {

        private volatile Message message = Message.getDefaultInstance();
        private volatile boolean waits;

        void has(int bytes) throws IOException {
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
        public void pullMessage(PullMessageRequest request, StreamObserver<PullMessageResponse> answer) {
            if (waits) {
                return;
            }
            answer.onNext(
                    PullMessageResponse.newBuilder().setStatus(Statuses.OK).build());
            for (int i = 0; i < 32; i++) {
                Message.Builder next = message.toBuilder();
                next.getSystemPropertiesBuilder().setQueueOffset(100 + i);
                answer.onNext(PullMessageResponse.newBuilder().setMessage(next).build());
            }
            answer.onNext(PullMessageResponse.newBuilder().setNextOffset(132).build());
            answer.onCompleted();
        }

        @Override
        public void find(Query query, Consumer<List<Message>> answer, Consumer<String> failed) {
            answer.accept(Collections.nCopies(64, message));
        }

        @Override
        public void at(
                String topic, int queueId, long offset, Consumer<List<Message>> answer, Consumer<String> failed) {
            answer.accept(List.of(message));
        }
    }

    @Test
    void waitingRequestsOfAConnectionTakeLittleMemory() throws Exception {
        broker.waits = true;
        Map<String, String> large = new HashMap<>(QUESTION);
        large.put("unused", "x".repeat(60_000));
        try (TestRemotingServer.Client client = door.connect();
                TestRemotingServer.Client other = door.connect()) {
            for (int i = 0; i < 75; i++) {
                client.send(PULL, large, "");
            }

            assertThat(client.ask(PULL, large, "").code()).isEqualTo(RemotingResponseCode.BUSY);

            broker.waits = false;
            assertThat(other.ask(PULL, QUESTION, "").code()).isEqualTo(RemotingResponseCode.SUCCESS);
        }
    }

    @Test
    void pullEndsBeforeAMessageThatDoesNotFitAndTheNextPullContinuesThere() throws Exception {
        broker.has(MIB + 1);
        try (TestRemotingServer.Client client = door.connect()) {
            RemotingFrame answer = client.ask(PULL, QUESTION, "");

            assertThat(answer.code()).isEqualTo(RemotingResponseCode.SUCCESS);
            assertThat(answer.body().size()).isBetween(3 * MIB, 4 * MIB);
            assertThat(answer.fields()).containsEntry("nextBeginOffset", "103");
        }
    }

    @Test
    void clientsAreSentOnlyToReplicasThatTakeThem() throws Exception {
        broker.has(1);
        try (TestRemotingServer.Client client = door.connect()) {
            List<String> asked = new ArrayList<>();
            for (int queue = 0; queue < 4; queue++) {
                Map<String, String> question = new HashMap<>(QUESTION);
                question.put("queueId", Integer.toString(queue));
                asked.add(client.ask(PULL, question, "").fields().get("suggestWhichBrokerId"));
            }

            assertThat(asked).containsExactly("2", "3", "2", "3");
            assertThat(client.ask(ROUTE, Map.of("topic", "t"), "").body().toStringUtf8())
                    .contains("{\"0\":\"b2:10911\",\"1\":\"b2:10911\",\"2\":\"b2:10911\",\"3\":\"b3:10911\"}")
                    .doesNotContain("b1");
        }
    }

    /** Replica 3 may have sent it here, and have closed its port. */
    @Test
    void aPullOfAnotherReplicasTurnIsNotSentBackAtOnce() throws Exception {
        broker.has(1);
        Map<String, String> ofThree = new HashMap<>(QUESTION);
        ofThree.put("queueId", "1");
        try (TestRemotingServer two = TestRemotingServer.open(
                        2,
                        List.of(ServerInterceptors.useMarshalledMessages(
                                broker.bindService(), RawBytesMarshaller.INSTANCE)));
                TestRemotingServer.Client client = two.connect()) {
            List<String> asked = new ArrayList<>();
            for (long millis : List.of(0L, PullRedirectDelay.STAY_MILLIS, PullRedirectDelay.EXPIRY_MILLIS)) {
                two.later = Duration.ofMillis(millis);
                asked.add(client.ask(PULL, ofThree, "").fields().get("suggestWhichBrokerId"));
            }

            assertThat(asked).containsExactly("2", "3", "2");
        }
    }

    @Test
    void handlerThatIsNotReadyReportsWhatItWaitsFor() throws Exception {
        door.closed = Optional.of("an upgrade is under way");
        try (TestRemotingServer.Client client = door.connect()) {
            RemotingFrame refused = client.ask(ROUTE, Map.of("topic", "t"), "");

            assertThat(refused.code()).isEqualTo(RemotingResponseCode.ERROR);
            assertThat(refused.remark()).contains("an upgrade is under way");
            door.closed = Optional.empty();
            assertThat(client.ask(ROUTE, Map.of("topic", "t"), "").code()).isEqualTo(RemotingResponseCode.SUCCESS);
        }
    }

    @Test
    void largeMessageIsReturnedOnItsOwn() throws Exception {
        broker.has(16 * MIB);
        try (TestRemotingServer.Client client = door.connect()) {
            RemotingFrame answer = client.ask(PULL, QUESTION, "");

            assertThat(answer.body().size()).isBetween(16 * MIB, 17 * MIB);
            assertThat(answer.fields()).containsEntry("nextBeginOffset", "101");
        }
    }

    @Test
    void decompressedBytesCountUntilTheClientHasReadThem() throws Exception {
        broker.has(16 * MIB);
        try (TestRemotingServer.Client client = door.connect()) {
            client.send(PULL, QUESTION, "");
            awaitCounted(bytes -> bytes >= 16 * MIB);

            client.next();
            awaitCounted(bytes -> bytes == 0);

            door.limits.responses().forceTake(32 * MIB);
            assertThat(client.ask(PULL, QUESTION, "").code()).isEqualTo(RemotingResponseCode.BUSY);
        }
    }

    @Test
    void aSearchOpensOnlyWhatFits() throws Exception {
        broker.has(MIB + 1);
        try (TestRemotingServer.Client client = door.connect()) {
            RemotingFrame answer = client.ask(SEARCH, Map.of("topic", "t", "key", "k"), "");

            assertThat(answer.body().size()).isBetween(3 * MIB, 4 * MIB);
            awaitCounted(bytes -> bytes == 0);
        }
    }

    private void awaitCounted(LongPredicate wanted) {
        while (!wanted.test(door.limits.responses().taken())) {
            Thread.onSpinWait();
        }
    }
}
