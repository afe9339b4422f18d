package io.argosy.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.broker.BrokerConfig;
import io.argosy.broker.leader.access.ClusterSettingsConverter;
import io.argosy.broker.state.command.SettingsVersion;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.ReplaceSettingsRequest;
import io.argosy.proto.v1.SettingsTable;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.UserSecretCipher;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerProver;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * The first user of a new embedded cluster, who has all permissions. It exists because the admin API needs a user.
 * Creating it does not enable access control.
 */
public record Superuser(String name, String secret) {

    private static final int RESPONSE_BYTES_MAX = 1 << 20;

    /** The transient errors that a leader election causes. */
    private static final Set<AdminCode> TRANSIENT =
            Set.of(AdminCode.ADMIN_CODE_NO_LEADER, AdminCode.ADMIN_CODE_UNKNOWN_OUTCOME);

    /**
     * Creates the user with a random secret, and returns once all replicas have applied the change.
     *
     * @param replicas the replicas of a ready cluster that has no users yet
     */
    public static Superuser create(String name, EmbeddedBrokerGroup replicas) {
        Superuser user = new Superuser(name, UUID.randomUUID().toString());
        BrokerConfig leader = replicas.config(replicas.leader());
        SecureRandom random = new SecureRandom();
        ClusterSecret secret = secret(leader);
        UserSecretCipher keeper = UserSecretCipher.fresh(random);
        ClusterSettings settings = ClusterSettings.newBuilder()
                .addAllLockedKeys(keeper.wrappedWith(secret, random))
                .addUsers(User.newBuilder()
                        .setName(name)
                        .setSuperuser(true)
                        .addSecrets(keeper.encrypt(user.secret.getBytes(UTF_8), random)))
                .build();
        ReplaceSettingsRequest first = ReplaceSettingsRequest.newBuilder()
                .setChanged(0)
                .setTable(SettingsTable.newBuilder()
                        .setStamp(ClusterSettingsConverter.toProto(
                                new SettingsVersion(UUID.randomUUID(), 1, leader.group(), 1)))
                        .setContent(settings.toByteString()))
                .build();
        PeerProver prover = new PeerProver(secret, "admin", random, ConditionPoller.MAX);
        ManagedChannel channel = prover.connect(leader.listen().admin().resolve(), RESPONSE_BYTES_MAX);
        try {
            prover.prove(channel).join();
            ConditionPoller.until("user " + name + " to be created", () -> isStored(first, channel));
        } finally {
            channel.shutdownNow();
        }
        replicas.awaitCaughtUp();
        return user;
    }

    /**
     * Sends the cluster settings that contain the new user, and returns whether they are stored. A version conflict
     * also counts as success. Nobody else changes the settings of a new cluster, so the conflict means that an earlier
     * attempt of this request was applied.
     */
    private static boolean isStored(ReplaceSettingsRequest request, ManagedChannel channel) {
        AdminStatus status = AdminGrpc.newBlockingStub(channel)
                .withDeadlineAfter(ConditionPoller.MAX.toMillis(), TimeUnit.MILLISECONDS)
                .replaceSettings(request)
                .getStatus();
        if (status.getCode() != AdminCode.ADMIN_CODE_OK && !TRANSIENT.contains(status.getCode())) {
            throw new IllegalStateException("the first user was rejected: " + status.getMessage());
        }
        return status.getCode() == AdminCode.ADMIN_CODE_OK;
    }

    private static ClusterSecret secret(BrokerConfig config) {
        try {
            return ClusterSecret.load(config.secretFile());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + config.secretFile(), e);
        }
    }

    /** Returns the name only, so that the secret is never logged. */
    @Override
    public String toString() {
        return name;
    }
}
