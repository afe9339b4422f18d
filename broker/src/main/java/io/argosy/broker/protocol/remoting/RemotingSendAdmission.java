package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.access.ClientAuthorizer;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.quota.TrafficDirection;
import io.argosy.broker.leader.quota.UserQuota;
import io.argosy.broker.leader.quota.UserQuotaRegistry;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.access.Quota;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.name.ResourceNames;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Checks the sends and replies of remoting clients against the permissions and quotas that this replica knows. */
public final class RemotingSendAdmission implements SendAdmission {

    /** The client's send timeout. The leader never delays a send for longer to enforce a quota. */
    private static final long SEND_WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);

    /** A quota admits or delays a whole call, so a call holds at most the sends that the quota allows in 10 ms. */
    private static final int CALLS_PER_QUOTA_SECOND = 100;

    private final ClientAuthorizer authorizer;
    private final UserQuotaRegistry quotas;
    private final ClusterSecret secret;
    private final FeatureLevel features;
    private final MonotonicScheduler timers;

    private record Producer(String clientId, AuthenticationResult identity, String address) implements Caller {}

    public RemotingSendAdmission(
            ClientAuthorizer authorizer,
            UserQuotaRegistry quotas,
            ClusterSecret secret,
            FeatureLevel features,
            MonotonicScheduler timers) {
        this.authorizer = authorizer;
        this.quotas = quotas;
        this.secret = secret;
        this.features = features;
        this.timers = timers;
    }

    @Override
    public Optional<BrokerError> sendRejection(String user, String clientId, String address, String topic) {
        Optional<String> illegalName = ResourceNames.topicNameError(topic);
        if (illegalName.isPresent()) {
            return Optional.of(new BrokerError(ErrorCode.ILLEGAL_TOPIC, illegalName.get()));
        }
        // require() rejects the send, but also records the missing permission for operators. Call it only if mayWrite()
        // is false. If require() lets the send pass anyway, the leader records the missing permission instead.
        if (!authorizer.mayWrite(user, topic)) {
            try {
                authorizer.require(
                        new Producer(clientId, identity(user), address), Action.PUBLISH, Resource.TOPIC, topic);
            } catch (BrokerError rejection) {
                return Optional.of(rejection);
            }
        }
        return quotaOf(user).flatMap(quota -> quotaError(quota));
    }

    @Override
    public CombiningLimits combiningLimits(String user) {
        if (!features.isOn(Feature.COMBINED_SENDS)) {
            return CombiningLimits.NONE;
        }
        Optional<UserQuota> quota = quotaOf(user);
        if (quota.isEmpty()) {
            return CombiningLimits.MAX;
        }
        return new CombiningLimits(
                (int) shareOfCall(quota.get().limit(Quota.MESSAGES_IN), CombiningLimits.MAX.sends()),
                shareOfCall(quota.get().limit(Quota.BYTES_IN), CombiningLimits.MAX.bytes()));
    }

    /** @param limitPerSecond 0 if there is no limit */
    private static long shareOfCall(long limitPerSecond, long max) {
        return limitPerSecond == 0 ? max : Math.min(max, limitPerSecond / CALLS_PER_QUOTA_SECOND);
    }

    /** Charges the quota or returns an error. Each replica does this itself, because replies bypass the leader. */
    @Override
    public Optional<BrokerError> chargeReplyToQuota(String user, int bytes) {
        return quotaOf(user).flatMap(quota -> {
            Optional<BrokerError> rejection = quotaError(quota);
            if (rejection.isEmpty()) {
                quota.charge(TrafficDirection.IN, 1, bytes, timers.nanoTime());
            }
            return rejection;
        });
    }

    @Override
    public List<byte[]> replySigningKeys() {
        return secret.deriveKeys("reply addresses");
    }

    @Override
    public boolean signsReplyAddresses() {
        return features.isOn(Feature.SIGNED_REPLY_ADDRESSES);
    }

    private Optional<UserQuota> quotaOf(String user) {
        return quotas.quotaOf(() -> identity(user));
    }

    private Optional<BrokerError> quotaError(UserQuota quota) {
        return quota.exhaustedQuota(TrafficDirection.IN, timers.nanoTime())
                .filter(usedUp -> usedUp.waitNanos() > SEND_WAIT_NANOS_MAX)
                .map(usedUp -> quota.reject(usedUp.quota()));
    }

    private static AuthenticationResult identity(String user) {
        return user.isEmpty() ? AuthenticationResult.NONE : new AuthenticationResult(user, "");
    }
}
