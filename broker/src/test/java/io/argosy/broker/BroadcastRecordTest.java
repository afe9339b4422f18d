package io.argosy.broker;

import static io.argosy.broker.BrokerFixtures.ALLOW_ALL;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.api.CallContext;
import io.argosy.broker.protocol.rocketmq.LeaderMethodTable;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.UpdateConsumerMetadata;
import io.argosy.proto.v1.ConsumerMode;
import io.argosy.proto.v1.WatchMembersRequest;
import io.argosy.proto.v2.Resource;
import io.argosy.raft.RaftRole;
import io.argosy.raft.RoleChange;
import io.argosy.wire.access.AuthenticationResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When the leader records that a consumer group broadcasts, for which user, and when it deletes that record. */
class BroadcastRecordTest {

    private final AtomicLong nowNanos = new AtomicLong();
    private SingleNodeLeader leader;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        leader = new SingleNodeLeader(ALLOW_ALL, directory, nowNanos::get);
        long term = leader.raft().status().term();
        leader.leader().leadership().onRoleChanged(new RoleChange(RaftRole.LEADER, term, Optional.empty()));
        // The replica serves once it has applied an entry of its term.
        leader.apply(new ConfigureConsumerGroup(1, "g", ConsumerGroupSettings.NONE));
    }

    @AfterEach
    void stop() {
        leader.close();
    }

    @Test
    void consumerGroupMetadataIsChargedToTheConsumingUser() {
        join("alice", "g", "connection");
        runPeriodicLeaderChecks();

        assertThat(leader.raft().entries().stream()
                        .filter(entry -> Command.kindOf(entry.payload()) == Command.Kind.RECORD_CONSUMERS)
                        .flatMap(entry -> UpdateConsumerMetadata.decode(entry.payload()).changes().stream())
                        .map(UpdateConsumerMetadata.Change::owningUser))
                .containsOnly("alice");
    }

    @Test
    void rejectedConsumerDoesNotMarkItsGroupAsBroadcast() {
        // A connection takes one of 50,000 slots for every 512 characters of its name.
        join("alice", "admitted", "c".repeat(50_000 * 512));

        join("alice", "rejected", "connection");

        assertThat(leader.leader().remotingGroups().names()).containsExactly("admitted");
        assertThat(isBroadcastGroup("admitted")).isTrue();
        assertThat(isBroadcastGroup("rejected")).isFalse();
    }

    @Test
    void expiryOfAConsumerGroupDeletesItsRecord() {
        join("alice", "g", "connection");
        runPeriodicLeaderChecks();
        assertThat(isBroadcastGroup("g")).isTrue();

        nowNanos.addAndGet(Duration.ofDays(8).toNanos());
        runPeriodicLeaderChecks();

        assertThat(isBroadcastGroup("g")).isFalse();
    }

    /** Returns once the leader has admitted or rejected the broadcast consumer. */
    private void join(String user, String group, String connection) {
        WatchMembersRequest request = WatchMembersRequest.newBuilder()
                .setGroup(Resource.newBuilder().setName(group))
                .setMember("member")
                .setConnection(connection)
                .setMode(ConsumerMode.newBuilder().setBroadcasting(true))
                .build();
        CallContext context =
                new CallContext("member", new AuthenticationResult(user, ""), "", "JAVA", "", "", "", 0, 0);
        requireNonNull(LeaderMethodTable.of(leader.leader().api(), "g1", InstantSource.system())
                        .get("WatchMembers"))
                .handler()
                .handle(context, request.toByteString(), new LeaderFixture.Response());
        // The timers have one thread, on which the leader also handles the request.
        CompletableFuture<Boolean> handled = new CompletableFuture<>();
        var _ = leader.leader().timers().schedule(0, () -> handled.complete(true));
        handled.join();
    }

    private void runPeriodicLeaderChecks() {
        leader.leader().runPeriodicTasks(replica -> new CompletableFuture<>());
    }

    private boolean isBroadcastGroup(String group) {
        return leader.leader()
                .noEffectExplainer()
                .explainIneffectiveStartPosition(group)
                .isPresent();
    }
}
