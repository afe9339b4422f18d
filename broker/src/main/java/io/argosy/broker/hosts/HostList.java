package io.argosy.broker.hosts;

import io.argosy.broker.ReplicaAddresses;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The hosts of a broker group that is configured with {@code hosts}. A host's position in the list, counted from 1, is
 * its slot. The replica IDs of slot 2 are 2, 12, 22 and so on: each new data directory takes the next one.
 *
 * @param addresses the advertised addresses of each host, in slot order
 * @param ownSlot the slot of this process
 * @param bootstrapAt the start of the period in which empty hosts may create the broker group; empty if only {@code
 *     argosy raft bootstrap} may
 */
public record HostList(List<ReplicaAddresses> addresses, int ownSlot, Optional<Instant> bootstrapAt) {

    public static final int SLOTS_MAX = 9;

    /** The distance between consecutive replica IDs of one slot. */
    static final int ID_STEP = 10;

    /** How long after {@code bootstrap.at} the broker group may be created automatically. */
    public static final Duration BOOTSTRAP_PERIOD = Duration.ofHours(1);

    /** How long before {@code bootstrap.at} it may be created, because another machine's clock chose that time. */
    private static final Duration CLOCK_SKEW_MAX = Duration.ofMinutes(5);

    public HostList {
        addresses = List.copyOf(addresses);
        if (addresses.size() > SLOTS_MAX || ownSlot < 1 || ownSlot > addresses.size()) {
            throw new IllegalArgumentException("slot " + ownSlot + " of " + addresses.size() + " hosts");
        }
    }

    /** Returns the slot that a replica ID belongs to; 0 for the IDs that belong to none. */
    public static int slotOf(int replicaId) {
        return replicaId % ID_STEP;
    }

    /** Returns the addresses of a slot, or empty if the list has no such slot. */
    public Optional<ReplicaAddresses> atSlot(int slot) {
        return slot >= 1 && slot <= addresses.size() ? Optional.of(addresses.get(slot - 1)) : Optional.empty();
    }

    /** Returns whether {@code bootstrap.at} permits an automatic bootstrap at the given time. */
    boolean isBootstrapPeriod(Instant now) {
        return bootstrapAt
                .filter(at -> !now.isBefore(at.minus(CLOCK_SKEW_MAX)) && now.isBefore(at.plus(BOOTSTRAP_PERIOD)))
                .isPresent();
    }

    /** Returns the addresses of this process. */
    public ReplicaAddresses own() {
        return addresses.get(ownSlot - 1);
    }

    /** Returns the addresses by replica ID, with the given ID for this process and the first ID of every other slot. */
    public SortedMap<Integer, ReplicaAddresses> replicas(int ownId) {
        if (slotOf(ownId) != ownSlot) {
            throw new IllegalArgumentException("replica ID " + ownId + " does not belong to slot " + ownSlot);
        }
        SortedMap<Integer, ReplicaAddresses> replicas = new TreeMap<>();
        for (int slot = 1; slot <= addresses.size(); slot++) {
            replicas.put(slot == ownSlot ? ownId : slot, addresses.get(slot - 1));
        }
        return replicas;
    }
}
