package io.argosy.broker.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.ReplicaAddresses;
import io.argosy.broker.hosts.MembershipPlanner.History;
import io.argosy.broker.hosts.MembershipStep.Blocked;
import io.argosy.broker.hosts.MembershipStep.Bootstrap;
import io.argosy.broker.hosts.MembershipStep.ChangeId;
import io.argosy.broker.hosts.MembershipStep.FinishBootstrap;
import io.argosy.broker.hosts.MembershipStep.Join;
import io.argosy.broker.hosts.MembershipStep.None;
import io.argosy.broker.hosts.MembershipStep.Promote;
import io.argosy.broker.hosts.MembershipStep.Remove;
import io.argosy.broker.hosts.MembershipStep.Wait;
import io.argosy.broker.hosts.ReplicaReport.GroupView;
import io.argosy.broker.hosts.ReplicaReport.Member;
import io.argosy.server.config.HostPort;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** In these tests, a group has three hosts, and the original store of replica N is {@code storeIdOf(N)}. */
final class MembershipPlannerTest {

    private static final Instant BOOTSTRAP_TIME = Instant.parse("2027-01-15T09:00:00Z");
    private static final UUID GROUP = new UUID(7, 7);
    private static final UUID NEW_STORE_ID = new UUID(9, 9);
    private static final List<Member> INITIAL_VOTERS = List.of(voter(1), voter(2), voter(3));
    private static final Optional<ReplicaReport> HOST_DOWN = Optional.empty();
    private static final List<ReplicaAddresses> ADDRESSES = Stream.of("mq1", "mq2", "mq3")
            .map(host -> new ReplicaAddresses(new HostPort(host, 1), new HostPort(host, 2), new HostPort(host, 3)))
            .toList();

    @ParameterizedTest
    @CsvSource({"-301, Wait", "-300, Bootstrap", "0, Bootstrap", "3599, Bootstrap", "3600, Blocked"})
    void emptyHostsBootstrapOnlyInTheHourAfterTheConfiguredTime(long seconds, String step) {
        MembershipStep next =
                plan(1, allHostsEmpty(), Optional.of(BOOTSTRAP_TIME), History.NEW, BOOTSTRAP_TIME.plusSeconds(seconds));

        assertThat(next.getClass().getSimpleName()).isEqualTo(step);
    }

    @Test
    void suggestedBootstrapCommandNamesTheConfiguredSecretFile() {
        assertThat(plan(1, allHostsEmpty(), Optional.empty(), History.NEW, BOOTSTRAP_TIME)
                        .toString())
                .contains("argosy raft bootstrap --admin mq1:3 --secret-file \"/etc/my cluster/secret\"");
    }

    @Test
    void everyObstacleToTheBootstrapIsReported() {
        assertThat(plan(1, allHostsEmpty(), Optional.empty(), History.NEW, BOOTSTRAP_TIME)
                        .toString())
                .contains("bootstrap.at is not set", "argosy raft bootstrap --admin mq1:3");
        assertThat(plan(1, allHostsEmpty(), Optional.of(BOOTSTRAP_TIME), History.EXISTED, BOOTSTRAP_TIME)
                        .toString())
                .contains("g1 has existed before", "argosy raft bootstrap");
        assertThat(plan(1, allHostsEmpty(), Optional.of(BOOTSTRAP_TIME), History.UNKNOWN, BOOTSTRAP_TIME)
                        .toString())
                .contains("waiting for a name server");
        assertThat(plan(2, allHostsEmpty()).toString()).contains("waiting for the broker at mq1:3");
        assertThat(plan(1, List.of(emptyHostReport(1), HOST_DOWN, emptyHostReport(3))))
                .isEqualTo(new Wait("the data directory is empty; waiting for mq2:3 (cannot connect)"));
    }

