package io.argosy.broker.leader.consume;

import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.RetryCounts;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.ConsumerGroupViews.GroupView;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Expires consumer groups that have had no client and no offset change for a configured period. A full storage may then delete their
 * unread messages, except in the topics that {@linkplain TopicView#keepsAbsentConsumerGroups keep them}. Operators are warned first.
 *
 * <p>An expired consumer group is also deleted if neither a returning consumer nor an operator could notice the difference.
 *
 * <p>Each replica measures inactivity from its own start, so a leader change does not restart the period. Only one
 * thread may call {@link #check}.
 */
public final class ConsumerGroupExpiry {

    private static final Logger log = LoggerFactory.getLogger(ConsumerGroupExpiry.class);
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** The part of the expiry period after which operators are warned. The alert has the same threshold. */
    private static final double WARNING_RATIO = 0.75;

    /** A new leader may be the first to warn, so it leaves operators this much time, or the rest of a shorter period. */
    private static final Duration WARNING_TIME_MIN = Duration.ofHours(1);

    /**
     * A consumer group's last observed activity.
     *
     * @param stateChangeCount how often its stored state has changed so far
     * @param atNanos when that state last changed, or when the consumer group last had a client
     */
    private record LastActivity(long stateChangeCount, long atNanos) {}

    private final Duration expiry;
    private final ReplicatedState state;
    private final ConsumerGroupTable groups;
    private final TopicTable topics;
    private final BooleanSupplier expiryEnabled;
    private final Function<String, List<String>> clientsOfGroup;
    private final Consumer<String> groupDeleter;
    private final InstantSource clock;
    private final LongSupplier nanoClock;
    private final Map<String, LastActivity> lastActivity = new HashMap<>();

    /** The expired consumer groups, with their number of state changes at the expiry. */
    private final Map<String, Long> expiredGroups = new ConcurrentHashMap<>();

    private final Map<String, Long> warnedSinceNanos = new HashMap<>();

    /** A consumer group that has expired without lag gets its warning when the first unread message arrives. */
    private final Set<String> expiredAfterWarning = new HashSet<>();

    private volatile Map<String, Double> absenceRatios = Map.of();
    private long lastCheckNanos;
    private long lastDisabledNanos;

    /**
     * @param expiry the inactivity period; zero disables expiry
     * @param expiryEnabled whether this replica is the leader and the feature level allows consumer groups to be deleted
     * @param clientsOfGroup returns the live clients of a consumer group
     * @param groupDeleter deletes a consumer group
     */
    public ConsumerGroupExpiry(
            Duration expiry,
            ReplicatedState state,
            BooleanSupplier expiryEnabled,
            Function<String, List<String>> clientsOfGroup,
            Consumer<String> groupDeleter,
            InstantSource clock,
            LongSupplier nanoClock) {
        this.expiry = expiry;
        this.state = state;
        this.groups = state.consumerGroups();
        this.topics = state.topics();
        this.expiryEnabled = expiryEnabled;
        this.clientsOfGroup = clientsOfGroup;
        this.groupDeleter = groupDeleter;
        this.clock = clock;
        this.nanoClock = nanoClock;
        this.lastCheckNanos = nanoClock.getAsLong() - CHECK_INTERVAL_NANOS;
        this.lastDisabledNanos = nanoClock.getAsLong();
    }

    /** Returns whether the consumer group has been inactive for the configured expiry period. Thread-safe. */
    public boolean isExpired(String group) {
        // A consumer that has returned is protected from its first progress on, instead of from the next check.
        Long changes = expiredGroups.get(group);
        return changes != null && changes == groups.progressChangeCount(group);
    }

    /**
     * Returns the consumer groups whose unread messages will soon lose their protection, each with its time of inactivity divided by the
     * expiry period. Only the leader knows them. Thread-safe.
     */
    public Map<String, Double> absenceRatios() {
        return absenceRatios;
    }

    /** Expires inactive consumer groups, scanning at most once a minute. */
    public void check() {
        long now = nanoClock.getAsLong();
        if (!expiryEnabled.getAsBoolean()) {
            lastDisabledNanos = now;
            expiredGroups.clear();
            warnedSinceNanos.clear();
            absenceRatios = Map.of();
        }
        if (expiry.isZero() || now - lastCheckNanos < CHECK_INTERVAL_NANOS) {
            return;
        }
        lastCheckNanos = now;
        // A new leader needs some time (ClientRegistry.NEW_LEADER_GRACE) to learn which clients are connected to other
        // replicas.
        // Until then, do not expire any consumer group, because an active group could look idle.
        boolean knowsClients = now - lastDisabledNanos >= ClientRegistry.NEW_LEADER_GRACE.toNanos();
        // Exclude the internal consumer groups that track redrives (re-publishing of dead-letter messages). They must
        // never expire, because their offsets record which messages were already redriven.
        List<String> names = groups.groups().stream()
                .filter(name -> !name.startsWith(ResourceNames.REDRIVE_PREFIX))
                .toList();
        lastActivity.keySet().retainAll(names);
        expiredGroups.keySet().retainAll(names);
        expiredAfterWarning.retainAll(expiredGroups.keySet());
        Map<String, Double> ratios = new HashMap<>();
        for (String group : names) {
            long changes = groups.progressChangeCount(group);
            LastActivity last = lastActivity.get(group);
            if (last == null
                    || last.stateChangeCount != changes
                    || !clientsOfGroup.apply(group).isEmpty()) {
                lastActivity.put(group, new LastActivity(changes, now));
                expiredGroups.remove(group);
            } else if (knowsClients) {
                double ratio = (double) (now - last.atNanos) / expiry.toNanos();
                if (ratio > WARNING_RATIO
                        && !expiredAfterWarning.contains(group)
                        && awaitsOperator(group, ratio, now)) {
                    ratios.put(group, ratio);
                    expiredGroups.remove(group);
                } else if (ratio >= 1) {
                    expire(group, changes);
                }
            }
        }
        warnedSinceNanos.keySet().retainAll(ratios.keySet());
        absenceRatios = Map.copyOf(ratios);
    }

    /** Returns whether the warning about the consumer group begins or continues. */
    private boolean awaitsOperator(String group, double ratio, long nowNanos) {
        if (!hasUnreadMessagesAtRisk(group)) {
            return false;
        }
        if (warnedSinceNanos.putIfAbsent(group, nowNanos) == null) {
            log.warn(
                    "a consumer group has no consumers and expires soon, after which a full storage can delete its unread"
                            + " messages; start its consumers, or give its topics --when-full refuse group={}",
                    group);
        }
        long warnedNanos = nowNanos - warnedSinceNanos.getOrDefault(group, nowNanos);
        long restNanos = (long) ((1 - WARNING_RATIO) * expiry.toNanos());
        return ratio < 1 || warnedNanos < Math.min(WARNING_TIME_MIN.toNanos(), restNanos);
    }

    private boolean hasUnreadMessagesAtRisk(String group) {
        return queuesOf(group).stream()
                .filter(queue -> queue.lag() > 0)
                .flatMap(queue -> topics.topic(queue.topicId()).stream())
                .anyMatch(topic -> !topic.keepsAbsentConsumerGroups() && !topic.keepsAllWhenFull());
    }

    private List<QueueView> queuesOf(String group) {
        return groups.group(group).map(GroupView::queues).orElse(List.of());
    }

    /** Returns whether the consumer group has settings, a position that matters, unprocessed retries, or losses that operators must see. */
    private boolean mustBeKept(String group) {
        // The lag and the losses in a deleted topic are hidden until it is restored.
        boolean readsRefuseOrDeletedTopic = groups.topicIdsOf(group).stream()
                .flatMap(topicId -> topics.topicIncludingDeleted(topicId).stream())
                .anyMatch(topic -> topic.whenFull() == FullLogPolicy.REFUSE || topic.isDeleted());
        return readsRefuseOrDeletedTopic
                || groups.settings(group).differsFromDefaults(clock.millis())
                || !groups.stagedQueues(group).isEmpty()
                || groups.hasReadRetainedMessages(group)
                || queuesOf(group).stream().anyMatch(queue -> queue.lag() > 0 || queue.deletedUnreadCount() > 0)
                || RetryCounts.wouldBeDeletedWith(state, group);
    }

    private void expire(String group, long changes) {
        if (warnedSinceNanos.containsKey(group)) {
            expiredAfterWarning.add(group);
        }
        if (expiredGroups.put(group, changes) == null) {
            log.info(
                    "a consumer group is inactive; only topics with --when-full refuse still protect its unread messages"
                            + " group={} days={}",
                    group,
                    expiry.toDays());
        }
        if (!mustBeKept(group)) {
            log.info("removing an inactive consumer group that has no retained messages left group={}", group);
            // Restart the consumer group's inactivity period, in case the deletion below fails because a consumer has
            // just connected.
            lastActivity.remove(group);
            groupDeleter.accept(group);
        }
    }
}
