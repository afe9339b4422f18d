package io.argosy.chaos.failover;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;

/** Three replicas of Argosy, Kafka or RocketMQ, controlled through the scripts in {@code benchmarks/systems}. */
final class ScriptedCluster {

    static final String ARGOSY = "argosy";
    static final String MACHINES = "machines";
    static final String KAFKA = "kafka";
    static final String ROCKETMQ = "rocketmq";

    private static final String SCRIPTS = "benchmarks/systems/";

    private final String system;
    private final Map<ClientFamily, String> endpoints = new EnumMap<>(ClientFamily.class);

    ScriptedCluster(String system) {
        this.system = system;
    }

    boolean isArgosy() {
        return system.equals(ARGOSY) || system.equals(MACHINES);
    }

    void start() throws IOException, InterruptedException {
        control(
                "start",
                switch (system) {
                    case KAFKA -> "default";
                    case ROCKETMQ -> "failover";
                    default -> "fsync";
                });
        for (ClientFamily family : ClientFamily.values()) {
            endpoints.put(family, control("endpoints", family.name()));
        }
    }

    String endpoints(ClientFamily family) {
        return Objects.requireNonNull(endpoints.get(family), "the cluster was not started");
    }

    void createTopic(String topic, boolean fifo) throws IOException, InterruptedException {
        control("create-topic", topic, Integer.toString(ClientAdapter.KEYS), fifo ? "fifo" : "normal");
    }

    /** Waits until all replicas serve, and returns the leader. */
    int awaitHealthyLeader() throws IOException, InterruptedException {
        return Integer.parseInt(control("await-healthy"));
    }

    String pid(int replica) throws IOException, InterruptedException {
        return control("pid", Integer.toString(replica));
    }

    void inject(ReplicaFailure failure, int replica) throws IOException, InterruptedException {
        switch (failure) {
            case KILL_LEADER, KILL_FOLLOWER, KILL_MACHINE -> control("kill", Integer.toString(replica));
            case FREEZE_LEADER, FREEZE_FOLLOWER -> run(SCRIPTS + "freeze.sh", "freeze", pid(replica));
            case CUT_LEADER, CUT_FOLLOWER -> run(SCRIPTS + "freeze.sh", "cut", pid(replica));
        }
    }

    void repair(ReplicaFailure failure, int replica) throws IOException, InterruptedException {
        switch (failure) {
            case KILL_LEADER, KILL_FOLLOWER, KILL_MACHINE -> control("restart", Integer.toString(replica));
            case FREEZE_LEADER, FREEZE_FOLLOWER -> run(SCRIPTS + "freeze.sh", "resume", pid(replica));
            case CUT_LEADER, CUT_FOLLOWER -> run(SCRIPTS + "freeze.sh", "reconnect", pid(replica));
        }
    }

    private String control(String... arguments) throws IOException, InterruptedException {
        return run(SCRIPTS + system + ".sh", arguments);
    }

    /** Runs a program that must succeed, and returns its output. */
    static String run(String program, String... arguments) throws IOException, InterruptedException {
        ProcessBuilder builder =
                new ProcessBuilder("timeout", "--foreground", "300", program).redirectError(Redirect.INHERIT);
        Collections.addAll(builder.command(), arguments);
        Process process = builder.start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
        if (process.waitFor() != 0) {
            throw new IOException(builder.command() + " exited with code " + process.exitValue() + ": " + output);
        }
        return output;
    }
}
