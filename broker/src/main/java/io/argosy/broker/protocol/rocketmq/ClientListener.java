package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.core.Leadership;
import io.argosy.broker.leader.core.Leadership.View;
import io.argosy.broker.leader.core.Timers;
import io.grpc.Server;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the client port open while this replica can bring calls to a leader. A replica that was without one for five
 * seconds says GOAWAY, so that its clients move to others, and opens the port again when it has one (D7). One that led
 * and has lost the others does so within a second, if they may have a leader already. While a replica that was started
 * lacks much of what the group has, the port is closed, too.
 */
public final class ClientListener implements AutoCloseable {

    /** Without a leader before the port is closed; elections take far less. */
    static final Duration PATIENCE = Duration.ofSeconds(5);

    /**
     * The same for a replica that led until it no longer heard from a majority. Silence of an election's length came
     * before that, and both together stay under two seconds.
     */
    static final Duration PATIENCE_OF_LAST_LEADER = Duration.ofMillis(800);

    /** For calls under way when the port closes; longer than any call is held. */
    private static final long DRAIN_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final long REOPEN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** While the replica catches up. */
    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final Logger log = LoggerFactory.getLogger(ClientListener.class);

    private final Function<InetSocketAddress, Server> servers;
    private final Leadership leadership;
    private final CatchUp catchUp;
    private final BooleanSupplier othersMayLead;
    private final Runnable endStreams;
    private final Timers timers;

    // Guarded by this: start and close come from outside, the rest from timers.
    private InetSocketAddress address;
    private Optional<Server> open = Optional.empty();
    private final List<Server> closing = new ArrayList<>();
    private OptionalLong leaderlessSinceNanos = OptionalLong.empty();
    private OptionalLong ledTerm = OptionalLong.empty();
    private Optional<Timers.Handle> nextCheck = Optional.empty();
    private boolean stopped;

    /**
     * @param servers builds a server for an address, not started; each can be used once
     * @param othersMayLead whether the other replicas are enough to elect a leader
     * @param endStreams ends calls that would not end by themselves when the port closes
     */
    ClientListener(
            InetSocketAddress address,
            Function<InetSocketAddress, Server> servers,
            Leadership leadership,
            CatchUp catchUp,
            BooleanSupplier othersMayLead,
            Runnable endStreams,
            Timers timers) {
        this.address = address;
        this.servers = servers;
        this.leadership = leadership;
        this.catchUp = catchUp;
        this.othersMayLead = othersMayLead;
        this.endStreams = endStreams;
        this.timers = timers;
    }

    /** @throws IOException if the port cannot be had */
    public synchronized void start() throws IOException {
        Server server = servers.apply(address).start();
        open = Optional.of(server);
        // Port 0 becomes a real one, and stays the same when the port opens again.
        address = new InetSocketAddress(address.getAddress(), server.getPort());
        leadership.onChange(() -> timers.schedule(0, this::check));
        check();
    }

    public synchronized int port() {
        return address.getPort();
    }

    /** Whether clients can connect now. */
    public synchronized boolean isOpen() {
        return open.isPresent();
    }

    /** Closes the port for good: no new connections, GOAWAY on the others, calls under way may finish. */
    @Override
    public synchronized void close() {
        stopped = true;
        shut();
    }

    /** After {@link #close}: waits for the calls under way, not longer than the patience. */
    void awaitDrained(Duration patience) throws InterruptedException {
        List<Server> draining;
        synchronized (this) {
            draining = List.copyOf(closing);
        }
        for (Server server : draining) {
            if (!server.awaitTermination(patience.toNanos(), TimeUnit.NANOSECONDS)) {
                log.info("requests are still in flight port={} waitedMillis={}", port(), patience.toMillis());
            }
        }
    }

    /** As {@link #close}, and ends what is still under way. */
    synchronized void closeNow() {
        close();
        closing.forEach(Server::shutdownNow);
        closing.clear();
    }

    /** After each change, and when something comes due: an idle broker does not wake for this. */
    private synchronized void check() {
        if (stopped) {
            return;
        }
        View view = leadership.view();
        if (view.self()) {
            ledTerm = OptionalLong.of(view.term());
        }
        if (view.self() || view.leader().isPresent()) {
            leaderlessSinceNanos = OptionalLong.empty();
            boolean lacksMuch = !view.self() && catchUp.lacksMuch();
            if (lacksMuch && open.isPresent()) {
                log.info("client port closed until this replica has caught up port={}", address.getPort());
                shut();
            } else if (!lacksMuch && open.isEmpty()) {
                reopen(view);
            }
            if (!catchUp.isOver()) {
                checkIn(LOOK_NANOS);
            }
            return;
        }
        long nowNanos = timers.nanoTime();
        if (leaderlessSinceNanos.isEmpty()) {
            leaderlessSinceNanos = OptionalLong.of(nowNanos);
        }
        // An election would have begun a new term: a leader without a successor in its own has lost the majority.
        boolean lostTheOthers = ledTerm.equals(OptionalLong.of(view.term())) && othersMayLead.getAsBoolean();
        Duration patience = lostTheOthers ? PATIENCE_OF_LAST_LEADER : PATIENCE;
        long leftNanos = leaderlessSinceNanos.getAsLong() + patience.toNanos() - nowNanos;
        if (leftNanos > 0) {
            checkIn(leftNanos);
        } else if (open.isPresent()) {
            log.warn(
                    "client port closed, no leader since millis={} lostTheOthers={} port={}",
                    patience.toMillis(),
                    lostTheOthers,
                    address.getPort());
            shut();
        }
    }

    private void checkIn(long nanos) {
        nextCheck.ifPresent(Timers.Handle::cancel);
        nextCheck = Optional.of(timers.schedule(nanos, this::check));
    }

    private void reopen(View view) {
        try {
            open = Optional.of(servers.apply(address).start());
            log.info("client port open again port={} term={}", address.getPort(), view.term());
        } catch (IOException e) {
            // The old listening socket may take a moment to go.
            log.warn("client port cannot be opened port={} cause={}", address.getPort(), e.toString());
            checkIn(REOPEN_NANOS);
        }
    }

    private void shut() {
        open.ifPresent(server -> {
            server.shutdown();
            endStreams.run();
            closing.add(server);
            timers.schedule(DRAIN_NANOS, () -> drained(server));
        });
        open = Optional.empty();
    }

    private synchronized void drained(Server server) {
        server.shutdownNow();
        closing.remove(server);
    }
}
