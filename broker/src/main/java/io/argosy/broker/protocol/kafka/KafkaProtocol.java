package io.argosy.broker.protocol.kafka;

import io.argosy.broker.leader.access.ClientAuthorizer;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.quota.UserQuotaRegistry;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.protocol.common.ProtocolMetrics;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.listener.NonGrpcProtocol;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/** Recognizes Kafka clients on the client port, and holds what their connections share. */
final class KafkaProtocol implements NonGrpcProtocol {
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The parts of the broker that know the users and their clients. */
    record Users(ClientAuthorizer authorizer, UserQuotaRegistry quotas, ClientRegistry clients) {}

    final KafkaHandlerTable handlers;
    final Users users;
    final Executor workers;
    final MonotonicScheduler timers;
    final Duration drainTimeout;
    final KafkaRequestReporter reporter;
    final FrameBufferPool frameBuffers = new FrameBufferPool();
    private final Supplier<Optional<String>> clusterRejection;
    private final Set<KafkaConnection> connections = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean checkScheduled = new AtomicBoolean();
    private volatile Optional<String> lastClusterRejection = Optional.empty();

    /** @param clusterRejection why no client is served; evaluated for each new connection and once per second */
    KafkaProtocol(
            KafkaHandlerTable handlers,
            Supplier<Optional<String>> clusterRejection,
            Users users,
            Executor workers,
            MonotonicScheduler timers,
            Duration drainTimeout,
            ProtocolMetrics metrics) {
        this.handlers = handlers;
        this.clusterRejection = clusterRejection;
        this.users = users;
        this.workers = workers;
        this.timers = timers;
        this.drainTimeout = drainTimeout;
        this.reporter = new KafkaRequestReporter(metrics, timers::nanoTime);
    }

    /**
     * Tells Kafka from remoting. Both start with a size. Where Kafka has the API key and version, remoting has the form of
     * its header (0 for JSON) and three bytes of header length. A correlation ID can look like the first character of JSON,
     * so the length must be possible too.
     */
    @Override
    public boolean recognizes(ByteBuf start) {
        int headerBytes = start.getUnsignedMedium(5);
        boolean json = "{ \t\r\n".indexOf(start.getByte(8)) >= 0
                && headerBytes > Produce.API.versionMax
                && headerBytes < start.getInt(0);
        return start.getByte(4) == 0 && !json;
    }

    @Override
    public Handler handler(ClientConnection client, Optional<String> rejection) {
        return new KafkaConnection(this, client, rejection);
    }

    Optional<String> clusterRejection() {
        return lastClusterRejection;
    }

    void add(KafkaConnection connection) {
        connections.add(connection);
        scheduleCheck();
        refreshClusterRejection();
    }

    void remove(KafkaConnection connection) {
        connections.remove(connection);
    }

    private synchronized void refreshClusterRejection() {
        lastClusterRejection = clusterRejection.get();
    }

    /** Lets every connection check its admission and its timeouts. A broker without Kafka clients does not wake up. */
    private void scheduleCheck() {
        if (!connections.isEmpty() && checkScheduled.compareAndSet(false, true)) {
            timers.schedule(CHECK_INTERVAL_NANOS, () -> {
                checkScheduled.set(false);
                scheduleCheck();
                refreshClusterRejection();
                connections.forEach(KafkaConnection::wake);
            });
        }
    }
}
