package io.argosy.cli.cluster;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.Sleeper;
import io.argosy.admin.change.MembershipOperations;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.health.NoLeaderDiagnosis;
import io.argosy.admin.health.ObservedReplica;
import io.argosy.cli.connection.BrokerGroupOption;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.cli.connection.RootCommandOptions;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.DrainRequest;
import io.argosy.proto.v1.MemberInfo;
import io.argosy.proto.v1.PeerProgress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code argosy raft drain}: prepares a replica for shutdown. Waits until the other replicas have caught up,
 * transfers leadership away from it, and waits until remoting producers have left it.
 */
@Command(
        name = "drain",
        description = {
            "Prepares a replica for shutdown: waits until the other replicas have caught up, and transfers"
                    + " leadership away from it. If RocketMQ remoting producers are connected, it then waits until they"
                    + " use the other replicas.",
            "The drained replica avoids becoming leader, regardless of its priority, until it restarts"
                    + " or one hour has passed. Exits with code 4 if stopping the replica would make the broker"
                    + " group unavailable, or if remoting producers keep sending to it."
        },
        footer = {"argosy raft drain --replica 2", "argosy raft drain --config /etc/argosy/broker-g1.yaml --wait 60s"})
final class DrainReplicaCommand extends ClusterClientCommand implements Runnable {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    @Mixin
    private final BrokerGroupOption brokerGroup = new BrokerGroupOption();

