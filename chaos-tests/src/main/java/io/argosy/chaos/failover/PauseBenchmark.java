package io.argosy.chaos.failover;

import static io.argosy.chaos.failover.ClientAdapter.KEYS;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.failover.ClientAdapter.Ordering;
import io.argosy.chaos.failover.ClientWorkload.Check;
import io.argosy.chaos.failover.ClientWorkload.Pauses;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Fails one replica at a time while every {@link MeasuredClient} runs, and records their pauses. Exits with code 1 if
 * Argosy lost a message or violated the order, but never because of a pause.
 */
@Command(name = "pauses")
public final class PauseBenchmark implements Callable<Integer> {

    /** A remoting push consumer pulls only from the leader for up to this time after it starts. */
    private static final long WARM_UP_MILLIS = 25_000;

    private static final long ROUTE_REFRESH_MILLIS = 30_000;
    private static final long LAG_MILLIS_MAX = 1500;
    /** Long enough for a message of every key to be sent, and to exceed the maximum lag. */
    private static final long RECOVERED_MILLIS = KEYS * ClientWorkload.SEND_INTERVAL_MILLIS + LAG_MILLIS_MAX;

    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(150);

    /**
     * The result of one failure.
     *
     * @param unrecovered the clients that still lagged when the failure ended
     * @param repairPauses the pauses from the end of the failure until all replicas served again
     * @param orderViolations the number since the warm-up
     */
    record Trial(
            ReplicaFailure failure,
            int trial,
            int restSeconds,
            int replica,
            Map<MeasuredClient, Pauses> pauses,
            List<MeasuredClient> unrecovered,
            Map<MeasuredClient, Pauses> repairPauses,
            int orderViolations) {}

    /** The result of a run, after its producers have stopped and its consumers have caught up. */
    record FinalCheck(Map<MeasuredClient, Check> checks) {}

    @Mixin
    private ResultFileOptions results = new ResultFileOptions();

    @Option(names = "--system", required = true)
    private String system = "";

    @Option(names = "--failures", split = ",", required = true)
    private List<ReplicaFailure> failures = List.of();

    @Option(names = "--trials", required = true)
    private int trials;

    @Option(names = "--max-seconds", required = true)
    private int secondsMax;

    @Option(names = "--rest", required = true)
    private int restSeconds;

    @Option(names = "--families", split = ",", required = true)
    private List<ClientFamily> families = List.of();

    private final List<ClientWorkload> workloads = new ArrayList<>();
    private final List<ClientWorkload> timed = new ArrayList<>();
    /** Clients leave a failed replica, so the follower that failed longest ago has the most connections. */
    private final List<Integer> replicasByLastFailure = new ArrayList<>(List.of(1, 2, 3));

    private long remotingStartMillis;
    private int leader;

    public static void main(String[] args) {
        System.exit(new CommandLine(new PauseBenchmark())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(args));
    }

    private static long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    @Override
    public Integer call() throws Exception {
        ScriptedCluster cluster = new ScriptedCluster(system);
        cluster.start();
        startClients(cluster);
        warmUp(cluster);
        for (int trial = 1; trial <= trials; trial++) {
            for (ReplicaFailure failure : failures) {
                runTrial(cluster, failure, trial);
            }
        }
        return checkDeliveries() || !cluster.isArgosy() ? 0 : 1;
    }

    private void startClients(ScriptedCluster cluster) throws Exception {
        ClientFactory factory = new ClientFactory(cluster::endpoints, results.directory());
        ClientFamily reference = switch (system) {
            case ScriptedCluster.KAFKA -> ClientFamily.KAFKA;
            case ScriptedCluster.ROCKETMQ -> ClientFamily.REMOTING_5;
            default -> ClientFamily.ARGOSY;
        };
        for (MeasuredClient client : MeasuredClient.values()) {
            if (client.runsOn(system) && families.contains(client.family())) {
                // Argosy creates a topic for its first message.
                if (!cluster.isArgosy()) {
                    cluster.createTopic(client.topic(), client.ordering() == Ordering.MESSAGE_GROUP);
                }
                ClientWorkload workload = new ClientWorkload(client, PauseBenchmark::nowMillis);
                workload.connectReferenceProducer(factory, reference);
                workloads.add(workload);
            }
        }
        workloads.stream().filter(workload -> !workload.client().isSlow()).forEach(timed::add);
        // Remoting clients with default settings start last, when their classes are loaded, to refresh routes together.
        workloads.sort(Comparator.comparing(workload -> refreshesRoutesRarely(workload.client())));
        for (ClientWorkload workload : workloads) {
            workload.connect(factory);
        }
        remotingStartMillis = nowMillis();
        workloads.forEach(ClientWorkload::startSending);
    }

    private static boolean refreshesRoutesRarely(MeasuredClient client) {
        return client.family().isRemoting() && !client.isTuned() && !client.isSlow();
    }