    @Test
    void initialMemberFinishesAnInterruptedBootstrapEvenIfAnotherHostIsDown() {
        Optional<ReplicaReport> first = report(1, storeIdOf(1), view(false, 1, INITIAL_VOTERS));

        assertThat(plan(2, List.of(first, emptyHostReport(2), HOST_DOWN))).isEqualTo(new FinishBootstrap(1));
        assertThat(plan(3, List.of(HOST_DOWN, leaderReport(2, INITIAL_VOTERS), emptyHostReport(3))))
                .isEqualTo(new FinishBootstrap(2));
    }

    @Test
    void diskReplacementRemovesTheOldVoterBeforePromotingTheNewReplica() {
        Member lagging = new Member(12, NEW_STORE_ID, false, false);
        Member caughtUp = new Member(12, NEW_STORE_ID, false, true);
        Optional<ReplicaReport> joiner = report(12, NEW_STORE_ID, view(false, 50, INITIAL_VOTERS));

        assertThat(planForSecondHost(wipedHostReport(2), INITIAL_VOTERS)).isEqualTo(new ChangeId(12));
        assertThat(planForSecondHost(wipedHostReport(12), INITIAL_VOTERS)).isEqualTo(new Join(1));
        assertThat(planForSecondHost(joiner, withMember(INITIAL_VOTERS, lagging)))
                .isInstanceOf(Wait.class);
        assertThat(planForSecondHost(joiner, withMember(INITIAL_VOTERS, caughtUp)))
                .isEqualTo(new Remove(1, 2));
        assertThat(planForSecondHost(joiner, List.of(voter(1), voter(3), caughtUp), 2))
                .isEqualTo(new Promote(1));
        assertThat(planForSecondHost(joiner, List.of(voter(1), voter(3), new Member(12, NEW_STORE_ID, true, false)), 2))
                .isEqualTo(new None());
    }

    @Test
    void replicaThatNeverFinishedJoiningCanStillChangeItsReplicaId() {
        Optional<ReplicaReport> assigned = report(12, NEW_STORE_ID, view(false, 1, INITIAL_VOTERS));

        assertThat(planForSecondHost(assigned, INITIAL_VOTERS)).isEqualTo(new Join(1));
        assertThat(planForSecondHost(assigned, INITIAL_VOTERS, 12)).isEqualTo(new ChangeId(22));
    }

    @Test
    void appendedHostJoinsWithItsListPositionAsReplicaId() {
        assertThat(plan(3, List.of(leaderReport(1, List.of(voter(1))), HOST_DOWN, emptyHostReport(3))))
                .isEqualTo(new Join(1));
    }

    @Test
    void lossOfTwoDisksRequiresManualRecovery() {
        Optional<ReplicaReport> survivor = report(1, storeIdOf(1), view(false, 50, INITIAL_VOTERS));

        assertThat(plan(2, List.of(survivor, wipedHostReport(2), emptyHostReport(3)))
                        .toString())
                .contains("Wait", "To restore a backup", "argosy raft recover");
    }

    @Test
    void oldDiskThatReturnsNeitherRejoinsNorEvictsItsReplacement() {
        Optional<ReplicaReport> old = report(2, storeIdOf(2), view(false, 50, INITIAL_VOTERS));

        assertThat(planForSecondHost(old, withMember(INITIAL_VOTERS, voter(12))))
                .isEqualTo(new None());
        assertThat(planForSecondHost(old, List.of(voter(1), voter(3), voter(12)), 2)
                        .toString())
                .contains("Blocked", "replica 2 was removed");
    }

    @Test
    void memberThatRespondsToTheLeaderIsNotReplaced() {
        List<Member> members = withMember(INITIAL_VOTERS, new Member(12, NEW_STORE_ID, false, true));
        var beforeJoin = new GroupView(GROUP, true, 1, 5, 50, INITIAL_VOTERS, List.of(), List.of(2, 3));
        var beforeRemoval = new GroupView(GROUP, true, 1, 5, 50, members, List.of(), List.of(2, 3, 12));
        var afterStop = new GroupView(GROUP, true, 1, 5, 50, members, List.of(), List.of(3, 12));
        Optional<ReplicaReport> learner = report(12, NEW_STORE_ID, view(false, 50, members));

        assertThat(plan(2, List.of(report(1, storeIdOf(1), beforeJoin), wipedHostReport(12), HOST_DOWN))
                        .toString())
                .contains("Blocked", "replica 2 is still running");
        assertThat(plan(2, List.of(report(1, storeIdOf(1), beforeRemoval), learner, HOST_DOWN))
                        .toString())
                .contains("Blocked", "replica 2 is still running");
        assertThat(plan(2, List.of(report(1, storeIdOf(1), afterStop), learner, HOST_DOWN)))
                .isEqualTo(new Remove(1, 2));
    }

