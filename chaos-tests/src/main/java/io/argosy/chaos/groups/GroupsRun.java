package io.argosy.chaos.groups;

import static io.argosy.chaos.groups.BrokerGroupHistoryChecker.STALE_ROUTE_MILLIS;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.chaos.NodeJsScriptRunner;
import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.ProcessCluster.ScriptResult;
import io.argosy.chaos.ProcessRunner;
import io.argosy.chaos.RemotingProgramCommand;
import io.argosy.chaos.RunDirectoryCleaner;
import io.argosy.chaos.ScenarioReport;
import io.argosy.chaos.TestClusterOptions;
import io.argosy.chaos.groups.BrokerGroupHistoryChecker.ConsumerType;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.Transaction;
import io.argosy.embedded.topology.Topology;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * A chaos test with two broker groups. First it kills and restarts one broker group. Then it drains and removes a
 * broker group that holds unread messages, delayed messages and open transactions. All client types send and consume
 * throughout. The seed determines which broker groups are affected, and when.
 */
@Command(name = "groups", mixinStandardHelpOptions = true)
public final class GroupsRun implements Callable<Integer> {
    private static final String BACKLOG_TOPIC = "backlog";
    private static final List<String> GROUP_NAMES = List.of("g1", "g2");
    private static final int GROUP_OUTAGE_SECONDS_MIN = 15;
    private static final int DELAYED_MESSAGES_MAX = 10_000;
    private static final int TRANSACTIONS = 100;
    private static final int EXIT_REJECTED = 4;

    /**
     * How long the test waits for consumers to receive all outstanding messages. Consumers that use RocketMQ's remoting
     * protocol need a minute to rediscover a restarted broker group.
     */
    private static final Duration RECEIVE_TIMEOUT = Duration.ofMinutes(3);

    private final PrintStream out;
    private final ScenarioReport report;

    @Mixin
    private TestClusterOptions clusterOptions = new TestClusterOptions();

    @Option(
            names = "--seconds",
            defaultValue = "60",
            description = "Seconds for which a broker group stays down, at least 15")
    private int seconds;

    @Option(names = "--rate", defaultValue = "300", description = "Messages per second for each client")
    private int rate;

    @Option(names = "--seed", defaultValue = "1")
    private long seed;

    @Option(
            names = "--unread",
            defaultValue = "100000",
            description = "Number of unread messages in the broker group that is drained")
    private int unread;

    /**
     * The longest time that a client may go without an acknowledged send. The default is shorter than the downtime of
     * the killed broker group, so a client that waits for that group instead of failing over fails the test.
     */
    @Option(
            names = "--max-gap",
            defaultValue = "10000",
            description = "Maximum allowed gap between two acknowledgements of a client, in milliseconds")
    private long gapMillisMax;

    /** @param out the stream for progress and the final result */
    public GroupsRun(PrintStream out) {
        this.out = out;
        this.report = new ScenarioReport("S15", out);
    }

    public static void main(String[] args) {
        System.exit(new CommandLine(new GroupsRun(System.out)).execute(args));
    }

