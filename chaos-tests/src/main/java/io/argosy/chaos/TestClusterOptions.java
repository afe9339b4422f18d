package io.argosy.chaos;

import io.argosy.embedded.topology.Topology;
import java.nio.file.Path;
import java.util.Map;
import picocli.CommandLine.Option;

/** The command-line options that locate a test run's cluster: installation, data directory and ports. */
public final class TestClusterOptions {

    private static final int REPLICAS = 3;

    @Option(names = "--home", required = true, description = "Source checkout or unpacked archive")
    private Path home = Path.of(".");

    @Option(names = "--dir", required = true, description = "Directory for the cluster. Its contents are deleted first")
    private Path folder = Path.of("data");

    @Option(names = "--base-port", required = true)
    private int basePort;

    public Path home() {
        return home;
    }

    /** Returns a cluster of three replicas, not yet started. */
    public ProcessCluster cluster(Map<String, String> environment) {
        return cluster(REPLICAS, environment);
    }

    /** Returns a cluster of several broker groups, not yet started. */
    public ProcessRunner runner(Topology topology, Map<String, String> environment) {
        return new ProcessRunner(topology, home, folder, basePort, environment);
    }

    /** Returns a cluster of the given size, not yet started. */
    public ProcessCluster cluster(int replicas, Map<String, String> environment) {
        return new ProcessCluster(home, folder, basePort, replicas, environment);
    }
}