    @Test
    void unreachableLeaderOutsideTheHostListCausesAWaitInsteadOfRecovery() {
        List<Member> members =
                withMember(withMember(INITIAL_VOTERS, voter(4)), new Member(12, NEW_STORE_ID, false, false));
        var follower = new GroupView(GROUP, false, 4, 5, 50, members, List.of(), List.of());
        var wipedAgain = Optional.of(new ReplicaReport("g1", 2, storeIdOf(22), Optional.empty()));

        for (Optional<ReplicaReport> own : List.of(wipedAgain, report(12, NEW_STORE_ID, follower))) {
            assertThat(plan(2, List.of(report(1, storeIdOf(1), follower), own, HOST_DOWN))
                            .toString())
                    .contains("Wait", "cannot reach the leader, replica 4")
                    .doesNotContain("recover");
        }
    }

    @Test
    void planUsesTheLeaderWithTheHighestTerm() {
        var current =
                new GroupView(GROUP, true, 3, 6, 60, List.of(voter(1), voter(3), voter(12)), List.of(2), List.of());

        assertThat(plan(
                        2,
                        List.of(leaderReport(1, INITIAL_VOTERS), wipedHostReport(2), report(3, storeIdOf(3), current))))
                .isEqualTo(new ChangeId(22));
    }

    @Test
    void hostWithExhaustedReplicaIdsRequiresManualAction() {
        assertThat(planForSecondHost(wipedHostReport(2), INITIAL_VOTERS, 1012)).isEqualTo(new ChangeId(1022));
        assertThat(planForSecondHost(wipedHostReport(2), INITIAL_VOTERS, 1022).toString())
                .contains("Blocked", "has used all its replica IDs");
    }

    @Test
    void memberReusesItsReplicaIdOnlyAtTheSameHostListPosition() {
        Optional<ReplicaReport> own = report(2, NEW_STORE_ID, view(false, 50, INITIAL_VOTERS));

        assertThat(planForSecondHost(own, withMember(INITIAL_VOTERS, new Member(12, NEW_STORE_ID, false, true))))
                .isEqualTo(new ChangeId(12));
        assertThat(planForSecondHost(own, withMember(INITIAL_VOTERS, new Member(4, NEW_STORE_ID, false, true))))
                .isInstanceOf(Blocked.class);
    }

    @Test
    void hostListMismatchBlocksAllMembershipChanges() {
        var otherName = Optional.of(new ReplicaReport("g2", 3, storeIdOf(3), Optional.empty()));
        var otherGroup = report(
                3, storeIdOf(3), new GroupView(new UUID(8, 8), false, 0, 1, 1, INITIAL_VOTERS, List.of(), List.of()));

        assertThat(plan(1, List.of(wipedHostReport(1), leaderReport(1, INITIAL_VOTERS), HOST_DOWN))
                        .toString())
                .contains("Blocked", "the broker at mq2:3 is replica 1, but is at position 2");
        assertThat(plan(1, List.of(emptyHostReport(1), emptyHostReport(2), otherName))
                        .toString())
                .contains("Blocked", "broker group g2");
        assertThat(plan(2, List.of(leaderReport(1, INITIAL_VOTERS), wipedHostReport(2), otherGroup))
                        .toString())
                .contains("Blocked", "different broker groups");
    }

