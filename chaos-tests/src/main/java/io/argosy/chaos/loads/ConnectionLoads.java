package io.argosy.chaos.loads;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.TestClusterOptions;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.wire.grpc.DaemonThreads;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Runs the connection bursts of {@code scripts/connections.sh}, whose help describes the options and the limits. */
@Command(name = "connections")
public final class ConnectionLoads implements Callable<Integer> {

    private static final long PAUSE_MILLIS_MAX = 150;
    private static final int OVERRUN_SECONDS_MAX = 5;
    private static final int RESEND_SECONDS_MAX = 10;
    private static final int KEEP_CONNECTED_SECONDS = 5;

    enum Load {
        burst,
        namesrv,
        failover
    }

    @Mixin
    private TestClusterOptions clusterOptions = new TestClusterOptions();

    @Option(names = "--load")
    private Load load = Load.burst;

    @Option(names = "--clients")
    private int clients;

    @Option(names = "--rounds", defaultValue = "5")
    private int rounds;

    @Option(names = "--seconds", defaultValue = "25")
    private int seconds;

    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("clients"));
    private final AtomicInteger failedSends = new AtomicInteger();
    private boolean failed;

    public static void main(String[] args) {
        System.exit(new CommandLine(new ConnectionLoads()).execute(args));
    }

    @Override
    public Integer call() throws Exception {
        if (clients == 0) {
            clients = load == Load.failover ? 5_000 : 15_000;
        }
        String options = System.getenv().getOrDefault("ARGOSY_JAVA_OPTS", "") + " "
                + SafepointLog.jvmOptions(clusterOptions.cluster(Map.of()).directory());
        try (ProcessCluster cluster = clusterOptions.cluster(Map.of("ARGOSY_JAVA_OPTS", options))) {
            cluster.start();
            try (ArgosyClient client = BacklogPreloader.client(cluster);
                    Producer producer = client.producer().build()) {
                Message message = Message.of(ClientPopulation.TOPIC, BacklogPreloader.smallBody());
                producer.send(message);
                Future<?> sends = timer.scheduleAtFixedRate(
                        () -> sendTenMessages(producer, message), 0, 50, TimeUnit.MILLISECONDS);
                System.out.println("warm-up");
                try (ClientPopulation population = new ClientPopulation(clients, timer)) {
                    population.connect(targetAddress(cluster), Duration.ofSeconds(seconds));
                }
                sampleReplicas(new ReplicaProcessMonitor(cluster));
                for (int round = 1; round <= rounds; round++) {
                    System.out.println("round " + round);
                    runRound(cluster);
                }
                sends.cancel(false);
            }
        }
        return failed ? 1 : 0;
    }

    private String targetAddress(ProcessCluster cluster) throws IOException, InterruptedException {
        return load == Load.namesrv
                ? cluster.endpoints()
                : cluster.replicaAddress(ReplicaProcessMonitor.leader(cluster));
    }

    private void sendTenMessages(Producer producer, Message message) {
        for (int i = 0; i < 10; i++) {
            var _ = producer.sendAsync(message).whenComplete((receipt, failure) -> {
                if (failure != null) {
                    failedSends.incrementAndGet();
                }
            });
        }
    }

    private void runRound(ProcessCluster cluster) throws IOException, InterruptedException {
        ReplicaProcessMonitor replicas = new ReplicaProcessMonitor(cluster);
        List<SafepointLog> logs = new ArrayList<>();
        for (int replica = 1; replica <= cluster.replicaCount(); replica++) {
            logs.add(new SafepointLog(cluster.directory(), ReplicaProcessMonitor.pid(cluster, "broker-" + replica)));
        }
        long namesrvPid = ReplicaProcessMonitor.pid(cluster, "namesrv");
        SafepointLog namesrvLog = new SafepointLog(cluster.directory(), namesrvPid);
        int leader = ReplicaProcessMonitor.leader(cluster);
        int follower = 1 + leader % cluster.replicaCount();
        long leadersBefore = ReplicaProcessMonitor.leaderChangesSeenBy(cluster, follower);
        boolean kills = load == Load.failover;

        try (ClientPopulation population = new ClientPopulation(clients, timer)) {
            long startNanos = System.nanoTime();
            population.connect(targetAddress(cluster), Duration.ofSeconds(seconds));
            double took = secondsSince(startNanos);
            long connected = population.connectedCount();
            report(
                    connected == clients && took <= seconds + OVERRUN_SECONDS_MAX,
                    "%d clients connected in %.1f s",
                    connected,
                    took);
            if (kills) {
                killLeader(cluster, leader, population);
            }
            sampleReplicas(replicas);
            long held = population.connectedCount();
            report(held == clients, "%d connections held", held);
        }
        sampleReplicas(replicas);

        // A split vote raises the term without electing a leader, so the term cannot count the leaders after a kill.
        long leaders = ReplicaProcessMonitor.leaderChangesSeenBy(cluster, follower) - leadersBefore;
        report(
                kills
                        ? leaders == 1 && replicas.exitedReplicas().equals(Integer.toString(leader))
                        : replicas.hadNoExitOrElection(),
                "leader was replica %d; new leaders: %d; new terms: %d; IDs of exited replicas: %s",
                leader,
                leaders,
                replicas.leaderChanges(),
                replicas.exitedReplicas());
        List<Long> pauses = new ArrayList<>();
        for (SafepointLog log : logs) {
            pauses.add(log.longestPauseMillis());
        }
        report(
                Collections.max(pauses) < PAUSE_MILLIS_MAX,
                "replicas: longest pause %s ms, heap [%s] MiB, peak resident [%s] MiB",
                pauses,
                replicas.formatHeapMib(),
                replicas.formatResidentMib());
        long namesrvKib = ReplicaProcessMonitor.peakRssKib(namesrvPid).orElse(0);
        report(
                namesrvKib > 0,
                "name server: longest pause %d ms, peak resident %d MiB",
                namesrvLog.longestPauseMillis(),
                namesrvKib / 1024);
        int unsent = failedSends.getAndSet(0);
        report(unsent == 0, "%d failed sends", unsent);
        if (kills) {
            cluster.restart(leader);
            PollingWaiter.await("the killed replica is ready", () -> cluster.isReady(leader));
        }
    }

    private void killLeader(ProcessCluster cluster, int leader, ClientPopulation population)
            throws IOException, InterruptedException {
        List<String> survivors = IntStream.rangeClosed(1, cluster.replicaCount())
                .filter(replica -> replica != leader)
                .mapToObj(cluster::replicaAddress)
                .toList();
        // The clients must reconnect during the election, which may be over by the time that a script returns.
        ProcessHandle.of(ReplicaProcessMonitor.pid(cluster, "broker-" + leader))
                .orElseThrow()
                .destroyForcibly();
        long startNanos = System.nanoTime();
        long sent = population.reconnectAndSend(survivors);
        double took = secondsSince(startNanos);
        report(took <= RESEND_SECONDS_MAX, "%d clients sent within %.1f s of the kill", sent, took);
    }

    private static void sampleReplicas(ReplicaProcessMonitor replicas) throws IOException, InterruptedException {
        replicas.sample();
        TimeUnit.SECONDS.sleep(KEEP_CONNECTED_SECONDS);
        replicas.sample();
    }

    private static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    private void report(boolean passed, String format, Object... values) {
        failed |= !passed;
        System.out.printf(Locale.ROOT, (passed ? "  ok      " : "  FAILED  ") + format + "%n", values);
    }
}
