package io.argosy.admin;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.admin.query.DeletedResource;
import io.argosy.cli.Run;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.ClusterDescription.Outage;
import io.argosy.client.ClusterDescription.Replica;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc.AdminBlockingStub;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Status;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Requests stay within {@code --timeout}, however replicas fail. Time is simulated, and no channel connects. */
final class AdminClientTest {

    private static final Duration TIMEOUT = Duration.ofHours(1);

    private enum State {
        HEALTHY,
        /** Neither accepts nor rejects connections. */
        FROZEN,
        /** Accepts a connection at the last moment, and never responds. */
        UNRESPONSIVE,
        /** Fails to connect after a third of the timeout. */
        UNREACHABLE
    }

    private final AtomicLong nowNanos = new AtomicLong();
    private final Map<String, State> states = new HashMap<>();
    private final Queue<Duration> connectTimeouts = new ConcurrentLinkedQueue<>();

    private final Group group = new Group(
            "g1",
            "",
            1,
            Optional.of(1),
            IntStream.rangeClosed(1, 3)
                    .mapToObj(id -> new Replica(id, "", "", true))
                    .toList());

    private final AdminTransport transport = new AdminTransport() {
        @Override
        public String address(Replica replica) {
            return "127.0.0.1:" + replica.replicaId();
        }

        @Override
        public ManagedChannel connect(String address, Duration time) {
            connectTimeouts.add(time);
            State state = requireNonNull(states.get(address));
            nowNanos.addAndGet(
                    switch (state) {
                        case HEALTHY -> 0;
                        case FROZEN -> time.toNanos();
                        case UNRESPONSIVE -> time.toNanos() - 1;
                        case UNREACHABLE -> Math.min(time.toNanos(), TIMEOUT.toNanos() / 3);
                    });
            if (state == State.FROZEN || state == State.UNREACHABLE) {
                throw toCommandFailure(address, Status.UNAVAILABLE);
            }
            return ManagedChannelBuilder.forTarget(address).usePlaintext().build();
        }

        @Override
        public AdminBlockingStub withCredentials(AdminBlockingStub stub) {
            return stub;
        }

        @Override
        public CommandFailure toCommandFailure(String address, Status status) {
            return CommandFailure.noResponse(address + " is silent");
        }

        @Override
        public boolean isRejectionFinal() {
            return false;
        }
    };

    private DescribeReplicaResponse call(AdminBlockingStub stub) {
        if (states.get(stub.getChannel().authority()) == State.HEALTHY) {
            return DescribeReplicaResponse.getDefaultInstance();
        }
        nowNanos.addAndGet(requireNonNull(stub.getCallOptions().getDeadline()).timeRemaining(TimeUnit.NANOSECONDS));
        throw Status.DEADLINE_EXCEEDED.asRuntimeException();
    }

    /** The first replica is the leader. */
    private AdminClient admin(State... replicas) {
        nowNanos.set(0);
        IntStream.range(0, replicas.length).forEach(i -> states.put("127.0.0.1:" + (i + 1), replicas[i]));
        return new AdminClient(
                Run.connectionOptions("-o json").config(), TIMEOUT, transport, Optional.empty(), nowNanos::get);
    }

    @Test
    void leaderOnAnOlderVersionIsDetectedWithoutParsingTheErrorText() {
        var response = DescribeReplicaResponse.newBuilder();
        response.getStatusBuilder()
                .setCode(AdminCode.ADMIN_CODE_FAILED_PRECONDITION)
                .setUnsupported(true);
        try (AdminClient admin = admin(State.HEALTHY, State.HEALTHY, State.HEALTHY)) {
            assertThatThrownBy(() -> admin.request(group, stub -> response.build()))
                    .matches(thrown -> thrown instanceof CommandFailure failure
                            && failure.isUnsupported()
                            && failure.isRejected());
        }
    }