    /** Checks every combination of the states in {@link #possibleHostReports} for the three hosts, from each host's position. */
    @Test
    void noCombinationOfHostStatesLeadsToAnUnsafeStep() {
        Set<Class<?>> seen = new HashSet<>();
        for (Optional<ReplicaReport> first : possibleHostReports(1)) {
            for (Optional<ReplicaReport> second : possibleHostReports(2)) {
                for (Optional<ReplicaReport> third : possibleHostReports(3)) {
                    List<Optional<ReplicaReport>> hosts = List.of(first, second, third);
                    IntStream.rangeClosed(1, 3)
                            .filter(slot -> hosts.get(slot - 1).isPresent())
                            .forEach(slot -> assertPlannedStepsAreSafe(slot, hosts, seen));
                }
            }
        }
        // Only IncomingMove chooses this step.
        seen.add(MembershipStep.DrainSource.class);
        assertThat(seen).containsExactlyInAnyOrder(MembershipStep.class.getPermittedSubclasses());
    }

    private static void assertPlannedStepsAreSafe(int slot, List<Optional<ReplicaReport>> hosts, Set<Class<?>> seen) {
        for (History history : History.values()) {
            for (Instant now : List.of(BOOTSTRAP_TIME, BOOTSTRAP_TIME.plus(Duration.ofHours(2)))) {
                MembershipStep step = plan(slot, hosts, Optional.of(BOOTSTRAP_TIME), history, now);
                if (!isSafe(step, slot, hosts, history == History.NEW && now.equals(BOOTSTRAP_TIME))) {
                    throw new AssertionError(step + " in slot " + slot + " of " + hosts + ", " + history + ", " + now);
                }
                seen.add(step.getClass());
            }
        }
    }

    /** Returns what a host can report: nothing, one of its disks, or as leader any stage of another's replacement. */
    private static List<Optional<ReplicaReport>> possibleHostReports(int slot) {
        int next = slot + 10;
        List<Member> others =
                INITIAL_VOTERS.stream().filter(member -> member.id() != slot).toList();
        List<Optional<ReplicaReport>> states = new ArrayList<>(List.of(
                HOST_DOWN,
                emptyHostReport(slot),
                emptyHostReport(next),
                Optional.of(new ReplicaReport("g1", slot, storeIdOf(next), Optional.empty())),
                report(slot, storeIdOf(slot), view(false, 1, INITIAL_VOTERS)),
                report(slot, storeIdOf(slot), view(false, 50, INITIAL_VOTERS)),
                report(next, storeIdOf(next), view(false, 1, INITIAL_VOTERS)),
                report(next, storeIdOf(next), view(false, 50, withMember(others, voter(next)), slot)),
                leaderReport(slot, INITIAL_VOTERS)));
        int replaced = slot % 3 + 1;
        List<Member> rest = INITIAL_VOTERS.stream()
                .filter(member -> member.id() != replaced)
                .toList();
        for (boolean voter : List.of(false, true)) {
            for (boolean caughtUp : List.of(false, true)) {
                Member joiner = new Member(replaced + 10, storeIdOf(replaced + 10), voter, caughtUp);
                states.add(leaderReport(slot, withMember(INITIAL_VOTERS, joiner)));
                states.add(leaderReport(slot, withMember(rest, joiner), replaced));
            }
        }
        return states;
    }

