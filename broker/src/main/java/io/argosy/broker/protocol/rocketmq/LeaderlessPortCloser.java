package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.LeadershipView.View;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.wire.grpc.GrpcServerStart;
import io.grpc.Server;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the client port open only while this replica can reach a leader (D7). After five seconds without a leader, the
 * port closes and HTTP/2 GOAWAY moves clients to other replicas. The port reopens when a leader is known. A leader that
 * has lost its majority closes the port within a second if the other replicas can elect a successor.
 *
 * <p>The first opening can wait until the replica is known to lag little. Lag never closes the port, because that would
 * fail a RocketMQ client that is starting.
 */
public final class LeaderlessPortCloser implements AutoCloseable {

    /**
     * How long a former leader keeps its client port open after noticing that it cannot reach a majority. It notices
     * that after one election timeout, so the port closes within two seconds in total.
     */
    static final Duration ISOLATED_LEADER_CLOSE_DELAY = Duration.ofMillis(800);

    /** The grace period for in-flight calls when the port closes. Longer than any call's wait for a leader. */
    private static final long DRAIN_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final long REOPEN_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** How often a restarted replica checks whether it has caught up enough to open its client port. */
    private static final long CATCH_UP_CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final Logger log = LoggerFactory.getLogger(LeaderlessPortCloser.class);

    private final Function<InetSocketAddress, Server> serverFactory;
    private final LeadershipView leadership;
    private final StartupCatchUpStatus catchUpStatus;
    private final BooleanSupplier othersCanElectLeader;
    private final Duration leaderlessTimeMax;
    private final Runnable endStreams;
    private final MonotonicScheduler timers;
    private final CompletableFuture<Void> firstOpening = new CompletableFuture<>();

    // The following fields are guarded by this, because start(), close() and timer actions run on different threads.
    private InetSocketAddress address;
    private Optional<Server> openServer = Optional.empty();
    private final List<Server> closingServers = new ArrayList<>();
    private OptionalLong leaderlessSinceNanos = OptionalLong.empty();
    private OptionalLong termAsLeader = OptionalLong.empty();
    private Optional<MonotonicScheduler.Handle> nextCheck = Optional.empty();
    private boolean stopped;

    /**
     * @param serverFactory builds an unstarted server for an address; a server can be started only once
     * @param othersCanElectLeader whether the other replicas are enough to elect a leader
     * @param endStreams ends the long-lived streams when the port closes
     */
    LeaderlessPortCloser(
            InetSocketAddress address,
            Function<InetSocketAddress, Server> serverFactory,
            LeadershipView leadership,
            StartupCatchUpStatus catchUpStatus,
            BooleanSupplier othersCanElectLeader,
            Duration leaderlessTimeMax,
            Runnable endStreams,
            MonotonicScheduler timers) {
        this.address = address;
        this.serverFactory = serverFactory;
        this.leadership = leadership;
        this.catchUpStatus = catchUpStatus;
        this.othersCanElectLeader = othersCanElectLeader;
        this.leaderlessTimeMax = leaderlessTimeMax;
        this.endStreams = endStreams;
        this.timers = timers;
    }

    /** @throws IOException if the port cannot be bound */
    public synchronized void start() throws IOException {
        Server server = GrpcServerStart.start(serverFactory.apply(address));
        openServer = Optional.of(server);
        // Replace port 0 with the bound port, so that reopening uses the same port.
        address = new InetSocketAddress(address.getAddress(), server.getPort());
        firstOpening.complete(null);
        watchLeadership();
    }

    /**
     * Like {@link #start}, but opens the port only once this replica leads or lags little. The port must not be 0.
     *
     * @throws IOException if the port cannot be bound now
     */
    synchronized void startClosed() throws IOException {
        // Unlike a server socket, this one accepts no connection.
        try (Socket probe = new Socket()) {
            probe.setReuseAddress(true);
            probe.bind(address);
        }
        watchLeadership();
    }

    /** Completes when the port first opens or is closed permanently. Fails if the port cannot be bound then. */
    CompletableFuture<Void> firstOpening() {
        return firstOpening;
    }

    private void watchLeadership() {
        leadership.onChange(() -> timers.schedule(0, this::openOrClosePort));
        openOrClosePort();
    }

    public synchronized int port() {
        return address.getPort();
    }

    /** Returns whether clients can connect now. */
    public synchronized boolean isOpen() {
        return openServer.isPresent();
    }

