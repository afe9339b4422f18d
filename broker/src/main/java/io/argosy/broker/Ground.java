package io.argosy.broker;

import io.argosy.broker.state.store.StoreClosedException;
import io.argosy.raft.GroupClock;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.node.FailureHook;
import io.argosy.server.listener.ServerTls;
import io.argosy.server.process.StartException;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerCredentials;
import io.argosy.wire.auth.PeerProver;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The dependencies that all broker components share: configuration, clocks, a random generator and credentials. */
final class Ground {

    private static final Logger log = LoggerFactory.getLogger(Ground.class);

    private static final Duration PROOF_TIMEOUT = Duration.ofSeconds(5);

    final BrokerConfig config;
    final ReplicaId self;
    final RaftConfig raftConfig;
    final LongSupplier nanoClock = System::nanoTime;
    final GroupClock clock;
    final SecureRandom random = new SecureRandom();
    final ClusterSecret secret;
    final PeerCredentials credentials;
    final PeerProver prover;
    final ServerTls clientTls;
    final FailureHook failure;

    /**
     * Loads the secret and certificate files that the configuration names.
     *
     * @param failure called when the replica cannot continue
     * @throws StartException if a file is unusable
     */
    Ground(BrokerConfig config, InstantSource wallClock, FailureHook failure) {
        this.config = config;
        this.self = new ReplicaId(config.replica());
        this.raftConfig = config.raftConfig();
        this.clock = new GroupClock(wallClock, nanoClock);
        this.secret = secret(config);
        this.credentials = credentials(config, secret, random);
        this.prover = new PeerProver(credentials, config.group() + "/" + self, random, PROOF_TIMEOUT);
        this.clientTls = clientTls(config, credentials, clock, random);
        this.failure = failure;
    }

    /** Stops the replica after a fatal error. A closed store is not one: the replica is already stopping. */
    void broken(Throwable cause) {
        if (cause instanceof StoreClosedException) {
            log.debug("a task was cancelled by shutdown replica={}", self, cause);
            return;
        }
        log.error("the replica cannot continue replica={}", self, cause);
        failure.failed(FailureHook.BROKEN, cause);
    }

    private static PeerCredentials credentials(BrokerConfig config, ClusterSecret secret, SecureRandom random) {
        try {
            return PeerCredentials.of(
                    secret, config.tls().peerFiles(), config.tls().peers(), random);
        } catch (IOException | GeneralSecurityException e) {
            throw StartException.badFile("certificate, key and CA for other servers", e);
        }
    }

    private static ServerTls clientTls(
            BrokerConfig config, PeerCredentials credentials, InstantSource clock, SecureRandom random) {
        try {
            return ServerTls.of(config.tls(), credentials.tls(), "argosy-broker", clock.instant(), random);
        } catch (IOException e) {
            throw StartException.badFile("certificate and key for clients", e);
        }
    }

    private static ClusterSecret secret(BrokerConfig config) {
        try {
            return ClusterSecret.load(config.secretFile());
        } catch (IOException | IllegalArgumentException e) {
            throw StartException.badFile("the cluster secret", e);
        }
    }
}
