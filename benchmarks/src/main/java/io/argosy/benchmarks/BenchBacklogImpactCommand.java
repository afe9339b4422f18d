package io.argosy.benchmarks;

import java.nio.file.Files;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code argosy bench mixed} command, which measures sends while consumers read a large backlog. */
@Command(
        name = "mixed",
        description = "Measures a producer that sends at a fixed rate while consumers read a backlog that is"
                + " larger than memory.",
        footer = "argosy bench mixed --rate 5000 --backlog-gb 10")
final class BenchBacklogImpactCommand extends BaseBenchmarkCommand.WithTarget {

    private static final double BYTES_PER_GIGABYTE = 1e9;
    private static final double BACKLOG_GIGABYTES_MAX = 50;
    private static final double FREE_DISK_FRACTION = 0.6;
    private static final int REPLICAS = 3;

    @Option(names = "--rate", defaultValue = "10000", description = "Messages to produce per second (default: 10000)")
    private double rate;

    @Option(
            names = "--backlog-gb",
            defaultValue = "0",
            description = "Total body size of the backlog in GB (default: 0, which means 50 GB). The default size is"
                    + " reduced if three replicas of the backlog would fill more than 60 %% of the free disk space")
    private double backlogGigabytes;

    @Option(
            names = "--in-flight",
            defaultValue = "0",
            description =
                    "Maximum in-flight messages while filling the backlog. With 0, the client's own limit applies")
    private int inFlight;

    @Override
    public Integer call() throws Exception {
        double free =
                Files.getFileStore(benchmarkOptions.directoryOnServerDisk()).getUsableSpace() / BYTES_PER_GIGABYTE;
        double gigabytes = backlogGigabytes > 0
                ? backlogGigabytes
                : Math.min(BACKLOG_GIGABYTES_MAX, free * FREE_DISK_FRACTION / REPLICAS);
        SendTargetSelector topic = topicOptions.sendTargetSelector();
        SendTargetSelector backlog = SendTargetSelector.of(topic.topic(0) + "-backlog", topic.queues());
        LoadGenerator.LoadProfile paced = LoadGenerator.LoadProfile.paced(topic, topicOptions.sizeBytes(), rate);
        LoadGenerator.LoadProfile fill = LoadGenerator.LoadProfile.unthrottled(
                        backlog, topicOptions.sizeBytes(), 1, inFlight)
                .withLimit((long) (gigabytes * BYTES_PER_GIGABYTE / topicOptions.sizeBytes()));
        Map<String, String> parameters = topicOptions.parameters();
        parameters.put("ratePerSecond", Double.toString(rate));
        parameters.put("backlogGigabytes", Double.toString(gigabytes));
        return benchmarkOptions.run(parameters, on -> new BacklogImpactBenchmark(on).run(paced, fill));
    }
}
