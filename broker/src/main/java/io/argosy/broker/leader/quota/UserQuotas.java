package io.argosy.broker.leader.quota;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.api.Caller;
import io.argosy.broker.state.command.ReplaceSettings;
import io.argosy.broker.state.settings.SharedSettings;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.Identity;
import io.argosy.wire.access.Quota;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The quotas of all users, as this replica knows them. They count while access control is on: before, no user is sure.
 * Any thread.
 */
public final class UserQuotas {

    private static final Logger log = LoggerFactory.getLogger(UserQuotas.class);

    /**
     * How long a client waits before it is refused, where it would ask again at once. Longer waits hold much memory.
     */
    public static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** No user has any. */
    public static final UserQuotas NONE =
            new UserQuotas((user, quota) -> new QuotaMeter.Counts(() -> {}, () -> {}), () -> 0);

    private final QuotaMeter meter;
    private final LongSupplier nanoClock;
    /** All that have any. */
    private Map<String, UserQuota> known = Map.of();

    /** Those that count now. */
    private volatile Map<String, UserQuota> users = Map.of();

    public UserQuotas(QuotaMeter meter, LongSupplier nanoClock) {
        this.meter = meter;
        this.nanoClock = nanoClock;
    }

    /** From now on these count. */
    public void follow(SharedSettings settings) {
        settings.onChange(() -> settings.current().ifPresent(this::learn));
        settings.current().ifPresent(this::learn);
    }

    private void learn(ReplaceSettings settings) {
        try {
            learn(ClusterSettings.parseFrom(settings.content()));
        } catch (InvalidProtocolBufferException e) {
            log.error("cannot read the quotas; the previous ones still apply version={}", settings.version(), e);
        }
    }

    synchronized void learn(ClusterSettings settings) {
        Map<String, UserQuota> after = new HashMap<>();
        for (User user : settings.getUsersList()) {
            Map<Quota, Long> limits = limits(user);
            if (!limits.isEmpty()) {
                UserQuota before = known.get(user.getName());
                after.put(
                        user.getName(),
                        before != null && before.has(limits)
                                ? before
                                : new UserQuota(user.getName(), limits, meter, nanoClock.getAsLong()));
            }
        }
        known = Map.copyOf(after);
        users = settings.getAccess() == AccessMode.ACCESS_MODE_ON ? known : Map.of();
    }

    private static Map<Quota, Long> limits(User user) {
        Map<Quota, Long> limits = new EnumMap<>(Quota.class);
        for (Quota quota : Quota.values()) {
            long limit = quota.of(user);
            if (limit != 0) {
                limits.put(quota, limit);
            }
        }
        return limits;
    }

    /** Those of the client's user; empty if it has none. */
    public Optional<UserQuota> of(Caller caller) {
        return of(caller::identity);
    }

    /** @param identity which costs something to find out, so that it is asked only if some user has quotas */
    public Optional<UserQuota> of(Supplier<Identity> identity) {
        Map<String, UserQuota> now = users;
        return now.isEmpty()
                ? Optional.empty()
                : Optional.ofNullable(now.get(identity.get().user()));
    }
}
