package io.argosy.broker.leader.retention;

import static io.argosy.broker.state.command.RestoreOrPurgeDeleted.purgeGroup;
import static io.argosy.broker.state.command.RestoreOrPurgeDeleted.purgeTopic;

import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Permanently removes soft-deleted topics and consumer groups after their one-day restore period. Only one thread may
 * call {@link #purgeExpired}.
 */
public final class DeletedResourcePurger {

    private static final Logger log = LoggerFactory.getLogger(DeletedResourcePurger.class);

    private static final long CHECK_INTERVAL_MILLIS = 10_000;

    /** The limit per periodic check, which applies separately to topics and to consumer groups. */
    private static final int PURGES_MAX = 500;

    private final ReplicatedState state;
    private final CommandProposer proposer;
    private final BooleanSupplier isPurgingAllowed;
    private final InstantSource clock;
    private final AtomicInteger inFlight = new AtomicInteger();
    private long lastCheckMillis;

    /**
     * Creates the purger.
     *
     * @param isPurgingAllowed whether purging is allowed: this replica is the leader, and would have noticed by now if its clock
     *     were wrong
     */
    public DeletedResourcePurger(
            ReplicatedState state, CommandProposer proposer, BooleanSupplier isPurgingAllowed, InstantSource clock) {
        this.state = state;
        this.proposer = proposer;
        this.isPurgingAllowed = isPurgingAllowed;
        this.clock = clock;
    }

    /** Purges the topics and consumer groups whose restore period has ended, at most once every 10 seconds. */
    public void purgeExpired() {
        long now = clock.millis();
        if (Math.abs(now - lastCheckMillis) < CHECK_INTERVAL_MILLIS
                || inFlight.get() > 0
                || !isPurgingAllowed.getAsBoolean()) {
            return;
        }
        lastCheckMillis = now;
        if (state.restores().suspendsExpiry(now)) {
            return;
        }
        state.topics()
                .softDeletedTopics()
                .takeWhile(topic -> topic.restorableUntilMillis() <= now)
                .limit(PURGES_MAX)
                .forEach(topic ->
                        purge("topic", topic.name(), purgeTopic(now, topic.topicId(), topic.restorableUntilMillis())));
        state.consumerGroups().deletedGroups().stream()
                .filter(group -> group.restorableUntilMillis() <= now)
                .limit(PURGES_MAX)
                .forEach(group -> purge(
                        "consumer group",
                        group.name(),
                        purgeGroup(now, group.groupId(), group.restorableUntilMillis())));
    }

    /** If the proposal fails, the next periodic check retries it. */
    private void purge(String kind, String name, Command command) {
        inFlight.incrementAndGet();
        proposer.propose(command, outcome -> {
            inFlight.decrementAndGet();
            if (outcome.isDone()) {
                log.info("the restore period of a deleted {} has expired name={}", kind, name);
            }
        });
    }
}
