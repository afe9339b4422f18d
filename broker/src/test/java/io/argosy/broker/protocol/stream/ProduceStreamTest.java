package io.argosy.broker.protocol.stream;

import static io.argosy.wire.bulk.ProduceFetchRpcDescriptors.SERVER_SIDE_PRODUCE_METHOD;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.AccessSettings;
import io.argosy.broker.api.BatchPublisher;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.MessagingApi;
import io.argosy.broker.leader.core.FakeLeadership;
import io.argosy.broker.leader.core.ManualTimers;
import io.argosy.broker.leader.quota.QuotaMeter;
import io.argosy.broker.leader.quota.UserQuotaRegistry;
import io.argosy.broker.metrics.BrokerMetrics;
import io.argosy.broker.protocol.common.BrokerServices;
import io.argosy.proto.v1.ProduceResponse;
import io.argosy.raft.ReplicaId;
import io.argosy.server.listener.ClientLimits;
import io.argosy.server.process.ComponentLifecycle;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerCredentials;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.bulk.InboundProduceRequest;
import io.argosy.wire.error.ErrorReason;
import io.argosy.wire.name.Namespaces;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.DefaultEventLoop;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A Produce stream on a leader whose log is slow. */
final class ProduceStreamTest {

    private static final InboundProduceRequest REQUEST =
            new InboundProduceRequest(new byte[100], 1, "t", List.of(new InboundProduceRequest.BatchRange(0, 100)));

    private final ManualTimers timers = new ManualTimers();
    private final FakeLeadership leadership = new FakeLeadership();
    private final ClientLimits limits = ClientLimits.of(32 << 20, 32 << 20, 1);
    private final ComponentLifecycle lifecycle = ComponentLifecycle.start(started -> started);
    private final List<Completion<Long>> proposals = new ArrayList<>();
    private final List<ProduceResponse> responses = new ArrayList<>();

    @AfterEach
    void stop() {
        lifecycle.close();
    }

    @Test
    void keepalivesAreSentOnlyWhileABatchIsInFlight() {
        open("argosy-client/1").onMessage(REQUEST);

        timers.advance(Duration.ofSeconds(2));
        proposals.get(0).reject(ErrorCode.TOO_MANY_REQUESTS, "the log is full");
        timers.advance(Duration.ofSeconds(2));

        assertThat(responses).extracting(ProduceResponse::getOutcomesCount).containsExactly(0, 0, 0, 1);
    }

    @Test
    void rejectedBatchHasItsReason() {
        open("argosy-client/1").onMessage(REQUEST);

        proposals.get(0).reject(new BrokerError(ErrorCode.FORBIDDEN, ErrorReason.PERMISSION_MISSING, "reworded"));

        assertThat(responses.get(responses.size() - 1).getOutcomes(0).getReason())
                .isEqualTo("PERMISSION_MISSING");
    }

    @Test
    void otherClientsAndClientsOfAReplicaWithoutALeaderGetNoKeepalives() {
        open("grpc-go/1").onMessage(REQUEST);
        timers.advance(Duration.ofSeconds(2));
        open("argosy-client/1").onMessage(REQUEST);
        leadership.loseLeader(2);
        timers.advance(Duration.ofSeconds(2));

        assertThat(proposals).hasSize(2);
        assertThat(responses).isEmpty();
    }

    @Test
    void batchWhoseCancellationIsInTheSameInputIsNotProposed() throws Exception {
        var stream = open("argosy-client/1");
        DefaultEventLoop networkThread = new DefaultEventLoop();
        try {
            networkThread
                    .submit(() -> {
                        stream.onMessage(REQUEST);
                        stream.onCancel();
                    })
                    .get();
        } finally {
            networkThread.shutdownGracefully(0, 60, TimeUnit.SECONDS).get();
        }

        assertThat(proposals).isEmpty();
        assertThat(limits.requestBudget().usedBytes()).isZero();
    }

    @SuppressWarnings("unchecked") // The service has one method, with these types.
    private ServerCall.Listener<InboundProduceRequest> open(String userAgent) {
        leadership.becomeLeader(1, 1);
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER), userAgent);
        var service = ProduceFetchService.factory(ProduceLimits.DEFAULT)
                .start(services(), lifecycle)
                .relayServices()
                .get(0);
        var handler = (ServerCallHandler<InboundProduceRequest, ProduceResponse>)
                service.getMethods().iterator().next().getServerCallHandler();
        return handler.startCall(new RecordingCall(), headers);
    }

    @SuppressWarnings("NullAway") // The stream uses none of the missing parts.
    private BrokerServices services() {
        BatchPublisher publisher = (caller, topic, count) -> new BatchPublisher.Writer() {
            @Override
            public void publish(byte[] bytes, int batchAt, int batchBytes, Completion<Long> completion) {
                proposals.add(completion);
            }

            @Override
            public void flush() {}
        };
        ClusterSecret secret = ClusterSecret.of("a secret for these tests".getBytes(UTF_8));
        SecureRandom random = new SecureRandom();
        return new BrokerServices(
                "g1",
                new ReplicaId(1),
                new MessagingApi(
                        null, publisher, null, null, null, null, null, null, null, null, null, null, null, null, null,
                        null, null, null, null),
                /* batchReader= */ null,
                /* metadata= */ null,
                /* readReplicas= */ null,
                /* followerPulls= */ null,
                /* topics= */ null,
                /* features= */ null,
                new BrokerMetrics(new SimpleMeterRegistry(), timers::nanoTime),
                leadership,
                /* routes= */ null,
                /* clients= */ null,
                AccessSettings.authorizer(secret, InstantSource.system(), () -> 0),
                () -> Namespaces.NONE,
                new UserQuotaRegistry((user, quota) -> new QuotaMeter.Counts(() -> {}, () -> {}), () -> 0),
                /* groupSettings= */ null,
                peer -> Optional.empty(),
                new PeerProver(PeerCredentials.of(secret, random), "test", random, Duration.ofSeconds(60)),
                limits,
                timers,
                InstantSource.system());
    }

    private final class RecordingCall extends ServerCall<InboundProduceRequest, ProduceResponse> {
        @Override
        public void sendMessage(ProduceResponse response) {
            responses.add(response);
        }

        @Override
        public void request(int messages) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void close(Status status, Metadata trailers) {}

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<InboundProduceRequest, ProduceResponse> getMethodDescriptor() {
            return SERVER_SIDE_PRODUCE_METHOD;
        }
    }
}
