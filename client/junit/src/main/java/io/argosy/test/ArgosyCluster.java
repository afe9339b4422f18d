package io.argosy.test;

import io.argosy.client.ArgosyAdmin;
import io.argosy.client.ArgosyClient;
import io.argosy.client.TopicOptions;
import io.argosy.embedded.DevCluster;
import io.argosy.embedded.DevPorts;
import io.argosy.embedded.EmbeddedBrokerGroup;
import io.argosy.embedded.PortBlockReservation;
import io.argosy.embedded.Superuser;
import io.argosy.server.process.ServerStartException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * A cluster for tests: a name server and replicas 1, 2 and 3 in this process, on loopback, with their data in a
 * temporary directory. Tests get one from {@link ArgosyTest}, or {@link #start()} their own. Thread-safe.
 *
 * <p>A fatal server failure does not end the process. Instead, every later method that needs the servers throws an
 * {@link AssertionError} with that failure. Methods that need a leader wait for an election, and throw an
 * {@link IllegalStateException} while two replicas are down.
 */
public final class ArgosyCluster implements AutoCloseable {

    private static final String USER = "test";

    /**
     * The request timeout of the clients that this class creates for its own use. It is longer than the default, to
     * allow for a busy machine.
     */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

    private final Path directory;
    private final DevCluster devCluster;
    private final Superuser user;
    private final String kafkaBootstrapServers;
    /** Completes with the first fatal failure of a server. */
    private final CompletableFuture<Throwable> failure;

    private final Thread shutdownHook = new Thread(this::shutDown, "argosy-test-exit");
    private volatile boolean failureReported;
    private boolean stopped;

    private ArgosyCluster(Path directory, DevCluster devCluster, CompletableFuture<Throwable> failure) {
        this.directory = directory;
        this.devCluster = devCluster;
        this.failure = failure;
        this.user = Superuser.create(USER, devCluster.awaitReady().replicas());
        this.kafkaBootstrapServers = devCluster.kafkaBootstrapServers();
    }

    /**
     * Starts a cluster, and returns when clients can use it. The caller must close it.
     *
     * @throws IllegalStateException if the cluster cannot start; no servers or files are left behind
     */
    public static ArgosyCluster start() {
        return start(UnaryOperator.identity());
    }

    /** Starts a cluster on the reserved ports, or on other free ports if any reserved port is in use. */
    static ArgosyCluster startOnReservedPorts(PortBlockReservation reservation) {
        return start(free -> reservation.ports().areFree() ? reservation.ports() : free);
    }

    private static ArgosyCluster start(UnaryOperator<DevPorts> ports) {
        Path directory = newDirectory();
        try {
            return start(directory, ports);
        } catch (RuntimeException | Error e) {
            delete(directory);
            if (e instanceof ServerStartException) {
                throw new IllegalStateException("the cluster cannot start: " + e.getMessage(), e);
            }
            throw e;
        }
    }

    private static ArgosyCluster start(Path directory, UnaryOperator<DevPorts> ports) {
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        DevCluster servers =
                DevCluster.startOnFreePorts(directory, ports, (exitCode, cause) -> failure.complete(cause));
        try {
            ArgosyCluster cluster = new ArgosyCluster(directory, servers, failure);
            Runtime.getRuntime().addShutdownHook(cluster.shutdownHook);
            return cluster;
        } catch (RuntimeException | Error e) {
            servers.close();
            throw e;
        }
    }

    /** Returns the name server's address for Argosy and RocketMQ clients. No credentials are needed. */
    public String endpoints() {
        return devCluster.endpoints();
    }

    /** Returns {@code bootstrap.servers} for Kafka clients: the addresses of all replicas. No credentials are needed. */
    public String kafkaBootstrapServers() {
        return kafkaBootstrapServers;
    }

    /** Returns a client builder with the cluster's endpoints and clock, and with the credentials of a superuser. */
    public ArgosyClient.Builder client() {
        return ArgosyClient.builder().endpoints(endpoints()).clock(clock()).accessKey(user.name(), user.secret());
    }

    /** Returns the cluster's wall clock, which is the system time plus all time added with {@link #advanceTime}. */
    public InstantSource clock() {
        return devCluster.replicas().clock();
    }

    /**
     * Returns the bodies of all messages in the topic as UTF-8 strings, whether or not they were consumed. They are
     * sorted oldest first; within one millisecond, only messages of the same queue are in order. Delayed messages that
     * are not yet due and uncommitted transactional messages are not included.
     *
     * @throws IllegalArgumentException if the topic does not exist
     */
    public List<String> bodies(String topic) {
        try (ArgosyClient client = newClient()) {
            return TopicBodyReader.readBodies(topic, client);
        }
    }

    /**
     * Creates a topic if it does not exist. Without this call, the first message creates the topic. For more options,
     * use the client's {@code admin()}.
     *
     * @throws IllegalStateException if the topic exists with another type
     */
    public void createTopic(String name, TopicOptions.Type type) {
        try (ArgosyClient client = newClient()) {
            ArgosyAdmin admin = client.admin();
            if (!admin.createTopic(name, new TopicOptions().type(type))) {
                admin.describeTopic(name).filter(topic -> topic.type() != type).ifPresent(topic -> {
                    throw new IllegalStateException("topic '" + name + "' exists, and is " + topic.type()
                            + ": give each test topics of its own");
                });
            }
        }
    }

    /** Waits for a leader and returns a new client. An existing client could have cached stale topic routes. */
    private ArgosyClient newClient() {
        leader();
        return client().requestTimeout(REQUEST_TIMEOUT).build();
    }

    /** Returns the ID of the leader, waiting for an election if necessary. */
    public int leader() {
        return replicas().leader();
    }

    /**
     * {@link #kill Kills} the leader. Does not wait for the election, so that the application experiences the failover.
     *
     * @return the ID of the killed replica, for {@link #start(int)}
     * @throws IllegalStateException if a replica is already down, so that no new leader could be elected
     */
    public int killLeader() {
        return replicas().killLeader();
    }

    /**
     * Stops a replica abruptly, as a crash would: it transfers no leadership and completes no request. Its data is
     * kept. With two replicas down, the cluster accepts no messages.
     *
     * @param id the replica ID: 1, 2 or 3
     * @throws IllegalStateException if the replica is already down
     */
    public void kill(int id) {
        replicas().kill(id);
    }

    /**
     * Restarts a killed replica with its data and ports. Returns once it has caught up, or immediately if both other
     * replicas are down.
     *
     * @throws IllegalStateException if the replica is running or cannot start
     */
    public void start(int id) {
        try {
            replicas().start(id);
        } catch (ServerStartException e) {
            throw new IllegalStateException("replica " + id + " cannot start: " + e.getMessage(), e);
        }
    }

    /**
     * Advances the cluster's clock by the given time. When this method returns, the delayed messages that became due
     * are in their topics, and messages past their retention are deleted. Message leases and retry delays no longer
     * than {@code time} have expired, and so have times to live and deduplication windows.
     * Status checks for open transactions follow shortly afterward. Connections, long
     * polls, timeouts and elections still use real time.
     *
     * @throws IllegalArgumentException if the time is negative, or the clock would be advanced by more than 50 years in
     *     total
     */
    public void advanceTime(Duration time) {
        replicas().advanceTime(time);
    }

    /** @deprecated Use {@link #advanceTime}. */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // The public API does not depend on Error Prone's annotations.
    public void pass(Duration time) {
        advanceTime(time);
    }

    EmbeddedBrokerGroup replicas() {
        requireNoFailure();
        return devCluster.replicas();
    }

    Path directory() {
        return directory;
    }

    /** Returns whether a failure, a clock change or a killed replica makes the cluster unfit for another test class. */
    boolean isUnfitForReuse() {
        EmbeddedBrokerGroup replicas = devCluster.replicas();
        return failure.isDone()
                || !replicas.timeAdvanced().isZero()
                || !replicas.dead().isEmpty();
    }

    void requireNoFailure() {
        if (failure.isDone()) {
            failureReported = true;
            throw new AssertionError("a server of the cluster failed: " + failure.join(), failure.join());
        }
    }

    /**
     * Throws an {@code AssertionError} if a server has failed and that failure has not been thrown yet, for example
     * because it happened after the last test.
     */
    void reportFailureOnce() {
        if (!failureReported) {
            requireNoFailure();
        }
    }

    /**
     * Stops the servers and deletes their data. {@link ArgosyTest} does this for the clusters that it provides.
     *
     * @throws AssertionError if a server has failed and no other method has reported it
     */
    @Override
    public void close() {
        boolean untold = failure.isDone() && !failureReported;
        shutDown();
        try {
            Runtime.getRuntime().removeShutdownHook(shutdownHook);
        } catch (IllegalStateException exiting) {
            // The JVM is already exiting. The shutdown hook may still run, but the cluster is already stopped.
        }
        if (untold) {
            requireNoFailure();
        }
    }

    private synchronized void shutDown() {
        if (!stopped) {
            stopped = true;
            devCluster.close();
            delete(directory);
        }
    }

    private static Path newDirectory() {
        try {
            return Files.createTempDirectory("argosy-test-");
        } catch (IOException e) {
            throw new IllegalStateException(
                    "the cluster cannot start: it needs a directory in " + System.getProperty("java.io.tmpdir")
                            + "; -Djava.io.tmpdir=DIRECTORY selects another location",
                    e);
        }
    }

    private static void delete(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete the cluster's data in " + directory, e);
        }
    }
}
