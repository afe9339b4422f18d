package io.argosy.chaos.order;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.ProcessRunner;
import io.argosy.chaos.RemotingProgramCommand;
import io.argosy.chaos.ScenarioReport;
import io.argosy.chaos.TestClusterOptions;
import io.argosy.embedded.topology.Topology;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Injects the faults that could change the queue list of an ordered topic. The seed selects the replaced replica. */
@Command(name = "key-order", mixinStandardHelpOptions = true)
public final class KeyOrderRun implements Callable<Integer> {
    private static final int OUTAGE_SECONDS_MIN = 15;
    /** The ports of replica 4 belong to the second broker group. */
    private static final int NEW_REPLICA = 5;

    private final KeyOrderChecker checker = new KeyOrderChecker();
    private final ScenarioReport report;

    @Mixin
    private TestClusterOptions clusterOptions = new TestClusterOptions();

    @Option(names = "--seconds", defaultValue = "60", description = "Duration of the outage, at least 15")
    private int seconds;

    @Option(names = "--rate", defaultValue = "300", description = "Maximum messages per second")
    private int rate;

    @Option(names = "--seed", defaultValue = "1")
    private long seed;

    public KeyOrderRun(PrintStream out) {
        report = new ScenarioReport("S18", out);
    }

    public static void main(String[] args) {
        System.exit(new CommandLine(new KeyOrderRun(System.out)).execute(args));
    }

    @Override
    public Integer call() throws IOException {
        if (!RemotingProgramCommand.isAvailable(clusterOptions.home())) {
            report.print("S18 needs the libraries of the RocketMQ remoting client; scripts/verify.sh fetches them");
            return 2;
        }
        report.print("S18, an ordered topic on two broker groups; seed " + seed);
        Map<String, String> environment = Map.of("ARGOSY_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
        try (ProcessRunner runner = clusterOptions.runner(Topology.ofReplicas(3, 1), environment)) {
            ProcessCluster first = runner.firstGroup();
            Path directory = first.directory();
            runner.createGroups();
            try (KeyOrderWorkload load = new KeyOrderWorkload(clusterOptions.home(), first, checker)) {
                load.run("updateTopic");
                load.run("consume", "live");
                load.run("consume", "live");
                load.run("send", Integer.toString(rate));
                load.awaitSends("g1", "g2");
                injectFaults(first, runner.group("g2"), load);
                load.run("stop");
                // Only a consumer that lags reliably receives a moved key out of order.
                load.run("consume", "late");
                for (String group : List.of("live", "late")) {
                    report.require(load.receivesAll(group), "consumer group " + group + " missed messages");
                }
            }
            report.print(checker.totals().stored() + " acknowledged; affected keys: " + checker.violations());
            checker.violationExamples().forEach(report::print);
            return report.finish(directory, seed, checker.violations(), checker.totals()) ? 0 : 1;
        }
    }

    private void injectFaults(ProcessCluster first, ProcessCluster second, KeyOrderWorkload load) {
        first.replaceReplica(1 + Math.floorMod(seed, first.replicaCount()), NEW_REPLICA);
        afterFault("MEMBERS", "a replica of g1 was replaced", load, "g1", "g2");
        first.restartNameServers();
        afterFault("NAMESRV", "the name server was restarted", load, "g1", "g2");
        second.kill(1);
        PollingWaiter.pause(1_000L * Math.max(OUTAGE_SECONDS_MIN, seconds));
        afterFault("KILL", "g2 was killed", load, "g1");
        first.restartNameServers();
        afterFault("NAMESRV", "the name server was restarted without g2", load, "g1");
        second.restart(1);
        load.awaitSends("g1", "g2");
    }

    private void afterFault(String kind, String description, KeyOrderWorkload load, String... runningGroups) {
        report.countFault(kind);
        load.awaitSends(runningGroups);
        report.print(description + "; affected keys so far: " + checker.violations());
    }
}