    @Override
    public Integer call() throws Exception {
        Map<String, String> environment = Map.of("ARGOSY_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
        try (ProcessRunner runner = clusterOptions.runner(Topology.ofReplicas(1, 1), environment)) {
            ProcessCluster first = runner.firstGroup();
            Path directory = Files.createDirectories(first.directory().toAbsolutePath());
            RunDirectoryCleaner.delete(directory.resolve("report.html"));
            RunDirectoryCleaner.delete(directory.resolve("result.json"));
            out.printf(
                    Locale.ROOT,
                    "S15, two broker groups: one is killed entirely, one is drained and removed%nseed %d, %d messages/s of each client%n",
                    seed,
                    rate);
            runner.createGroups();
            first.runCli("topic", "create", MixedClientWorkload.TOPIC, "--queues", "8", "--groups", "2");
            return reportVerdict(run(GROUP_NAMES.stream().map(runner::group).toList(), directory), directory) ? 0 : 1;
        }
    }

    private BrokerGroupHistoryChecker run(List<ProcessCluster> groups, Path directory) throws Exception {
        ProcessCluster tools = groups.get(0);
        Set<ConsumerType> readers = EnumSet.allOf(ConsumerType.class);
        if (!RemotingProgramCommand.isAvailable(clusterOptions.home())) {
            readers.remove(ConsumerType.CLASSIC);
            report.print("SKIPPED: the remoting client, whose libraries scripts/verify.sh fetches");
        }
        BrokerGroupHistoryChecker checker = new BrokerGroupHistoryChecker(readers, gapMillisMax);
        try (ArgosyClient client =
                        ArgosyClient.builder().endpoints(tools.endpoints()).build();
                MixedClientWorkload load = new MixedClientWorkload(checker, tools.endpoints(), directory, rate)) {
            // Start the consumer that uses RocketMQ's remoting client before any producer. That client starts reading
            // at the end of each queue unless the queue is new, so it would miss earlier messages.
            if (readers.contains(ConsumerType.CLASSIC)) {
                load.startRemotingClients(clusterOptions.home());
            }
            if (NodeJsScriptRunner.canRun(clusterOptions.home())) {
                load.startNodeJsSender(clusterOptions.home());
            } else {
                report.print("SKIPPED: the Node.js client, which needs node, npm and the source tree");
            }
            load.startArgosyClients(client);
            load.startGrpcClients();
            awaitSends(checker, load);

            SplittableRandom random = new SplittableRandom(seed);
            int killed = random.nextInt(groups.size());
            int drained = random.nextInt(groups.size());
            PollingWaiter.pause(2_000 + random.nextInt(3_000));
            killGroup(groups.get(killed), GROUP_NAMES.get(killed), checker);
            drainGroup(tools, GROUP_NAMES.get(drained), client, load, checker);
            groups.get(drained).kill(1);
            awaitSends(checker, load);
            expectExitCode(0, "cluster status", tools.cliResult(withTimeoutOption("cluster", "status")));

            load.stopSending();
            boolean _ = PollingWaiter.waitUntil(RECEIVE_TIMEOUT, () -> allConsumedBefore(checker, Long.MAX_VALUE));
        }
        return checker;
    }

    /** Appends a longer timeout to a CLI command, because the default is too short on a busy machine. */
    private static String[] withTimeoutOption(String... words) {
        return Stream.concat(Stream.of(words), Stream.of("--timeout", "1m")).toArray(String[]::new);
    }

    private static void awaitSends(BrokerGroupHistoryChecker checker, MixedClientWorkload load) {
        long now = System.currentTimeMillis();
        PollingWaiter.await("each client sends", () -> checker.enoughSendersAckedSince(load.senders(), now));
    }

    /**
     * Returns whether all messages acknowledged before the given time have been consumed. Sleeps for a second first,
     * because callers poll this method and each call blocks the producers while it scans all messages.
     */
    private static boolean allConsumedBefore(BrokerGroupHistoryChecker checker, long beforeMillis) {
        PollingWaiter.pause(1_000);
        return checker.allConsumedBefore(beforeMillis);
    }

    private void killGroup(ProcessCluster group, String name, BrokerGroupHistoryChecker checker) {
        checker.onKillStarted(System.currentTimeMillis());
        group.kill(1);
        report.countFault("KILL");
        checker.onGroupDown(System.currentTimeMillis());
        report.print(name + " is killed");
        PollingWaiter.pause(1_000L * Math.max(GROUP_OUTAGE_SECONDS_MIN, seconds));
        group.restart(1);
        long back = System.currentTimeMillis();
        checker.onGroupUp(back);
        report.print(name + " is back");
        if (PollingWaiter.waitUntil(RECEIVE_TIMEOUT, () -> allConsumedBefore(checker, back))) {
            report.print("all that was sent until then is read");
        } else {
            report.require(
                    false,
                    "what was sent before " + name + " was back was not read within " + RECEIVE_TIMEOUT.toSeconds()
                            + " s");
        }
    }

    private void drainGroup(
            ProcessCluster tools,
            String name,
            ArgosyClient client,
            MixedClientWorkload load,
            BrokerGroupHistoryChecker checker)
            throws IOException {
        tools.runCli("topic", "create", BACKLOG_TOPIC, "--queues", "8", "--broker-group", name);
        List<Transaction> open = sendBacklog(client, checker);
        report.print(tools.runCli("broker-group", "drain", name));
        long drainedMillis = System.currentTimeMillis();
        checker.onGroupDrained(name, drainedMillis);
        report.print(tools.runCli("broker-group", "list"));
        String[] remove = withTimeoutOption("broker-group", "remove", name, "--yes");
        expectExitCode(EXIT_REJECTED, "the first remove", tools.cliResult(remove));

        load.restartNodeJsClient(clusterOptions.home());
        MixedClientWorkload.startConsumer(client, "late", BACKLOG_TOPIC, checker);
        for (int i = 0; i < open.size(); i++) {
            if (i % 2 == 0) {
                open.get(i).commit();
                checker.onBacklogMessage("transaction-" + i, 0, System.currentTimeMillis());
            } else {
                open.get(i).rollback();
                checker.rolledBack("transaction-" + i);
            }
        }
        // Wait beyond the route refresh interval, to detect a client that keeps sending to the drained broker group.
        PollingWaiter.pause(drainedMillis + STALE_ROUTE_MILLIS + 5_000 - System.currentTimeMillis());
        Duration timeout = RECEIVE_TIMEOUT.plusMillis(unread);
        boolean unused =
                PollingWaiter.waitUntil(timeout, () -> allConsumedBefore(checker, drainedMillis + STALE_ROUTE_MILLIS));
        // The removal is rejected until consumers have committed their offsets, which they do with a delay.
        ScriptResult[] last = new ScriptResult[1];
        unused = PollingWaiter.waitUntil(Duration.ofMinutes(1), () -> {
            last[0] = tools.cliResult(remove);
            return last[0].exitCode() != EXIT_REJECTED;
        });
        expectExitCode(0, "the last remove", last[0]);
        report.countFault("MEMBERS");
    }

    /** Sends normal, delayed and half messages to a topic without consumers, and returns the open transactions. */
    private List<Transaction> sendBacklog(ArgosyClient client, BrokerGroupHistoryChecker checker) {
        Producer producer = client.producer().build();
        int delayed = Math.min(DELAYED_MESSAGES_MAX, unread / 10);
        for (int i = 0; i < unread; i++) {
            sendBacklog(producer, "unread-" + i, 0, checker);
        }
        producer.flush();
        long firstMillis = System.currentTimeMillis() + 25_000;
        for (int i = 0; i < delayed; i++) {
            sendBacklog(producer, "delayed-" + i, firstMillis + 15_000L * i / delayed, checker);
        }
        producer.flush();
        List<Transaction> open = new ArrayList<>();
        for (int i = 0; i < TRANSACTIONS; i++) {
            open.add(producer.sendInTransaction(Message.of(BACKLOG_TOPIC, ("transaction-" + i).getBytes(UTF_8))));
        }
        report.print(String.format(
                Locale.ROOT,
                "%,d unread messages, %,d delayed ones, %d open transactions",
                unread,
                delayed,
                TRANSACTIONS));
        return open;
    }

    private static void sendBacklog(Producer producer, String body, long dueMillis, BrokerGroupHistoryChecker checker) {
        Message.Builder message = Message.builder(BACKLOG_TOPIC, body.getBytes(UTF_8));
        if (dueMillis > 0) {
            message.deliverAt(Instant.ofEpochMilli(dueMillis));
        }
        var _ = producer.sendAsync(message.build()).whenComplete((receipt, failure) -> {
            if (failure == null) {
                checker.onBacklogMessage(body, dueMillis, System.currentTimeMillis());
            } else {
                checker.onSendFailed(BACKLOG_TOPIC, failure.toString());
            }
        });
    }

    private void expectExitCode(int exitCode, String what, ScriptResult result) {
        report.print(what + " ends with " + result.exitCode() + ": "
                + result.output().strip());
        report.require(
                result.exitCode() == exitCode, what + " ended with " + result.exitCode() + ", not with " + exitCode);
    }

    /** Prints the result, writes {@code result.json}, and returns whether the run passed. */
    private boolean reportVerdict(BrokerGroupHistoryChecker checker, Path directory) throws IOException {
        BrokerGroupHistoryChecker.CheckResult verdict = checker.verdict();
        out.printf(Locale.ROOT, "%n%-8s %12s %7s %15s%n", "client", "acknowledged", "failed", "longest gap, ms");
        checker.senders()
                .forEach((name, sender) -> out.printf(
                        Locale.ROOT,
                        "%-8s %,12d %,7d %,15d%n",
                        name,
                        sender.ackCount,
                        sender.failedSends,
                        sender.longestAckGapMillis));
        out.printf(
                Locale.ROOT,
                "%nstored twice: %d; stored in the drained group too late: %d; violated guarantees: %s%n",
                verdict.duplicates(),
                verdict.lateSendsToDrainedGroup(),
                verdict.anomalies().isEmpty() ? "none" : verdict.anomalies());
        verdict.violationExamples().forEach(out::println);
        report.require(verdict.passed(), "the history of the clients violates the rules of this scenario");
        long stored = checker.ackedCount();
        long failed = verdict.failedSends();
        var totals = new ScenarioReport.Totals(stored + failed, stored, verdict.duplicates(), failed);
        return report.finish(directory, seed, verdict.anomalies(), totals);
    }
}
