package io.argosy.cli.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.ParallelRequests;
import io.argosy.admin.change.MembershipOperations;
import io.argosy.broker.Broker;
import io.argosy.broker.ReplicaAddresses;
import io.argosy.cli.Run;
import io.argosy.cli.StandaloneNameServer;
import io.argosy.cli.TestClusters;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.embedded.DevPorts;
import io.argosy.embedded.PortBlockReservation;
import io.argosy.namesrv.Namesrv;
import io.argosy.server.config.HostPort;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the error for a rejected change gives the reason and the operator's next step. Rejections that depend on
 * timing, such as a lagging learner or a change in flight, are tested by {@code MembershipRejectionTextsTest} in
 * {@code raft/}.
 */
final class RejectedChangesTest {

    @TempDir
    private Path directory;

    private final Map<Integer, Broker> brokers = new HashMap<>();
    private final PortBlockReservation reservation = PortBlockReservation.take(1);
    private final DevPorts ports = reservation.ports();
    private HostPort fourthReplicaClientAddress = ports.namesrvAt(0);
    private Path secret = Path.of("");
    private List<HostPort> nameServers = List.of();
    private Namesrv namesrv;

    @BeforeEach
    void start() throws Exception {
        // The name server uses only the first three of its ports in the block.
        fourthReplicaClientAddress = ports.namesrvAt(4);
        secret = StandaloneNameServer.secretFile(directory);
        namesrv = StandaloneNameServer.start(ports, secret);
        nameServers = List.of(namesrv.registrationAddress());
        for (int id = 1; id <= 3; id++) {
            start(id, ports.addresses());
        }
        // The first request between replicas may take longer than the bootstrap waits.
        await().ignoreExceptionsInstanceOf(CompletionException.class)
                .until(() -> broker(1).node().bootstrap().join() != null);
        TestClusters.awaitReady(brokers.values(), namesrv);
    }

    @AfterEach
    void stop() {
        brokers.values().forEach(Broker::close);
        namesrv.close();
        reservation.close();
    }

