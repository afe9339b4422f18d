package io.argosy.embedded;

import io.argosy.broker.BrokerConfig;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerProver;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Sends admin requests to a replica in this process, with the cluster secret. */
record LocalAdminClient(BrokerConfig replica) {

    private static final int RESPONSE_BYTES_MAX = 1 << 20;

    /** Returns whether the status is an error that a leader election causes, so that a retry may succeed. */
    static boolean isTransient(AdminStatus status) {
        return status.getCode() == AdminCode.ADMIN_CODE_NO_LEADER
                || status.getCode() == AdminCode.ADMIN_CODE_UNKNOWN_OUTCOME;
    }

    /** Sends one request over a new connection, and blocks until the response arrives. */
    <T> T send(Function<AdminGrpc.AdminBlockingStub, T> request) {
        PeerProver prover = new PeerProver(secret(), "admin", new SecureRandom(), ConditionPoller.TIMEOUT);
        ManagedChannel channel = prover.connect(replica.listen().admin().resolve(), RESPONSE_BYTES_MAX);
        try {
            prover.authenticate(channel).join();
            return request.apply(AdminGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(ConditionPoller.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
        } finally {
            channel.shutdownNow();
        }
    }

    ClusterSecret secret() {
        try {
            return ClusterSecret.load(replica.secretFile());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + replica.secretFile(), e);
        }
    }
}
