package io.argosy.broker.leader.quota;

import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.access.Quota;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Predicts the decisions of {@link CreationQuotas} for a sequence of changes by one user, without reserving anything. */
public final class CreationQuotaForecast {

    private final CreationQuotas quotas;
    private final String user;
    private final Usage topics;
    private final Usage groups;
    private final Usage queues;

    /** @param planned the settings that a superuser will store before the changes */
    public CreationQuotaForecast(CreationQuotas quotas, String user, Optional<ClusterSettings> planned) {
        this.quotas = quotas;
        this.user = user;
        this.topics = usage(Quota.TOPICS, planned);
        this.groups = usage(Quota.GROUPS, planned);
        this.queues = usage(Quota.QUEUES, planned);
    }

    private Usage usage(Quota quota, Optional<ClusterSettings> planned) {
        var identity = new AuthenticationResult(user, "");
        long limit = planned.map(settings -> settings.getUsersList().stream()
                        .filter(each -> settings.getAccess() == AccessMode.ACCESS_MODE_ON
                                && each.getName().equals(user))
                        .mapToLong(quota::limitOf)
                        .sum())
                .orElseGet(() -> quotas.limit(() -> identity, quota));
        return new Usage(limit, limit == 0 ? new HashMap<>() : quotas.usageByName(identity, quota));
    }

    /**
     * Counts a new or growing topic, or returns why it exceeds a quota.
     *
     * @param readers the consumer groups that are created with the topic, unless they exist
     */
    public Optional<String> addTopic(String name, int queueCount, List<String> readers) {
        boolean isNew = quotas.isNewTopic(name);
        if (isNew && !topics.fits(topics.growth(name, 1))) {
            return Optional.of(UserQuota.creationQuotaExceededText(user, Quota.TOPICS, topics.limit, name));
        }
        if (!queues.fits(queues.growth(name, queueCount))) {
            return Optional.of(CreationQuotas.queueQuotaExceededText(user, queues.limit, name, queueCount));
        }
        Optional<String> problem = addGroups(readers);
        if (problem.isEmpty()) {
            topics.grow(name, isNew ? 1 : 0);
            queues.grow(name, queueCount);
        }
        return problem;
    }

    /** Counts those of the consumer groups that are new, or returns why they exceed the quota. */
    public Optional<String> addGroups(List<String> names) {
        List<String> added = names.stream()
                .filter(name -> quotas.isNewGroup(name) && groups.growth(name, 1) > 0)
                .toList();
        if (!groups.fits(added.size())) {
            return Optional.of(UserQuota.creationQuotaExceededText(user, Quota.GROUPS, groups.limit, added.get(0)));
        }
        added.forEach(name -> groups.grow(name, 1));
        return Optional.empty();
    }

    /** The topic's queues keep counting, because it can be restored. */
    public void deleteTopic(String name) {
        topics.remove(name);
    }

    /** @param withRetryTopic whether its retry topic is deleted too */
    public void deleteGroup(String name, boolean withRetryTopic) {
        if (!(withRetryTopic ? quotas.hasDlqTopic(name) : quotas.hasRetryOrDlqTopic(name))) {
            groups.remove(name);
        }
    }

    private static final class Usage {
        private final long limit;
        private final Map<String, Long> usageByName;
        private long total;

        Usage(long limit, Map<String, Long> usageByName) {
            this.limit = limit;
            this.usageByName = usageByName;
            this.total =
                    usageByName.values().stream().mapToLong(Long::longValue).sum();
        }

        long growth(String name, long requested) {
            return Math.max(0, requested - usageByName.getOrDefault(name, 0L));
        }

        boolean fits(long growth) {
            return limit == 0 || growth == 0 || total + growth <= limit;
        }

        void grow(String name, long requested) {
            total += growth(name, requested);
            usageByName.merge(name, requested, Math::max);
        }

        void remove(String name) {
            total -= usageByName.getOrDefault(name, 0L);
            usageByName.remove(name);
        }
    }
}