    @Test
    void everyRejectedChangeReportsItsCauseAndAFix() throws IOException {
        int leader = awaitLeader();
        int second = leader % 3 + 1;
        int third = second % 3 + 1;
        String nobody = "the group has no replica 9: 'argosy raft status' lists its replicas";

        // Unknown ids.
        assertRejected(nobody, "promote --replica 9");
        assertRejected(nobody, "remove --replica 9");
        assertRejected(nobody, "transfer --to 9");
        assertRejected(nobody, "priority --replica 9 --priority 1");
        assertRejected(
                "broker group g1 has no replica 9: 'argosy raft status' lists its replicas", "scrub --replica 9");
        assertRejected(nobody, "replace --replica 9 --with 4 --peer " + peerAddress(4));
        // Replacing a replica with itself or with another voter would only shrink the broker group.
        assertUsageError(
                "replica " + third + " cannot replace itself: set --with to an ID that was never used",
                "replace --replica " + third + " --with " + third + " --peer " + peerAddress(third));
        assertRejected(
                "replica " + second + " is already a voter, so it cannot replace replica " + third
                        + ". Set --with to an ID that was never used. If you only want to finish an interrupted replacement or to reduce the"
                        + " number of voters, run 'argosy raft remove --replica " + third + "'",
                "replace --replica " + third + " --with " + second + " --peer " + peerAddress(second));
        // Nothing to do.
        assertRejected("replica " + second + " is already a voter: no change is needed", "promote --replica " + second);
        assertThat(run("transfer --to " + leader).out()).startsWith("replica " + leader + " is the leader");
        runOk("transfer --to " + leader);
        // Ids and stores in use.
        assertRejected(
                "replica " + second + " is already a member; if its disk is new or was wiped it needs a new id: add it"
                        + " with a new id, then remove the old id",
                "add --replica " + second + " --peer " + peerAddress(second));
        assertRejected(
                "the process at " + peerAddress(second) + " is replica " + second
                        + ", not 4: specify the peer address of replica 4",
                "add --replica 4 --peer " + peerAddress(second));
        assertRejected(
                "cannot reach replica 4 at " + peerAddress(4)
                        + " (no process listens there): check that it is running and that this is its peer address",
                "add --replica 4 --peer " + peerAddress(4));
        Run noAddress = run("add --replica 4 --peer 4");
        noAddress.assertExitCode(CliExitCodes.USAGE);
        assertThat(noAddress.err())
                .isEqualTo("argosy: '4' is not a valid address; use HOST:PORT" + System.lineSeparator());
        assertUsageError("'0' is not a replica ID: use a number from 1 to 1023", "promote --replica 0");
        assertUsageError(
                "'5000' is not a replica ID: use a number from 1 to 1023",
                "add --replica 5000 --peer " + peerAddress(4));
        assertUsageError(
                "'1024' is not a replica ID: use a number from 1 to 1023",
                "replace --replica 1 --with 1024 --peer " + peerAddress(4));
        assertUsageError("'256' is not a priority: use a number from 0 to 255", "priority --replica 1 --priority 256");
        assertUsageError("--rate must be positive", "scrub --rate 0");
        assertUsageError("--rate must be positive", "scrub --rate -1");

        // A learner, first running and then stopped.
        start(4, addressesIncludingFourthReplica());
        String admin = fourthReplicaClientAddress
                .withPort(fourthReplicaClientAddress.port() + 2)
                .toString();
        assertRejected(
                admin
                        + " is the admin port of replica 4, but --peer requires the peer port. The default peer address would be "
                        + peerAddress(4),
                "add --replica 4 --peer " + admin);
        String otherAdmin =
                requireNonNull(ports.addresses().get(second)).admin().toString();
        assertRejected(
                "the server at " + otherAdmin + " is replica " + second
                        + ", not 4: specify the admin address of replica 4",
                "add --replica 4 --peer " + peerAddress(4) + " --admin " + otherAdmin);
        String closed = ports.namesrvAt(3).toString();
        assertRejected(
                "cannot reach replica 4 at the admin address " + closed + ": the admin port " + closed
                        + " cannot be reached (connection refused); check that the broker is running",
                "add --replica 4 --peer " + peerAddress(4) + " --admin " + closed);
        assertThat(broker(leader).node().status().membership().orElseThrow().members())
                .hasSize(3);
        runOk("add --replica 4 --peer " + peerAddress(4) + " --admin " + admin);
        assertRejected(
                "replica 4 is a learner, and a learner cannot be the leader: promote it first", "transfer --to 4");
        assertRejected(
                "replica ID 4 is already used by a member at an address other than " + peerAddress(second)
                        + ". Choose an ID that was never used, or remove replica " + third
                        + " with 'argosy raft remove'",
                "replace --replica " + third + " --with 4 --peer " + peerAddress(second));
        broker(4).close();
        brokers.remove(4);
        await().untilAsserted(() -> assertRejected(
                "replica 4 does not respond to the leader: start it, or fix the network between them",
                "promote --replica 4"));
        // A waiting command prints the reason only once.
        await().untilAsserted(() -> {
            Run promoted = run("promote --replica 4 --wait 3s");
            promoted.assertExitCode(CliExitCodes.REJECTED);
            assertThat(promoted.err())
                    .containsOnlyOnce(
                            "replica 4 does not respond to the leader: start it, or fix the network between them")
                    .endsWith(
                            "argosy: the operation timed out and is making no progress; check the replicas with 'argosy raft status'"
                                    + System.lineSeparator());
        });
        runOk("remove --replica 4");
        assertRejected(
                "replica 4 was removed, and ids cannot be reused: add a replica with a new id", "promote --replica 4");
        assertRejected(
                "id 4 belonged to a replica that was removed, and ids cannot be reused: configure the new replica"
                        + " with a new id",
                "add --replica 4 --peer " + peerAddress(4));

        // The wrong secret, and no name server.
        Path wrong = wrongSecretFile();
        Run run = Run.of("raft status -e", endpoints(), "--secret-file", wrong.toString());
        run.assertExitCode(CliExitCodes.REJECTED);
        assertThat(run.err())
                .startsWith("argosy: the admin port 127.0.0.1:")
                .contains(
                        " does not accept the cluster secret; pass the same secret file that the servers' 'secretFile' setting names");
        String nowhere = ports.namesrvAt(3).toString();
        await().untilAsserted(() -> {
            Run.of("raft status -e", nowhere, "--secret-file", secret.toString(), "--timeout", "500ms")
                    .assertFailed(
                            CliExitCodes.NOT_REACHABLE,
                            "argosy: cannot connect to " + nowhere
                                    + " (connection refused); check --endpoints, and check that the server is running");
        });
    }