    private static boolean isSafe(
            MembershipStep step, int slot, List<Optional<ReplicaReport>> hosts, boolean bootstrapPermitted) {
        ReplicaReport own = hosts.get(slot - 1).orElseThrow();
        boolean allEmpty = hosts.stream()
                .allMatch(host -> host.isPresent() && host.get().group().isEmpty());
        return switch (step) {
            case Bootstrap _ -> allEmpty && bootstrapPermitted && own.id() == 1;
            case FinishBootstrap finish ->
                own.group().isEmpty()
                        && groupViewAtHost(hosts, finish.sourceHostSlot())
                                .memberByStoreUuid(own.storeId())
                                .isPresent();
            case ChangeId change ->
                own.wasNeverMember()
                        && change.id() != own.id()
                        && HostList.hostSlotOf(change.id()) == slot
                        && (change.id() != slot || allEmpty);
            case Join join -> {
                GroupView leader = groupViewAtHost(hosts, join.leaderHostSlot());
                yield leader.leading()
                        && !leader.retiredIds().contains(own.id())
                        && leader.members().stream()
                                .noneMatch(m -> m.storeId().equals(own.storeId())
                                        || (HostList.hostSlotOf(m.id()) == slot && m.id() >= own.id()));
            }
            case Remove remove -> {
                GroupView leader = groupViewAtHost(hosts, remove.leaderHostSlot());
                yield leader.leading()
                        && HostList.hostSlotOf(remove.id()) == slot
                        && remove.id() < own.id()
                        && leader.memberByStoreUuid(own.storeId())
                                .filter(self -> self.voter() || self.caughtUp())
                                .isPresent();
            }
            case Promote promote -> {
                GroupView leader = groupViewAtHost(hosts, promote.leaderHostSlot());
                yield leader.leading()
                        && leader.members().stream()
                                .filter(m -> HostList.hostSlotOf(m.id()) == slot)
                                .toList()
                                .equals(List.of(new Member(own.id(), own.storeId(), false, true)));
            }
            default -> true;
        };
    }

    private static GroupView groupViewAtHost(List<Optional<ReplicaReport>> hosts, int slot) {
        return hosts.get(slot - 1).flatMap(ReplicaReport::group).orElseThrow();
    }

    private static MembershipStep planForSecondHost(
            Optional<ReplicaReport> own, List<Member> members, Integer... retired) {
        return plan(2, List.of(leaderReport(1, members, retired), own, HOST_DOWN));
    }

    private static MembershipStep plan(int slot, List<Optional<ReplicaReport>> hosts) {
        return plan(slot, hosts, Optional.of(BOOTSTRAP_TIME), History.NEW, BOOTSTRAP_TIME);
    }

    private static MembershipStep plan(
            int slot, List<Optional<ReplicaReport>> hosts, Optional<Instant> at, History history, Instant now) {
        SortedMap<Integer, ReplicaReport> reports = new TreeMap<>();
        SortedMap<Integer, String> failures = new TreeMap<>();
        IntStream.rangeClosed(1, 3)
                .forEach(each -> hosts.get(each - 1)
                        .ifPresentOrElse(
                                report -> reports.put(each, report), () -> failures.put(each, "cannot connect")));
        Path secretFile = Path.of("/etc/my cluster/secret");
        return new MembershipPlanner(
                        new HostList(ADDRESSES, Map.of(), slot, at), secretFile, reports, failures, history, now)
                .nextStep();
    }

    private static List<Optional<ReplicaReport>> allHostsEmpty() {
        return List.of(emptyHostReport(1), emptyHostReport(2), emptyHostReport(3));
    }

    private static Optional<ReplicaReport> emptyHostReport(int id) {
        return Optional.of(new ReplicaReport("g1", id, storeIdOf(id), Optional.empty()));
    }

    private static Optional<ReplicaReport> wipedHostReport(int id) {
        return Optional.of(new ReplicaReport("g1", id, NEW_STORE_ID, Optional.empty()));
    }

    private static Optional<ReplicaReport> leaderReport(int id, List<Member> members, Integer... retired) {
        return report(id, storeIdOf(id), view(true, 50, members, retired));
    }

    private static Optional<ReplicaReport> report(int id, UUID store, GroupView view) {
        return Optional.of(new ReplicaReport("g1", id, store, Optional.of(view)));
    }

    private static GroupView view(boolean leading, long lastIndex, List<Member> members, Integer... retired) {
        return new GroupView(GROUP, leading, 0, 5, lastIndex, members, List.of(retired), List.of());
    }

    private static List<Member> withMember(List<Member> members, Member another) {
        return Stream.concat(members.stream(), Stream.of(another)).toList();
    }

    private static Member voter(int id) {
        return new Member(id, storeIdOf(id), true, true);
    }

    private static UUID storeIdOf(int id) {
        return new UUID(0, id);
    }
}
