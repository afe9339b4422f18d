package io.argosy.cli.cluster;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.ParallelRequests;
import io.argosy.admin.Sleeper;
import io.argosy.admin.change.MembershipOperations;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.health.Machines;
import io.argosy.admin.health.NameServerCheck;
import io.argosy.admin.health.NoLeaderDiagnosis;
import io.argosy.admin.health.ObservedReplica;
import io.argosy.admin.query.DescribeCluster;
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
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
        footer = {
            "argosy raft drain --replica 2",
            "argosy raft drain --machine mq2",
            "argosy raft drain --config /etc/argosy/broker-g1.yaml --wait 60s"
        })
final class DrainReplicaCommand extends ClusterClientCommand implements Runnable {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /** The replicas to drain in one broker group. */
    private record Target(Group group, Set<Integer> ids, Set<Integer> running) {}

    @Mixin
    private final BrokerGroupOption brokerGroup = new BrokerGroupOption();

    @Option(
            names = "--replica",
            paramLabel = "N",
            converter = ReplicaIdConverter.class,
            description = "ID of the replica. This option, --machine or --config is required")
    private int id;

    @Option(
            names = "--machine",
            paramLabel = "NAME",
            description =
                    "Drain the replicas of all broker groups on this machine. Nothing changes unless all can be stopped")
    private String machine = "";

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
        CommandFailure.throwUsageErrorIf(
                Collections.frequency(List.of(id != 0, configFile != null, !machine.isEmpty()), true) != 1,
                "pass either --replica or --config for one replica, or only --machine");
        if (configFile == null) {
            try (AdminClient admin = connection.openAdminClient()) {
                List<Group> groups = brokerGroup.fanOut(connection::printNote).groups(admin);
                if (machine.isEmpty()) {
                    run(admin, AdminClient.requireSingleGroup(groups));
                } else {
                    runOnMachine(admin, groups);
                }
            }
        } else {
            run(LocalReplica.fromConfigFile(
                    configFile,
                    brokerGroup.names(),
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
                List<Target> targets = List.of(new Target(group, Set.of(id), Set.of(id)));
                setDrained(admin, targets, !undo);
                if (!undo) {
                    awaitProducersRerouted(admin, targets);
                }
            }
            printOutcome("replica " + id + " is not a voter" + (undo ? "" : ": you can stop it now"));
        }
    }

    private void run(AdminClient admin, Group group) {
        List<Target> targets = List.of(new Target(group, Set.of(id), Set.of(id)));
        if (undo) {
            setDrained(admin, targets, false);
            printOutcome("replica " + id + " can become leader again");
            return;
        }
        boolean led = awaitHealthyMajority(admin, targets.get(0)).getReplicaId() == id;
        drain(admin, targets, Map.of());
        printOutcome("replica " + id + (led ? " is no longer the leader" : " is not the leader")
                + ", and the other replicas have caught up: you can stop it now");
    }

    private void runOnMachine(AdminClient admin, List<Group> groups) {
        Machines machines = new Machines(DescribeCluster.queryReplicas(admin, groups));
        if (brokerGroup.names().isEmpty()) {
            new NameServerCheck(machines.replicas()).requireAllBrokerGroupsListed();
        }
        for (Group group : groups) {
            CommandFailure.rejectIfPresent(
                    ObservedReplica.statusResponsesOf(group, machines.replicas())
                            .isEmpty(),
                    "no replica of broker group " + group.name()
                            + " responds, so its machines are unknown: start it, or select the others with --broker-group");
        }
        List<ObservedReplica> local = machines.requireReplicasOn(machine);
        List<Target> targets = new ArrayList<>();
        for (Group group : groups) {
            Set<Integer> ids = idsIn(group, local.stream());
            if (!ids.isEmpty()) {
                var running = local.stream().filter(replica -> !replica.isDown(machines.replicas()));
                targets.add(new Target(group, ids, idsIn(group, running)));
            }
        }
        if (undo) {
            setDrained(admin, targets, false);
        } else {
            targets.forEach(target -> awaitHealthyMajority(admin, target));
            // A machine that was still starting before the wait can lead now.
            drain(admin, targets, new Machines(DescribeCluster.queryReplicas(admin, groups)).successorsFor(machine));
        }
        List<String> names = local.stream().map(ObservedReplica::name).toList();
        var json = JsonDocuments.newObject().put("machine", machine).put("drained", !undo);
        names.forEach(json.putArray("replicas")::add);
        connection.printOneLineResult(
                "MachineDrained",
                json,
                String.join(", ", names) + " on machine " + machine
                        + (undo
                                ? " can become leader again"
                                : " can be stopped now: replicas on other machines lead and have caught up"));
    }

    private static Set<Integer> idsIn(Group group, Stream<ObservedReplica> replicas) {
        return replicas.filter(replica -> replica.group().equals(group))
                .map(replica -> replica.replica().replicaId())
                .collect(Collectors.toSet());
    }