    @Test
    @LongRun
    void changesAndStatusNameTheStoppedVoters() throws IOException {
        int leader = awaitLeader();
        int second = leader % 3 + 1;
        int third = second % 3 + 1;

        // With too few voters left, no replica can lead.
        broker(third).close();
        brokers.remove(third);
        await().untilAsserted(() -> assertRejected(
                "replica " + third + " does not respond to the leader: start it, or choose another replica",
                "transfer --to " + third));
        // No running voter can be removed. Each removal is retried for two seconds, so they run in parallel.
        long term = broker(leader).node().status().term();
        String tooFew = "only 1 of the 2 voters in the new membership respond, and a commit needs 2: start the"
                + " others, or first remove the replicas that are permanently lost";
        inParallel(
                () -> assertRejected(tooFew, "remove --replica " + second),
                () -> assertRejected(tooFew, "remove --replica " + leader),
                () -> assertThatThrownBy(() -> removeReplicaViaFollower(leader, second))
                        .isInstanceOf(CommandFailure.class)
                        .hasMessage(tooFew));
        assertThat(broker(leader).node().status().isLeader()).isTrue();
        assertThat(broker(leader).node().status().term()).isEqualTo(term);

        // The leader's view of the stopped replica.
        assertThat(run("status").out()).containsPattern("(?m)^" + third + " .* UNREACHABLE, silent \\d+\\.\\d s$");
        JsonNode members = run("status -o json").json().get("members");
        for (JsonNode member : members) {
            boolean gone = member.get("replicaId").asInt() == third;
            assertThat(member.get("silent").asBoolean()).isEqualTo(gone);
            assertThat(member.get("caughtUp").asBoolean()).isEqualTo(!gone);
        }
        Run cluster = clusterStatus();
        cluster.assertExitCode(CliExitCodes.PARTIAL);
        assertThat(cluster.out())
                .containsPattern("replica g1/" + third + " has been unresponsive for \\d+ (second|minute)");

        broker(second).close();
        brokers.remove(second);
        await().until(() -> run("status").out().contains("leader none"));
        String lost =
                "1 of 3 voters respond, 2 needed; start " + Math.min(second, third) + ", " + Math.max(second, third)
                        + ". Only if too many disks are permanently lost, use 'argosy raft recover' to continue with the"
                        + " surviving replicas" + System.lineSeparator();
        Run status = run("status");
        status.assertExitCode(CliExitCodes.PARTIAL);
        assertThat(status.out()).startsWith("!! no leader: " + lost);
        Run whole = clusterStatus();
        whole.assertExitCode(CliExitCodes.PARTIAL).assertOutContains("!! broker group g1 has no leader: " + lost);
        // Each command uses its whole timeout, which may expire before the diagnosis on a busy machine.
        await().untilAsserted(() -> {
            List<Run> waited = Run.runInParallel(List.of(
                    () -> Run.of("produce t -e", endpoints(), "--timeout", "3s", "-m", "a"),
                    () -> Run.of("produce t -e", endpoints(), "--timeout", "3s", "--count", "2"),
                    () -> run("remove --replica " + second + " --timeout 3s")));
            for (Run unsent : waited.subList(0, 2)) {
                assertThat(unsent.exitCode()).as(unsent.err()).isNotZero();
                unsent.assertErrContains("'argosy raft status'");
            }
            Run leaderless = waited.get(2);
            leaderless.assertExitCode(CliExitCodes.NOT_REACHABLE);
            assertThat(leaderless.err()).isEqualTo("argosy: broker group g1 has no leader: " + lost);
        });

        // A replica with a wrong secret is reported with that cause, and does not hide the other replicas.
        start(second, ports.addresses(), wrongSecretFile());
        await().untilAsserted(() -> {
            Run mixed = clusterStatus();
            mixed.assertExitCode(CliExitCodes.PARTIAL);
            assertThat(mixed.out())
                    .contains("!! replica g1/" + second + ": its cluster secret differs from that of the other servers")
                    .containsPattern("(?m)^g1/" + leader + " .* OK$")
                    .containsPattern("(?m)^g1/" + second + " .* \\?$");
        });
    }