    private void warmUp(ScriptedCluster cluster) throws IOException, InterruptedException {
        leader = cluster.awaitHealthyLeader();
        PollingWaiter.pause(remotingStartMillis + WARM_UP_MILLIS - nowMillis());
        for (ClientWorkload workload : workloads) {
            PollingWaiter.await(
                    workload.client() + " receives messages",
                    () -> workload.check().delivered() > 0);
        }
        timed.forEach(ClientWorkload::forgetWarmUp);
        List<MeasuredClient> lagging = awaitRecovery(RECOVERED_MILLIS);
        if (!lagging.isEmpty()) {
            System.out.println("warning: " + lagging + " lag without a failure; use an idle machine");
        }
        System.out.println("warm-up: longest pause " + longestMillis(takePauses()) + " ms");
    }

    private void runTrial(ScriptedCluster cluster, ReplicaFailure failure, int trial)
            throws IOException, InterruptedException {
        TimeUnit.SECONDS.sleep(restSeconds);
        awaitRouteRefresh(trial);
        Integer replica = replicasByLastFailure.stream()
                .filter(each -> (each == leader) == failure.affectsLeader())
                .findFirst()
                .orElseThrow();
        replicasByLastFailure.remove(/* element */ replica);
        replicasByLastFailure.add(replica);

        timed.forEach(workload -> workload.setBurst(true));
        PollingWaiter.pause(ClientWorkload.SEND_INTERVAL_MILLIS);
        cluster.inject(failure, replica);
        System.out.printf("%s %s, trial %d: %s, replica %d%n", Instant.now(), system, trial, failure, replica);
        PollingWaiter.pause(LAG_MILLIS_MAX);
        timed.forEach(workload -> workload.setBurst(false));
        List<MeasuredClient> unrecovered = awaitRecovery(RECOVERED_MILLIS);
        Map<MeasuredClient, Pauses> pauses = takePauses();
        pauses.forEach((client, pause) -> System.out.printf(
                Locale.ROOT,
                "  %-25s %5.1f / %4.1f s, %d failed sends%s%n",
                client,
                pause.producerMillis() / 1e3,
                pause.consumerMillis() / 1e3,
                pause.failedSends(),
                unrecovered.contains(client) ? ", NOT RECOVERED" : ""));

        cluster.repair(failure, replica);
        leader = cluster.awaitHealthyLeader();
        if (!awaitRecovery(LAG_MILLIS_MAX).isEmpty()) {
            timed.forEach(ClientWorkload::stopWaiting);
        }
        Map<MeasuredClient, Pauses> repairPauses = takePauses();
        int violations = workloads.stream()
                .mapToInt(workload -> workload.check().orderViolations())
                .sum();
        results.append(
                system, new Trial(failure, trial, restSeconds, replica, pauses, unrecovered, repairPauses, violations));
        System.out.printf(
                "  repaired: longest pause %d ms; %d order violations so far%n",
                longestMillis(repairPauses), violations);
    }

    /**
     * Times two trials for the worst cases of remoting clients. The second fails just after a route refresh. The third
     * fails just before one, when the name server may still list the replica.
     */
    private void awaitRouteRefresh(int trial) {
        if ((trial == 2 || trial == 3) && !system.equals(ScriptedCluster.KAFKA)) {
            long startMillis = remotingStartMillis - (trial == 2 ? 0 : 2000);
            PollingWaiter.pause(Math.floorMod(startMillis - nowMillis(), ROUTE_REFRESH_MILLIS));
        }
    }

    /** Waits until no client has lagged for the given time. Returns the clients that still lag at the time limit. */
    private List<MeasuredClient> awaitRecovery(long stableMillis) {
        long deadlineMillis = nowMillis() + TimeUnit.SECONDS.toMillis(secondsMax);
        long lastLagMillis = nowMillis();
        while (nowMillis() - lastLagMillis < stableMillis) {
            PollingWaiter.pause(50);
            List<MeasuredClient> lagging = timed.stream()
                    .filter(workload -> workload.waitMillis() > LAG_MILLIS_MAX)
                    .map(ClientWorkload::client)
                    .toList();
            if (!lagging.isEmpty()) {
                lastLagMillis = nowMillis();
                if (lastLagMillis > deadlineMillis) {
                    return lagging;
                }
            }
        }
        return List.of();
    }

    private Map<MeasuredClient, Pauses> takePauses() {
        Map<MeasuredClient, Pauses> pauses = new EnumMap<>(MeasuredClient.class);
        timed.forEach(workload -> pauses.put(workload.client(), workload.takePauses()));
        return pauses;
    }

    private static long longestMillis(Map<MeasuredClient, Pauses> pauses) {
        return pauses.values().stream()
                .mapToLong(pause -> Math.max(pause.producerMillis(), pause.consumerMillis()))
                .max()
                .orElseThrow();
    }

    private boolean checkDeliveries() throws IOException {
        workloads.forEach(ClientWorkload::stopSending);
        Map<MeasuredClient, Check> checks = new EnumMap<>(MeasuredClient.class);
        boolean complete = PollingWaiter.waitUntil(DRAIN_TIMEOUT, () -> {
            workloads.forEach(workload -> checks.put(workload.client(), workload.check()));
            return checks.values().stream().allMatch(check -> check.undelivered() == 0);
        });
        results.append(system, new FinalCheck(checks));
        checks.forEach((client, check) -> System.out.printf("%-27s %s%n", client, check));
        return complete && checks.values().stream().allMatch(check -> check.orderViolations() == 0);
    }
}