    /** @param successors the ID of the preferred next leader, by broker group */
    private void drain(AdminClient admin, List<Target> targets, Map<String, Integer> successors) {
        handOverLeadership(admin, targets, successors);
        if (awaitProducersRerouted(admin, targets)) {
            handOverLeadership(admin, targets, successors); // Another replica may have failed during the wait.
        }
    }

    /** All broker groups wait for the same route refresh. */
    private boolean awaitProducersRerouted(AdminClient admin, List<Target> targets) {
        var waits = targets.stream()
                .flatMap(target -> ParallelRequests.start(
                        List.copyOf(target.running),
                        replica -> new RemotingProducerWaiter(
                                        () -> admin.describeRespondingReplicas(target.group),
                                        Sleeper::sleep,
                                        note -> connection.printNote(prefix(target) + note))
                                .awaitProducersRerouted(replica, routeRefreshInterval))
                        .stream())
                .toList();
        return waits.stream().map(Supplier::get).reduce(false, Boolean::logicalOr);
    }

    /** Ensures that other replicas lead healthy majorities, and cancels the whole drain if that fails. */
    private void handOverLeadership(AdminClient admin, List<Target> targets, Map<String, Integer> successors) {
        try {
            setDrained(admin, targets, true);
            for (Target target : targets) {
                // Check the other replicas again, because another operator may have drained one of them in the
                // meantime.
                DescribeReplicaResponse leader = awaitHealthyMajority(admin, target);
                if (target.ids.contains(leader.getReplicaId())) {
                    int to = ObservedReplica.progress(leader, successors.getOrDefault(target.group.name(), 0))
                            .filter(peer -> peer.getCaughtUp() && !peer.getSilent())
                            .map(PeerProgress::getReplicaId)
                            .orElse(0);
                    MembershipOperations.transferLeadership(admin, target.group, to, /* keepBalancing= */ true);
                }
            }
        } catch (CommandFailure e) {
            setDrained(admin, targets, false);
            throw e;
        }
    }

    /** Asks all replicas, even if one fails. */
    private static void setDrained(AdminClient admin, List<Target> targets, boolean drained) {
        var replicas = targets.stream()
                .flatMap(target ->
                        target.running.stream().map(replica -> SingleReplicaCommand.replica(target.group, replica)))
                .toList();
        for (var result : admin.requestReplicas(
                replicas,
                stub -> stub.drain(DrainRequest.newBuilder().setUndo(!drained).build()))) {
            if (result.failure().isPresent()) {
                throw result.failure().get();
            }
        }
    }

    private String prefix(Target target) {
        return machine.isEmpty() ? "" : "in broker group " + target.group.name() + ", ";
    }

    private void printOutcome(String sentence) {
        connection.printOneLineResult(
                "ReplicaDrained", JsonDocuments.newObject().put("replicaId", id).put("drained", !undo), sentence);
    }

    /** Waits until the other replicas can form a healthy majority, and returns the leader's status. */
    private DescribeReplicaResponse awaitHealthyMajority(AdminClient admin, Target target) {
        target.running.forEach(replica ->
                SingleReplicaCommand.callReplica(admin, target.group, replica, AdminClient::describeReplica));
        long startNanos = System.nanoTime();
        String lastReported = "";
        while (true) {
            List<DescribeReplicaResponse> responses = admin.describeRespondingReplicas(target.group);
            Optional<String> obstacle = reasonNotToDrain(target.ids, responses).map(prefix(target)::concat);
            if (obstacle.isEmpty()) {
                return leader(responses).orElseThrow();
            }
            CommandFailure.rejectIfPresent(
                    Duration.ofNanos(System.nanoTime() - startNanos).compareTo(waitTimeout) >= 0,
                    "do not stop " + (machine.isEmpty() ? "replica " + id : "machine " + machine) + ": "
                            + obstacle.get());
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
     * Returns why the replicas cannot be stopped now, or empty if they can.
     *
     * @throws CommandFailure if the broker group has too few voters to tolerate a stopped replica
     */
    static Optional<String> reasonNotToDrain(Set<Integer> ids, List<DescribeReplicaResponse> responses) {
        if (leader(responses).isEmpty()) {
            return Optional.of("the broker group has no leader; see 'argosy raft status'");
        }
        DescribeReplicaResponse leader = leader(responses).orElseThrow();
        List<Integer> voters = leader.getMembersList().stream()
                .filter(MemberInfo::getVoter)
                .map(MemberInfo::getReplicaId)
                .toList();
        List<Integer> others =
                voters.stream().filter(voter -> !ids.contains(voter)).toList();
        int spare = others.size() - (voters.size() / 2 + 1);
        CommandFailure.rejectIfPresent(
                spare < 0 && ids.size() > 1,
                "broker group " + leader.getGroupName()
                        + " has no majority outside this machine: drain and restart one replica at a time");
        CommandFailure.rejectIfPresent(
                spare < 0,
                "broker group " + leader.getGroupName() + " has "
                        + (others.isEmpty() ? "only this replica" : "two replicas")
                        + ", so it is unavailable while replica " + Collections.min(ids)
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