    @Test
    @LongRun
    void lastVoterCannotBeRemoved() {
        int leader = awaitLeader();
        runOk("remove --replica " + (leader % 3 + 1));
        runOk("remove --replica " + ((leader + 1) % 3 + 1));

        assertRejected(
                "replica " + leader + " is the only voter: promote another replica first",
                "remove --replica " + leader);
    }

    /** Acts like a command whose stale route names the follower as the leader. */
    private void removeReplicaViaFollower(int leader, int follower) {
        try (AdminClient asking = Run.connectionOptions("--timeout 60s -e", endpoints(), "--secret-file=" + secret)
                .openAdminClient()) {
            Group group = asking.groups().get(0);
            Group stale = new Group(group.name(), group.uuid(), group.term(), Optional.of(follower), group.replicas());
            MembershipOperations.removeMember(asking, stale, leader);
        }
    }

    private static void inParallel(Runnable... checks) {
        assertThat(ParallelRequests.start(List.of(checks), check -> {
                    check.run();
                    return check;
                }))
                .map(Supplier::get)
                .containsExactly(checks);
    }

    private void start(int id, SortedMap<Integer, ReplicaAddresses> replicas) {
        start(id, replicas, secret);
    }

    private void start(int id, SortedMap<Integer, ReplicaAddresses> replicas, Path secret) {
        brokers.put(id, TestClusters.startReplica(id, replicas, directory, secret, nameServers));
    }

    private Path wrongSecretFile() throws IOException {
        return Files.writeString(directory.resolve("wrong.secret"), "f".repeat(64));
    }

    private Broker broker(int id) {
        return requireNonNull(brokers.get(id));
    }

    private SortedMap<Integer, ReplicaAddresses> addressesIncludingFourthReplica() {
        SortedMap<Integer, ReplicaAddresses> all = new TreeMap<>(ports.addresses());
        all.put(
                4,
                new ReplicaAddresses(
                        fourthReplicaClientAddress,
                        fourthReplicaClientAddress.withPort(fourthReplicaClientAddress.port() + 1),
                        fourthReplicaClientAddress.withPort(fourthReplicaClientAddress.port() + 2)));
        return all;
    }

    private String peerAddress(int id) {
        return requireNonNull(addressesIncludingFourthReplica().get(id)).peer().toString();
    }

    private String endpoints() {
        return ports.namesrvAt(0).toString();
    }

    private int awaitLeader() {
        await().until(() -> brokers.values().stream()
                .anyMatch(broker -> broker.node().status().isLeader()));
        await().until(() -> run("status").out().matches("(?s).*leader \\d.*"));
        return brokers.entrySet().stream()
                .filter(entry -> entry.getValue().node().status().isLeader())
                .findFirst()
                .orElseThrow()
                .getKey();
    }

    private void assertRejected(String message, String command) {
        Run run = run(command);

        assertThat(run.err()).isEqualTo("argosy: " + message + System.lineSeparator());
        run.assertExitCode(CliExitCodes.REJECTED);
        assertThat(run.out()).isEmpty();
    }

    private void assertUsageError(String message, String command) {
        Run run = run(command);

        run.assertFailed(CliExitCodes.USAGE, message);
        assertThat(run.out()).isEmpty();
    }

    private void runOk(String command) {
        run(command).assertSucceeded();
    }

    private Run clusterStatus() {
        return Run.of("cluster status -e", endpoints(), "--secret-file", secret.toString());
    }

    private Run run(String raftCommand) {
        return Run.of("raft " + raftCommand, "-e", endpoints(), "--secret-file", secret.toString());
    }
}
