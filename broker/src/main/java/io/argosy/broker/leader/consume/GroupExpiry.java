package io.argosy.broker.leader.consume;

import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.group.AppliedProgress;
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
 * Finds consumer groups that are not used: they had no client and no change of progress for the whole time. Full topics
 * keep no messages for them any more. They are removed once that makes no difference to a consumer that comes back:
 * when no operator has made settings for them, and no message is stored that they have had.
 *
 * <p>Each replica counts from its start on, so that a change of the leader does not begin the time again. {@link
 * #check} belongs to one thread.
 */
public final class GroupExpiry {

    private static final Logger log = LoggerFactory.getLogger(GroupExpiry.class);
    private static final long LOOK_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** How the group's progress stood when it last changed or had a client. */
    private record Used(long changes, long nanos) {}

    private final Duration expiry;
    private final AppliedProgress groups;
    private final BooleanSupplier active;
    private final Function<String, List<String>> clients;
    private final Consumer<String> deletion;
    private final InstantSource clock;
    private final LongSupplier nanoClock;
    private final Map<String, Used> used = new HashMap<>();
    private final Set<String> expired = ConcurrentHashMap.newKeySet();
    private long lookedNanos;
    private long notActiveNanos;

    /**
     * @param expiry zero keeps all groups for ever
     * @param active whether this replica leads, and the group of replicas can delete consumer groups
     * @param clients that live, of a consumer group
     * @param deletion what deletes a group
     */
    public GroupExpiry(
            Duration expiry,
            AppliedProgress groups,
            BooleanSupplier active,
            Function<String, List<String>> clients,
            Consumer<String> deletion,
            InstantSource clock,
            LongSupplier nanoClock) {
        this.expiry = expiry;
        this.groups = groups;
        this.active = active;
        this.clients = clients;
        this.deletion = deletion;
        this.clock = clock;
        this.nanoClock = nanoClock;
        this.lookedNanos = nanoClock.getAsLong() - LOOK_NANOS;
        this.notActiveNanos = nanoClock.getAsLong();
    }

    /** The group was not used for the whole time. Any thread. */
    public boolean isExpired(String group) {
        return expired.contains(group);
    }

    /** Looks once a minute, however often it is called. */
    public void check() {
        long now = nanoClock.getAsLong();
        if (!active.getAsBoolean()) {
            notActiveNanos = now;
            expired.clear();
        }
        if (expiry.isZero() || now - lookedNanos < LOOK_NANOS) {
            return;
        }
        lookedNanos = now;
        // A new leader hears of the clients of other replicas within that time.
        boolean knowsClients = now - notActiveNanos >= ClientRegistry.GRACE.toNanos();
        // Which letters have gone back is remembered as long as there are letters.
        List<String> names = groups.groups().stream()
                .filter(name -> !name.startsWith(ResourceNames.REDRIVE_PREFIX))
                .toList();
        used.keySet().retainAll(names);
        expired.retainAll(names);
        for (String group : names) {
            long changes = groups.changes(group);
            Used last = used.get(group);
            if (last == null || last.changes != changes || !clients.apply(group).isEmpty()) {
                used.put(group, new Used(changes, now));
                expired.remove(group);
            } else if (knowsClients && now - last.nanos >= expiry.toNanos()) {
                expire(group);
            }
        }
    }

    private void expire(String group) {
        if (expired.add(group)) {
            log.info(
                    "a consumer group is inactive; full topics no longer retain messages for it group={} days={}",
                    group,
                    expiry.toDays());
        }
        if (!groups.settings(group).matter(clock.millis()) && !groups.hadWhatIsStored(group)) {
            log.info("removing an inactive consumer group that has no retained messages left group={}", group);
            // If a consumer came at this moment, the time begins again.
            used.remove(group);
            deletion.accept(group);
        }
    }
}
