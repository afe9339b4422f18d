package io.argosy.admin;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.admin.query.DeletedResource;
import io.argosy.cli.connection.ClusterConnectionOptions;
import io.argosy.client.ClusterDescription.Group;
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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code --timeout} is taken once, in whichever way replicas are silent. Time is virtual, and no channel connects. */
final class AdminClientTest {

    private static final Duration TIMEOUT = Duration.ofHours(1);

    private enum State {
        WELL,
        /** Takes no connection, and refuses none. */
        FROZEN,
        /** Takes a connection in the last moment, and answers no call. */
        MUTE,
        /** Says after a third of the timeout that it cannot be reached. */
        FAR
    }

    @Command(name = "asking")
    private static final class StubCommand {
        @Mixin
        private final ClusterConnectionOptions connection = new ClusterConnectionOptions();
    }

    private final AtomicLong nanos = new AtomicLong();
    private final Map<String, State> states = new HashMap<>();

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
            State state = requireNonNull(states.get(address));
            nanos.addAndGet(
                    switch (state) {
                        case WELL -> 0;
                        case FROZEN -> time.toNanos();
                        case MUTE -> time.toNanos() - 1;
                        case FAR -> Math.min(time.toNanos(), TIMEOUT.toNanos() / 3);
                    });
            if (state == State.FROZEN || state == State.FAR) {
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
        if (states.get(stub.getChannel().authority()) == State.WELL) {
            return DescribeReplicaResponse.getDefaultInstance();
        }
        nanos.addAndGet(requireNonNull(stub.getCallOptions().getDeadline()).timeRemaining(TimeUnit.NANOSECONDS));
        throw Status.DEADLINE_EXCEEDED.asRuntimeException();
    }

    /** The first one leads. */
    private AdminClient admin(State... replicas) {
        nanos.set(0);
        IntStream.range(0, replicas.length).forEach(i -> states.put("127.0.0.1:" + (i + 1), replicas[i]));
        StubCommand asking = new StubCommand();
        new CommandLine(asking).parseArgs("-o", "json");
        return new AdminClient(asking.connection.config(), TIMEOUT, transport, Optional.empty(), nanos::get);
    }

    @Test
    void leaderOnAnOlderVersionIsDetectedWithoutParsingTheErrorText() {
        var response = DescribeReplicaResponse.newBuilder();
        response.getStatusBuilder()
                .setCode(AdminCode.ADMIN_CODE_FAILED_PRECONDITION)
                .setUnsupported(true);
        try (AdminClient admin = admin(State.WELL, State.WELL, State.WELL)) {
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

    private Duration elapsed() {
        return Duration.ofNanos(nanos.get());
    }

    @Test
    void noRequestTakesTwiceTheTimeout() {
        List<Consumer<AdminClient>> requests = List.of(
                admin -> admin.request(group, this::call),
                admin -> admin.requestOnce(group, this::call),
                admin -> admin.requestAt("127.0.0.1:1", this::call),
                admin -> admin.withRetries(() -> admin.requestAt("127.0.0.1:1", this::call)),
                admin -> admin.withRetries(() -> admin.request(group, this::call)));
        for (State state : List.of(State.FROZEN, State.MUTE, State.FAR)) {
            for (Consumer<AdminClient> request : requests) {
                try (AdminClient admin = admin(state, state, state)) {
                    assertThatThrownBy(() -> request.accept(admin)).hasMessageContaining("is silent");
                }

                assertThat(elapsed())
                        .as(state + ", question " + requests.indexOf(request))
                        .isLessThanOrEqualTo(TIMEOUT.plusSeconds(2));
            }
        }
    }

    @Test
    void frozenLeaderDelaysARequestOnlyOnceAndLeavesTimeForOtherReplicas() {
        try (AdminClient admin = admin(State.FROZEN, State.FROZEN, State.WELL)) {
            for (int i = 0; i < 5; i++) {
                assertThat(admin.request(group, this::call)).isNotNull();
            }
        }

        assertThat(elapsed()).isLessThan(TIMEOUT);
    }

    @Test
    void unresponsiveReplicaGetsAShortTimeoutUntilItRecovers() {
        try (AdminClient admin = admin(State.FROZEN, State.WELL, State.WELL)) {
            assertThat(admin.requestEach(group.replicas(), this::call).get(0).response())
                    .isEmpty();
            assertThat(admin.requestEach(group.replicas(), this::call).get(0).response())
                    .isEmpty();
            assertThat(elapsed()).isEqualTo(TIMEOUT.plus(TIMEOUT.dividedBy(5)));

            states.put("127.0.0.1:1", State.WELL);
            assertThat(admin.requestEach(group.replicas(), this::call).get(0).response())
                    .isPresent();
        }
    }
}