    @Test
    void failedLookupOfDeletedTopicsIsAWarning() {
        try (AdminClient admin = admin(State.FROZEN, State.FROZEN, State.FROZEN)) {
            assertThat(DeletedResource.Kind.TOPIC.recreationWarnings(admin, List.of(group), List.of("orders")))
                    .singleElement()
                    .asString()
                    .contains("cannot check for a deleted topic", "is silent");
        }
    }

    @Test
    void readsConnectToEachReplicaOfAFrozenBrokerGroupOnce() {
        ClusterConnectionConfig own = Run.connectionOptions("-o json").config();
        var config = new ClusterConnectionConfig(
                own.endpoints(),
                own.profile(),
                "",
                TIMEOUT,
                own.secretFile(),
                own.user(),
                own.tls(),
                own.listener(),
                true,
                new UnresponsiveReplicas(nowNanos::get, backgroundProbe -> {}));
        group.replicas().forEach(replica -> states.put(transport.address(replica), State.FROZEN));
        var frozen = new Group("g2", "", 1, Optional.of(1), group.replicas(), false, Outage.UNRESPONSIVE);
        Group marked = KnownOutages.mark(config, List.of(group, frozen)).get(1);

        for (int query = 0; query < 3; query++) {
            try (var admin = new AdminClient(config, TIMEOUT, transport, Optional.empty(), nowNanos::get)) {
                assertThatThrownBy(() -> admin.request(marked, this::call)).hasMessageContaining("is silent");
                assertThat(admin.describeRespondingReplicas(marked)).isEmpty();
            }
        }

        assertThat(connectTimeouts).hasSize(3).containsOnly(TIMEOUT.dividedBy(10));
    }

    private Duration elapsed() {
        return Duration.ofNanos(nowNanos.get());
    }

    @Test
    void failingRequestEndsWithinTwoSecondsOfTheTimeout() {
        List<Consumer<AdminClient>> requests = List.of(
                admin -> admin.request(group, this::call),
                admin -> admin.requestOnce(group, this::call),
                admin -> admin.sendRequestTo("127.0.0.1:1", this::call),
                admin -> admin.withRetries(() -> admin.sendRequestTo("127.0.0.1:1", this::call)),
                admin -> admin.withRetries(() -> admin.request(group, this::call)));
        for (State state : List.of(State.FROZEN, State.UNRESPONSIVE, State.UNREACHABLE)) {
            for (Consumer<AdminClient> request : requests) {
                try (AdminClient admin = admin(state, state, state)) {
                    assertThatThrownBy(() -> request.accept(admin)).hasMessageContaining("is silent");
                }

                assertThat(elapsed())
                        .as(state + ", request " + requests.indexOf(request))
                        .isLessThanOrEqualTo(TIMEOUT.plusSeconds(2));
            }
        }
    }

    @Test
    void repeatedRequestsBypassFrozenReplicasWithinOneTimeout() {
        try (AdminClient admin = admin(State.FROZEN, State.FROZEN, State.HEALTHY)) {
            for (int i = 0; i < 5; i++) {
                assertThat(admin.request(group, this::call)).isNotNull();
            }
        }

        assertThat(elapsed()).isLessThan(TIMEOUT);
    }

    @Test
    void unresponsiveReplicaGetsAShortTimeoutUntilItRecovers() {
        try (AdminClient admin = admin(State.FROZEN, State.HEALTHY, State.HEALTHY)) {
            assertThat(admin.requestEachReplica(group, this::call).get(0).response())
                    .isEmpty();
            assertThat(admin.requestEachReplica(group, this::call).get(0).response())
                    .isEmpty();
            assertThat(elapsed()).isEqualTo(TIMEOUT.plus(TIMEOUT.dividedBy(5)));

            states.put("127.0.0.1:1", State.HEALTHY);
            assertThat(admin.requestEachReplica(group, this::call).get(0).response())
                    .isPresent();
        }
    }
}
