package io.argosy.broker.leader.quota;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.leader.core.LogWriteMeter;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.settings.ClusterSettingsApplier;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.access.Quota;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This replica's view of the quotas of all users. Quotas apply only while access control is on, because users are not
 * reliably identified otherwise. Thread-safe.
 */
public final class UserQuotaRegistry implements LogWriteMeter {

    private static final Logger log = LoggerFactory.getLogger(UserQuotaRegistry.class);

    /** Slows down clients that retry immediately. A longer delay would keep too many requests in memory. */
    public static final long REJECT_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final QuotaMeter meter;
    private final LongSupplier nanoClock;

    /** The quotas that are currently enforced; empty while access control is off. */
    private volatile Map<String, UserQuota> enforcedQuotasByUser = Map.of();

    /** By user. They are not part of a {@link UserQuota}, because users without quotas have a default limit on queues. */
    private final Map<String, CreationQuotaCounter> queueCountersByUser = new ConcurrentHashMap<>();

    public UserQuotaRegistry(QuotaMeter meter, LongSupplier nanoClock) {
        this.meter = meter;
        this.nanoClock = nanoClock;
    }

    /** Loads the quotas from the cluster settings, now and after each change. */
    public void watchSettings(ClusterSettingsApplier settings) {
        settings.onChange(() -> settings.current().ifPresent(this::applySettings));
        settings.current().ifPresent(this::applySettings);
    }

    private void applySettings(ReplaceClusterSettings settings) {
        try {
            applySettings(ClusterSettings.parseFrom(settings.content()));
        } catch (InvalidProtocolBufferException e) {
            log.error("cannot read the quotas; the previous ones still apply version={}", settings.version(), e);
        }
    }

    synchronized void applySettings(ClusterSettings settings) {
        Map<String, UserQuota> after = new HashMap<>();
        for (User user : settings.getUsersList()) {
            Map<Quota, Long> limits = limits(user);
            if (!limits.isEmpty()) {
                UserQuota before = enforcedQuotasByUser.get(user.getName());
                after.put(
                        user.getName(),
                        before != null && before.hasSameLimits(limits)
                                ? before
                                : new UserQuota(user.getName(), limits, meter, nanoClock.getAsLong()));
            }
        }
        if (settings.getAccess() != AccessMode.ACCESS_MODE_ON) {
            after.clear();
        }
        enforcedQuotasByUser.forEach((user, before) -> {
            if (after.get(user) != before) {
                before.onReplaced();
            }
        });
        queueCountersByUser
                .keySet()
                .retainAll(settings.getUsersList().stream().map(User::getName).collect(Collectors.toSet()));
        enforcedQuotasByUser = Map.copyOf(after);
    }

    private static Map<Quota, Long> limits(User user) {
        Map<Quota, Long> limits = new EnumMap<>(Quota.class);
        for (Quota quota : Quota.values()) {
            long limit = quota.limitOf(user);
            if (limit != 0) {
                limits.put(quota, limit);
            }
        }
        return limits;
    }

    /** Returns the quotas of the caller's user; empty if the user has none. */
    public Optional<UserQuota> quotaOf(Caller caller) {
        return quotaOf(caller::identity);
    }

    /** @param identity evaluated only if some user has a quota, because identifying a caller is not free */
    public Optional<UserQuota> quotaOf(Supplier<AuthenticationResult> identity) {
        Map<String, UserQuota> now = enforcedQuotasByUser;
        return now.isEmpty()
                ? Optional.empty()
                : Optional.ofNullable(now.get(identity.get().user()));
    }

    public Optional<UserQuota> quotaOf(String user) {
        return Optional.ofNullable(enforcedQuotasByUser.get(user));
    }

    @Override
    public void charge(String user, Kind kind, long bytes) {
        quotaOf(user).ifPresent(quota -> quota.charge(kind, bytes, nanoClock.getAsLong()));
    }

    @Override
    public void chargeCommit(
            String user, String group, Map<QueueName, CommittedOffset> offsets, ToLongFunction<QueueName> endOffsets) {
        quotaOf(user).filter(quota -> quota.limit(Quota.BYTES_IN) > 0).ifPresent(quota -> {
            long now = nanoClock.getAsLong();
            long bytes = 0;
            for (var each : offsets.entrySet()) {
                bytes += quota.commits.costOf(
                        group, each.getKey(), each.getValue(), endOffsets.applyAsLong(each.getKey()), now);
            }
            if (bytes > 0) {
                quota.charge(Kind.PROGRESS, LogWriteMeter.entryBytes(group) + bytes, now);
            }
        });
    }

    CreationQuotaCounter queueCounterOf(String user) {
        return queueCountersByUser.computeIfAbsent(user, any -> new CreationQuotaCounter());
    }

    Stream<CreationQuotaCounter> counters(Quota quota) {
        return quota == Quota.QUEUES
                ? queueCountersByUser.values().stream()
                : enforcedQuotasByUser.values().stream().map(own -> own.creationCounter(quota));
    }

    void countRejection(String user, Quota quota) {
        meter.countsFor(user, quota).onRejected().run();
    }
}