    @Option(
            names = "--replica",
            paramLabel = "N",
            converter = ReplicaIdConverter.class,
            description = "ID of the replica. Either this option or --config is required")
    private int id;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "Configuration file of the broker on this machine. The command takes the replica, the"
                    + " addresses and the credentials from it, and ignores the connection options")
    private @Nullable Path configFile;

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            defaultValue = "30s",
            description = "Maximum time to wait for the other replicas (default: ${DEFAULT-VALUE})")
    private Duration waitTimeout = Duration.ZERO;

    @Option(
            names = "--route-refresh",
            paramLabel = "DURATION",
            defaultValue = "30s",
            description =
                    "Interval at which remoting producers refresh their routes (pollNameServerInterval). The"
                            + " command waits 5s longer than this, at most twice; 0s skips the wait (default: ${DEFAULT-VALUE})")
    private Duration routeRefreshInterval = Duration.ZERO;

    @Option(names = "--undo", description = "Cancel the drain, so that the replica can become leader again")
    private boolean undo;

    @Override
    public void run() {
        CommandFailure.throwUsageErrorIf((id == 0) == (configFile == null), "pass either --replica or --config");
        if (configFile == null) {
            try (AdminClient admin = connection.openAdminClient()) {
                run(
                        admin,
                        AdminClient.requireSingleGroup(
                                brokerGroup.fanOut(connection::printNote).groups(admin)));
            }
        } else {
            run(LocalReplica.fromConfigFile(
                    configFile,
                    RootCommandOptions.environmentOf(connection.command()).environment()));
        }
    }

    private void run(LocalReplica replica) {
        try (AdminClient admin = replica.connect(connection.timeout())) {
            DescribeReplicaResponse status = replica.describe(admin);
            id = status.getReplicaId();
            Group group = replica.brokerGroupOf(status);
            Optional<MemberInfo> member = ObservedReplica.member(status, id);
            if (member.filter(MemberInfo::getVoter).isPresent()) {
                run(admin, group);
                return;
            }
            // A learner serves clients too.
            if (member.isPresent()) {
                setDrained(admin, group, !undo);
                if (!undo) {
                    awaitProducersRerouted(admin, group);
                }
            }
            printOutcome("replica " + id + " is not a voter" + (undo ? "" : ": you can stop it now"));
        }
    }

    private void run(AdminClient admin, Group group) {
        if (undo) {
            setDrained(admin, group, false);
            printOutcome("replica " + id + " can become leader again");
            return;
        }
        boolean led = awaitHealthyMajority(admin, group).getReplicaId() == id;
        setDrained(admin, group, true);
        handOverLeadership(admin, group);
        if (awaitProducersRerouted(admin, group)) {
            handOverLeadership(admin, group); // Another replica may have failed during the wait.
        }
        printOutcome("replica " + id + (led ? " is no longer the leader" : " is not the leader")
                + ", and the other replicas have caught up: you can stop it now");
    }

    private boolean awaitProducersRerouted(AdminClient admin, Group group) {
        return new RemotingProducerWaiter(
                        () -> admin.describeRespondingReplicas(group), Sleeper::sleep, connection::printNote)
                .awaitProducersRerouted(id, routeRefreshInterval);
    }

    /** Ensures that another replica leads a healthy majority, and cancels the drain if that fails. */
    private void handOverLeadership(AdminClient admin, Group group) {
        try {
            // Check the other replicas again, because another operator may have drained one of them in the meantime.
            if (awaitHealthyMajority(admin, group).getReplicaId() == id) {
                MembershipOperations.transferLeadership(admin, group, 0);
            }
        } catch (CommandFailure e) {
            setDrained(admin, group, false);
            throw e;
        }
    }

    private void setDrained(AdminClient admin, Group group, boolean drained) {
        SingleReplicaCommand.callReplica(
                admin,
                group,
                id,
                stub -> stub.drain(DrainRequest.newBuilder().setUndo(!drained).build()));
    }

    private void printOutcome(String sentence) {
        connection.printOneLineResult(
                "ReplicaDrained", JsonDocuments.newObject().put("replicaId", id).put("drained", !undo), sentence);
    }

    /** Waits until the other replicas can form a healthy majority, and returns the leader's status. */
    private DescribeReplicaResponse awaitHealthyMajority(AdminClient admin, Group group) {
        SingleReplicaCommand.callReplica(admin, group, id, AdminClient::describeReplica);
        long startNanos = System.nanoTime();
        String lastReported = "";
        while (true) {
            List<DescribeReplicaResponse> responses = admin.describeRespondingReplicas(group);
            Optional<String> obstacle = reasonNotToDrain(id, responses);
            if (obstacle.isEmpty()) {
                return leader(responses).orElseThrow();
            }
            CommandFailure.rejectIfPresent(
                    Duration.ofNanos(System.nanoTime() - startNanos).compareTo(waitTimeout) >= 0,
                    "do not stop replica " + id + ": " + obstacle.get());
            if (!obstacle.get().equals(lastReported)) {
                lastReported = obstacle.get();
                connection.printNote("waiting: " + lastReported);
            }
            Sleeper.sleep(POLL_INTERVAL);
        }
    }

    private static Optional<DescribeReplicaResponse> leader(List<DescribeReplicaResponse> responses) {
        return responses.stream()
                .filter(NoLeaderDiagnosis::isLeader)
                .max(Comparator.comparingLong(DescribeReplicaResponse::getTerm));
    }

    /**
     * Returns why the replica cannot be stopped now, or empty if it can.
     *
     * @throws CommandFailure if the broker group has too few voters to tolerate a stopped replica
     */
    static Optional<String> reasonNotToDrain(int id, List<DescribeReplicaResponse> responses) {
        if (leader(responses).isEmpty()) {
            return Optional.of("the broker group has no leader; see 'argosy raft status'");
        }
        DescribeReplicaResponse leader = leader(responses).orElseThrow();
        List<Integer> voters = leader.getMembersList().stream()
                .filter(MemberInfo::getVoter)
                .map(MemberInfo::getReplicaId)
                .toList();
        List<Integer> others = voters.stream().filter(voter -> voter != id).toList();
        int spare = others.size() - (voters.size() / 2 + 1);
        CommandFailure.rejectIfPresent(
                spare < 0,
                "broker group " + leader.getGroupName() + " has "
                        + (others.isEmpty() ? "only this replica" : "two replicas")
                        + ", so it is unavailable while replica " + id
                        + " is stopped. Three replicas tolerate one failure: add replicas with 'argosy raft add'");
        List<String> unhealthy = others.stream()
                .flatMap(other ->
                        healthProblem(other, leader, responses).map(reason -> "replica " + other + reason).stream())
                .toList();
        return unhealthy.size() > spare ? Optional.of(String.join(", and ", unhealthy)) : Optional.empty();
    }

    private static Optional<String> healthProblem(
            int id, DescribeReplicaResponse leader, List<DescribeReplicaResponse> responses) {
        Optional<DescribeReplicaResponse> own = responses.stream()
                .filter(response -> response.getReplicaId() == id)
                .findFirst();
        Optional<PeerProgress> peer = ObservedReplica.progress(leader, id);
        if (own.isEmpty() || peer.filter(PeerProgress::getSilent).isPresent()) {
            return Optional.of(" is down");
        }
        if (own.get().getDrainedMillis() > 0) {
            return Optional.of(" is drained: restart it, or run 'argosy raft drain --replica " + id + " --undo'");
        }
        if (own.get().getDiskState().equals("FULL") || own.get().getDamageCount() > 0) {
            return Optional.of(" has a full or corrupted disk");
        }
        return own.get().getHollow()
                        || peer.filter(known -> !known.getCaughtUp()).isPresent()
                ? Optional.of(" has not caught up")
                : Optional.empty();
    }
}
