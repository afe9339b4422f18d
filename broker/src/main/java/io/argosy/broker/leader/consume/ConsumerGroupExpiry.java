package io.argosy.broker.leader.consume;

import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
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
 * Expires consumer groups that have had no client and no offset change for a configured period. Retention may then
 * delete their unread messages when the log is full.
 *
 * <p>An expired consumer group is also deleted if a returning consumer could not notice the difference. This requires
 * that no operator has configured it, that no open transaction has staged an offset for it, and that retention has already deleted all messages that it received.
 *
 * <p>Each replica measures inactivity from its own start, so a leader change does not restart the period. Only one
 * thread may call {@link #check}.
 */
public final class ConsumerGroupExpiry {

    private static final Logger log = LoggerFactory.getLogger(ConsumerGroupExpiry.class);
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * A consumer group's last observed activity.
     *
     * @param stateChangeCount how often its stored state has changed so far
     * @param atNanos when that state last changed, or when the consumer group last had a client
     */
    private record LastActivity(long stateChangeCount, long atNanos) {}

    private final Duration expiry;
    private final ConsumerGroupTable groups;
    private final BooleanSupplier expiryEnabled;
    private final Function<String, List<String>> clientsOfGroup;
    private final Consumer<String> groupDeleter;
    private final InstantSource clock;
    private final LongSupplier nanoClock;
    private final Map<String, LastActivity> lastActivity = new HashMap<>();
    private final Set<String> expiredGroups = ConcurrentHashMap.newKeySet();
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
            ConsumerGroupTable groups,
            BooleanSupplier expiryEnabled,
            Function<String, List<String>> clientsOfGroup,
            Consumer<String> groupDeleter,
            InstantSource clock,
            LongSupplier nanoClock) {
        this.expiry = expiry;
        this.groups = groups;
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
        return expiredGroups.contains(group);
    }

    /** Expires inactive consumer groups, scanning at most once a minute. */
    public void check() {
        long now = nanoClock.getAsLong();
        if (!expiryEnabled.getAsBoolean()) {
            lastDisabledNanos = now;
            expiredGroups.clear();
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
        expiredGroups.retainAll(names);
        for (String group : names) {
            long changes = groups.progressChangeCount(group);
            LastActivity last = lastActivity.get(group);
            if (last == null
                    || last.stateChangeCount != changes
                    || !clientsOfGroup.apply(group).isEmpty()) {
                lastActivity.put(group, new LastActivity(changes, now));
                expiredGroups.remove(group);
            } else if (knowsClients && now - last.atNanos >= expiry.toNanos()) {
                expire(group);
            }
        }
    }

    private void expire(String group) {
        if (expiredGroups.add(group)) {
            log.info(
                    "a consumer group is inactive; full topics no longer retain messages for it group={} days={}",
                    group,
                    expiry.toDays());
        }
        if (!groups.settings(group).differsFromDefaults(clock.millis())
                && !groups.hasReadRetainedMessages(group)
                && groups.stagedQueues(group).isEmpty()) {
            log.info("removing an inactive consumer group that has no retained messages left group={}", group);
            // Restart the consumer group's inactivity period, in case the deletion below fails because a consumer has
            // just connected.
            lastActivity.remove(group);
            groupDeleter.accept(group);
        }
    }
}
