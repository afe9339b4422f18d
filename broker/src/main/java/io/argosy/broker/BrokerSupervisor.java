package io.argosy.broker;

import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ServerStartException;
import io.argosy.wire.grpc.DaemonThreads;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a broker, and restarts it within this process whenever its replica ID changes. That happens only if the broker
 * starts with a new data directory, and its configuration lists {@code hosts} instead of fixed replica IDs (ADR 48).
 */
final class BrokerSupervisor implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(BrokerSupervisor.class);

    private final Supplier<Broker> brokerFactory;
    private final FatalErrorHandler fatalErrors;
    private final ThreadFactory restartThreads = DaemonThreads.named("broker-restart");

    // Guarded by this object's monitor, so that a shutdown waits for a restart in progress.
    private Broker broker;
    private boolean closed;

    private BrokerSupervisor(Supplier<Broker> brokerFactory, FatalErrorHandler fatalErrors) {
        this.brokerFactory = brokerFactory;
        this.fatalErrors = fatalErrors;
        this.broker = brokerFactory.get();
    }

    /**
     * Starts a broker.
     *
     * @param fatalErrors called if a restart fails
     * @throws ServerStartException if the first start fails
     */
    static BrokerSupervisor start(Supplier<Broker> starter, FatalErrorHandler fatalErrors) {
        BrokerSupervisor supervisor = new BrokerSupervisor(starter, fatalErrors);
        supervisor.restartOnReplicaIdChange();
        return supervisor;
    }

    synchronized Broker broker() {
        return broker;
    }

    private void restartOnReplicaIdChange() {
        var _ = broker().replicaIdChanged().thenRun(() -> {
            Thread thread = restartThreads.newThread(this::restart);
            // Between stopping the old broker and starting the new one, only this thread keeps the JVM alive.
            thread.setDaemon(false);
            thread.start();
        });
    }

    private synchronized void restart() {
        if (closed) {
            return;
        }
        try {
            broker.close();
            broker = brokerFactory.get();
            restartOnReplicaIdChange();
        } catch (RuntimeException | Error e) {
            log.error("the broker cannot restart with its new replica ID", e);
            ExitCode code = e instanceof ServerStartException start ? start.exitCode() : ExitCode.START_FAILED;
            fatalErrors.onFatalError(code.value(), e);
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        broker.close();
    }
}
