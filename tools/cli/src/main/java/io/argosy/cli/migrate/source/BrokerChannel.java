package io.argosy.cli.migrate.source;

import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingResponseCode;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Sends requests to the current master of one RocketMQ broker. All of them must be safe to repeat. */
final class BrokerChannel implements AutoCloseable {

    /** A master that loses its role keeps its connections, so only the name servers show the change. */
    private static final long MASTER_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final String name;
    private final SourceAccess access;
    private final SourceSockets sockets;
    private final NameServers nameServers;
    private final AtomicLong epoch = new AtomicLong();
    private @Nullable SourceConnection connection;
    private long lastCheckNanos;
    private boolean closed;

    BrokerChannel(String name, SourceAccess access, SourceSockets sockets, NameServers nameServers) {
        this.name = name;
        this.access = access;
        this.sockets = sockets;
        this.nameServers = nameServers;
    }

    String name() {
        return name;
    }

    long epoch() {
        return epoch.get();
    }

    /** Returns the responses in the order of the requests. They may be errors, except for denials and overload. */
    List<RemotingFrame> exchange(String task, List<SourceRequest> requests) {
        return retry(task, () -> exchangeOnce(task, requests));
    }

    /** Like {@link #exchange}, but retries until all responses are successful. */
    List<RemotingFrame> callAll(String task, List<SourceRequest> requests) {
        return retry(task, () -> {
            List<RemotingFrame> responses = exchangeOnce(task, requests);
            for (RemotingFrame response : responses) {
                if (response.code() == RemotingResponseCode.UNKNOWN_REQUEST_CODE) {
                    throw new SourceException(
                            SourceException.Reason.UNSUPPORTED,
                            "cannot " + on(task) + ": " + SourceResponses.errorOf(response)
                                    + ". A migration needs Apache RocketMQ 4.9 or 5");
                }
                if (!SourceResponses.isSuccess(response)) {
                    throw new IOException(SourceResponses.errorOf(response));
                }
            }
            return responses;
        });
    }

    RemotingFrame call(String task, SourceRequest request) {
        return callAll(task, List.of(request)).get(0);
    }

    /** Runs the requests of {@code action} again until one master has served them all. */
    <T> T onOneMaster(String task, Supplier<T> action) {
        return retry(task, () -> {
            master();
            long before = epoch();
            T result = action.get();
            if (epoch() != before) {
                throw new IOException("its master keeps changing");
            }
            return result;
        });
    }

    <T> T retry(String task, Retries.Attempt<T> attempt) {
        return Retries.run(
                access.patience(),
                on(task),
                "Check that the broker has a master that this machine can reach ('mqadmin clusterList'), and run the"
                        + " command again",
                attempt);
    }

    /** Returns the addresses of all registered replicas, including the master. */
    List<String> replicas() {
        return retry(
                "list the replicas",
                () -> List.copyOf(registration().addresses().values()));
    }

    /** Returns the address that requests go to. */
    String masterAddress() {
        return retry("find the master", () -> master().address());
    }

    /** Sends a request once to any replica, and returns the response if it is successful. */
    Optional<RemotingFrame> tryReplica(String address, SourceRequest request) {
        try (SourceConnection replica = SourceConnection.open(address, sockets, access.credentials())) {
            return Optional.of(replica.call(request)).filter(SourceResponses::isSuccess);
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private List<RemotingFrame> exchangeOnce(String task, List<SourceRequest> requests) throws IOException {
        List<RemotingFrame> responses = master().exchange(requests);
        for (RemotingFrame response : responses) {
            if (SourceResponses.isDenied(response)) {
                throw new SourceException(
                        SourceException.Reason.PERMISSION,
                        "cannot " + on(task) + ": "
                                + SourceResponses.errorOf(response).replaceAll("\\.$", "")
                                + ". Pass the --from-access-key and --from-secret-key-file of a RocketMQ user who has"
                                + " this permission");
            }
            if (response.code() == RemotingResponseCode.BUSY) {
                throw new IOException(SourceResponses.errorOf(response));
            }
        }
        return responses;
    }

    private String on(String task) {
        return task + " on RocketMQ broker '" + name + "'";
    }

    private synchronized SourceConnection master() throws IOException {
        if (closed) {
            throw new IllegalStateException("the connection to RocketMQ broker '" + name + "' is closed");
        }
        if (connection != null && connection.isOpen() && isStillMaster(connection.address())) {
            return connection;
        }
        if (connection != null) {
            connection.close();
        }
        connection = SourceConnection.open(registration().master().orElseThrow(), sockets, access.credentials());
        epoch.incrementAndGet();
        lastCheckNanos = System.nanoTime();
        return connection;
    }

    private boolean isStillMaster(String address) {
        if (System.nanoTime() - lastCheckNanos < MASTER_CHECK_NANOS) {
            return true;
        }
        try {
            // A broker that is not listed at all has not registered with a restarted name server yet.
            return nameServers
                    .broker(name)
                    .map(broker -> broker.master()
                            .map(address::equals)
                            .orElseGet(() -> !broker.addresses().containsValue(address)))
                    .orElse(true);
        } catch (IOException e) {
            // Like RocketMQ's own clients, keep the last route while no name server responds.
            return true;
        } finally {
            lastCheckNanos = System.nanoTime();
        }
    }

    private NameServers.Registration registration() throws IOException {
        return nameServers
                .broker(name)
                .filter(broker -> broker.master().isPresent())
                .orElseThrow(() -> new IOException("the name servers list no master"));
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (connection != null) {
            connection.close();
        }
    }
}
