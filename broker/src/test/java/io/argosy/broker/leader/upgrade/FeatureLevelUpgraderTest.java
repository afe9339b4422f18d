package io.argosy.broker.leader.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.SingleNodeRaft;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.upgrade.FeatureLevelUpgrader.Outcome;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.store.BrokerStateMachine;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftAdminResult;
import io.argosy.raft.RaftMember;
import io.argosy.raft.ReplicaId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replica 1 leads, 2 votes, 3 learns; time passes when the test says so. */
final class FeatureLevelUpgraderTest {

    private static final int OLD = Feature.LEVEL_FIRST;
    private static final int NEW = Feature.LEVEL_SUPPORTED;
    private static final Duration MOMENT = Duration.ofSeconds(1);

    @TempDir
    private Path directory;

    private final InMemoryStateStore store = new InMemoryStateStore();
    private final FeatureLevel level = new FeatureLevel(store);
    private final BrokerStateMachine machine = new BrokerStateMachine(store, List.of(level));
    private final SingleNodeRaft raft = new SingleNodeRaft(machine);
    private final AtomicLong nanos = new AtomicLong(-5);
    private final Map<Integer, Integer> supportedLevels = new HashMap<>();
    private boolean inUse = true;
    private FeatureLevelHold hold;
    private FeatureLevelUpgrader upgrader;

    @BeforeEach
    void start() throws IOException {
        hold = FeatureLevelHold.open(directory);
        upgrader = new FeatureLevelUpgrader(
                raft,
                new CommandProposer(raft, machine::result),
                level,
                hold,
                () -> inUse,
                () -> Instant.EPOCH,
                nanos::get);
        raft.belongTo(group(2, 1));
        supportedLevels.put(2, NEW);
        supportedLevels.put(3, NEW);
    }

    private static Membership group(int voters, int learners) {
        List<RaftMember> members = IntStream.rangeClosed(1, voters + learners)
                .mapToObj(id -> new RaftMember(new ReplicaId(id), new UUID(0, id)))
                .toList();
        return new Membership(
                new UUID(7, 7), members.subList(0, voters), members.subList(voters, members.size()), List.of());
    }

    private void advanceTime(Duration time) {
        for (Duration left = time; left.compareTo(Duration.ZERO) > 0; left = left.minus(MOMENT)) {
            nanos.addAndGet(MOMENT.toNanos());
            upgrader.check(this::queryLevel);
        }
    }

    private CompletableFuture<Integer> queryLevel(ReplicaId member) {
        return Optional.ofNullable(supportedLevels.get(member.value()))
                .map(CompletableFuture::completedFuture)
                .orElseGet(() -> CompletableFuture.failedFuture(new IOException("silent")));
    }

    private Outcome raiseNow() {
        CompletableFuture<Outcome> outcome = upgrader.raiseNow();
        advanceTime(MOMENT);
        return outcome.join();
    }

    @Test
    void levelRisesOnceAllMembersHaveKnownItForTenMinutes() {
        advanceTime(Duration.ofMinutes(9));
        assertThat(level.current()).isEqualTo(OLD);
        assertThat(upgrader.risesIn())
                .hasValueSatisfying(left -> assertThat(left).isBetween(MOMENT, Duration.ofMinutes(2)));

        advanceTime(Duration.ofMinutes(2));

        assertThat(level.current()).isEqualTo(NEW);
        assertThat(upgrader.risesIn()).isEmpty();
        assertThat(new FeatureLevel(store).current()).isEqualTo(NEW);
    }

    @Test
    void brieflyOldOrUnresponsiveReplicaRestartsTheWaitingPeriod() {
        for (Optional<Integer> gap : List.of(Optional.of(OLD), Optional.<Integer>empty())) {
            advanceTime(Duration.ofMinutes(9));
            supportedLevels.remove(3);
            gap.ifPresent(old -> supportedLevels.put(3, old));
            advanceTime(Duration.ofSeconds(10));
            supportedLevels.put(3, NEW);
        }
        advanceTime(Duration.ofMinutes(9));

        assertThat(level.current()).isEqualTo(OLD);
    }

    @Test
    void newTermOrMemberRestartsTheWaitingPeriod() {
        advanceTime(Duration.ofMinutes(9));
        raft.setLeader(true);
        advanceTime(Duration.ofMinutes(9));
        assertThat(level.current()).isEqualTo(OLD);

        raft.belongTo(group(2, 0));
        advanceTime(Duration.ofMinutes(9));
        assertThat(level.current()).isEqualTo(OLD);
    }

    @Test
    void groupWithoutTopicsDoesNotWait() {
        inUse = false;
        supportedLevels.remove(2);
        advanceTime(Duration.ofMinutes(1));
        assertThat(level.current()).isEqualTo(OLD);

        supportedLevels.put(2, NEW);
        advanceTime(Duration.ofSeconds(11));

        assertThat(level.current()).isEqualTo(NEW);
    }

    @Test
    void manualRaiseSkipsTheWaitButStillChecksAllMembers() {
        supportedLevels.put(2, OLD);
        supportedLevels.remove(3);

        assertThat(raiseNow())
                .isInstanceOfSatisfying(
                        Outcome.Blocked.class,
                        rejected -> assertThat(rejected.reason())
                                .contains(
                                        "replica 2 supports only level 1: upgrade it",
                                        "argosy raft remove --replica 3"));
        supportedLevels.put(2, NEW);
        supportedLevels.put(3, NEW);

        assertThat(raiseNow()).isEqualTo(new Outcome.Raised(NEW));
        assertThat(raiseNow()).isEqualTo(new Outcome.Newest(NEW));
    }

    @Test
    void onlyTheLeaderRaises() {
        raft.setLeader(false);

        assertThat(raiseNow()).isEqualTo(new Outcome.NotLeader(Optional.empty()));
        advanceTime(Duration.ofMinutes(11));
        assertThat(level.current()).isEqualTo(OLD);
    }

    @Test
    void singleReplicaCanHoldTheLevelAcrossARestart() throws IOException {
        hold.hold(OLD);
        advanceTime(Duration.ofMinutes(11));
        assertThat(level.current()).isEqualTo(OLD);
        assertThat(FeatureLevelHold.open(directory).level()).isEqualTo(OLD);

        hold.hold(NEW);

        assertThat(raiseNow()).isEqualTo(new Outcome.Raised(NEW));
        assertThat(FeatureLevelHold.open(directory).level()).isEqualTo(NEW);
    }

    @Test
    void addingAnOldReplicaAndRaisingTheLevelAreMutuallyExclusive() {
        CompletableFuture<RaftAdminResult> added = new CompletableFuture<>();
        assertThat(upgrader.admit(OLD, () -> added)).isPresent();
        advanceTime(Duration.ofMinutes(11));
        assertThat(level.current()).isEqualTo(OLD);

        added.complete(new RaftAdminResult.Done());
        advanceTime(Duration.ofSeconds(11));

        assertThat(level.current()).isEqualTo(NEW);
        assertThat(upgrader.admit(OLD, () -> added)).isEmpty();
        assertThat(upgrader.admit(NEW, () -> added)).isPresent();
    }
}
