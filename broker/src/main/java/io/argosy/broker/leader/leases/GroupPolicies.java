package io.argosy.broker.leader.leases;

import io.argosy.broker.state.command.GroupSettings;
import io.argosy.broker.state.command.GroupSettings.Pause;
import io.argosy.broker.state.group.AppliedProgress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** How each group is served: by its own settings, and where it has none, as clients are told by default. Any thread. */
public final class GroupPolicies {

    private final AppliedProgress applied;
    private final BooleanSupplier attemptsEnd;
    private final BooleanSupplier filtersKept;
    private final BooleanSupplier groupsWait;
    private final BooleanSupplier ackTimeouts;

    /**
     * @param attemptsEnd whether messages may become dead letters
     * @param filtersKept whether the log may say which filters there are
     * @param groupsWait whether groups in which everything fails may wait
     * @param ackTimeouts whether the feature level has acknowledgement timeouts and renewable leases
     */
    public GroupPolicies(
            AppliedProgress applied,
            BooleanSupplier attemptsEnd,
            BooleanSupplier filtersKept,
            BooleanSupplier groupsWait,
            BooleanSupplier ackTimeouts) {
        this.ackTimeouts = ackTimeouts;
        this.applied = applied;
        this.attemptsEnd = attemptsEnd;
        this.filtersKept = filtersKept;
        this.groupsWait = groupsWait;
    }

    /** Whether messages become dead letters at some time. */
    public boolean attemptsEnd() {
        return attemptsEnd.getAsBoolean();
    }

    /** Returns whether leases can be renewed and late acknowledgements are accepted, by every possible leader. */
    public boolean hasAckTimeouts() {
        return ackTimeouts.getAsBoolean();
    }

    /** Returns the duration of the lease of a push consumer that does not renew it. */
    public Duration ackTimeout(String group, boolean fifo) {
        return applied.ackTimeout(group, fifo);
    }

    /** Whether filters count after their last consumer left: all replicas must know how that is told. */
    public boolean filtersAreKept() {
        return filtersKept.getAsBoolean();
    }

    /** For how long they do. */
    Duration keepFilters(String group) {
        return applied.settings(group).keepFilters().orElse(GroupSettings.KEEP_FILTERS_DEFAULT);
    }

    /** Whether the message is not delivered again if this attempt fails. */
    public boolean isLast(String group, int attempt) {
        return attemptsEnd() && attempt >= applied.settings(group).attemptsInForce();
    }

    /** See {@link Outage}. */
    boolean waitsIfAllFail(String group) {
        return groupsWait.getAsBoolean() && applied.settings(group).waitsIfAllFail();
    }

    /**
     * How long a message stays invisible after a push consumer has refused it.
     *
     * @param node the client asks for seconds as if they were milliseconds
     */
    public long delayMillis(String group, int attempt, long askedMillis, boolean node) {
        GroupSettings own = applied.settings(group);
        if (own.delays().isEmpty() && !node) {
            return askedMillis;
        }
        List<Duration> delays = own.delaysInForce();
        Duration delay = delays.get(Math.max(0, Math.min(attempt, delays.size()) - 1));
        return Math.max(askedMillis, delay.toMillis());
    }

    /** Whether the group passes over what a topic had before it came. */
    public boolean startsAtTheEnd(String group) {
        return applied.settings(group).startsAtTheEnd();
    }

    /** While it lasts, the group gets nothing. */
    public Optional<Pause> pause(String group, long nowMillis) {
        return applied.settings(group).pause().filter(pause -> nowMillis < pause.untilMillis());
    }
}