    /** Closes the port permanently and sends GOAWAY on open connections. In-flight calls may finish. */
    @Override
    public synchronized void close() {
        stopped = true;
        firstOpening.complete(null);
        closePort();
    }

    /** Waits at most the given time for in-flight calls to finish. Call this after {@link #close}. */
    void awaitDrained(Duration timeout) throws InterruptedException {
        List<Server> draining;
        synchronized (this) {
            draining = List.copyOf(closingServers);
        }
        for (Server server : draining) {
            if (!server.awaitTermination(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
                log.info("requests are still in flight port={} waitedMillis={}", port(), timeout.toMillis());
            }
        }
    }

    /** Closes the port like {@link #close}, and cancels the in-flight calls. */
    synchronized void closeNow() {
        close();
        closingServers.forEach(Server::shutdownNow);
        closingServers.clear();
    }

    /**
     * Opens or closes the client port, depending on whether a leader is known and this replica has caught up. Runs only
     * after a leadership change or at a deadline, so an idle broker does not wake up.
     */
    private synchronized void openOrClosePort() {
        if (stopped) {
            return;
        }
        View view = leadership.view();
        if (view.isLeader()) {
            termAsLeader = OptionalLong.of(view.term());
        }
        if (view.isLeader() || view.leader().isPresent()) {
            leaderlessSinceNanos = OptionalLong.empty();
            if (!firstOpening.isDone()) {
                if (view.isLeader() || !catchUpStatus.mayBeFarBehind()) {
                    openForTheFirstTime();
                }
            } else if (openServer.isEmpty()) {
                reopen(view);
            }
            if (!catchUpStatus.isCaughtUp() || !firstOpening.isDone()) {
                scheduleCheck(CATCH_UP_CHECK_INTERVAL_NANOS);
            }
            return;
        }
        long nowNanos = timers.nanoTime();
        if (leaderlessSinceNanos.isEmpty()) {
            leaderlessSinceNanos = OptionalLong.of(nowNanos);
        }
        // If this replica was the leader of the current term and has stepped down, it cannot reach a majority. Had
        // another replica been elected instead, the term would have changed.
        boolean lostTheOthers =
                termAsLeader.equals(OptionalLong.of(view.term())) && othersCanElectLeader.getAsBoolean();
        Duration timeout = lostTheOthers ? ISOLATED_LEADER_CLOSE_DELAY : leaderlessTimeMax;
        long leftNanos = leaderlessSinceNanos.getAsLong() + timeout.toNanos() - nowNanos;
        if (leftNanos > 0) {
            scheduleCheck(leftNanos);
        } else if (openServer.isPresent()) {
            log.warn(
                    "client port closed, no leader since millis={} lostTheOthers={} port={}",
                    timeout.toMillis(),
                    lostTheOthers,
                    address.getPort());
            closePort();
        }
    }

    private void scheduleCheck(long nanos) {
        nextCheck.ifPresent(MonotonicScheduler.Handle::cancel);
        nextCheck = Optional.of(timers.schedule(nanos, this::openOrClosePort));
    }

    private void openForTheFirstTime() {
        try {
            openServer = Optional.of(GrpcServerStart.start(serverFactory.apply(address)));
            log.info("client port open port={}", address.getPort());
            firstOpening.complete(null);
        } catch (IOException | RuntimeException e) {
            log.error("client port cannot be opened port={}", address.getPort(), e);
            stopped = true;
            firstOpening.completeExceptionally(e);
        }
    }

    private void reopen(View view) {
        try {
            openServer = Optional.of(GrpcServerStart.start(serverFactory.apply(address)));
            log.info("client port open again port={} term={}", address.getPort(), view.term());
        } catch (IOException e) {
            // The previous listening socket may not be released yet.
            log.warn("client port cannot be opened port={} cause={}", address.getPort(), e.toString());
            scheduleCheck(REOPEN_RETRY_NANOS);
        }
    }

    private void closePort() {
        openServer.ifPresent(server -> {
            server.shutdown();
            endStreams.run();
            closingServers.add(server);
            timers.schedule(DRAIN_TIMEOUT_NANOS, () -> onDrained(server));
        });
        openServer = Optional.empty();
    }

    private synchronized void onDrained(Server server) {
        server.shutdownNow();
        closingServers.remove(server);
    }
}
