package io.argosy.broker.state.directory;

import io.argosy.wire.route.HistoryTerms;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The broker groups of a cluster, and the one that coordinates Kafka consumer groups. Copies can be merged in any order and
 * any number of times, with the same result.
 *
 * @param listings sorted by UUID. A removed broker group stays listed, so that a stale copy cannot add it again
 */
public record BrokerGroupDirectory(List<Listing> listings) {

    public static final BrokerGroupDirectory EMPTY = new BrokerGroupDirectory(List.of());

    public static final long NO_EPOCH = -1;

    /** The coordinator epoch of a broker group that has never known another. */
    public static final long FIRST_EPOCH = 0;

    /**
     * One broker group.
     *
     * @param version 0 if only a name server has reported the broker group. It is at least the broker group's history
     *     epoch, which tells the coordinator about restores
     * @param epoch the highest coordinator epoch that the broker group has claimed, or {@link #NO_EPOCH}
     */
    public record Listing(
            UUID uuid, String name, long version, boolean removed, long epoch, List<String> adminAddresses) {

        private static final Comparator<Listing> OLDEST_FIRST = Comparator.comparingLong(Listing::version)
                .thenComparing(Listing::removed)
                .thenComparing(listing -> listing.name + listing.adminAddresses);

        public Listing asRemoved() {
            return new Listing(uuid, name, version, true, epoch, adminAddresses);
        }

        public Listing withEpoch(long claimed) {
            return new Listing(uuid, name, version, removed, claimed, adminAddresses);
        }

        private Listing merge(Listing other) {
            return equals(other)
                    ? this
                    : (OLDEST_FIRST.compare(this, other) < 0 ? other : this).withEpoch(Math.max(epoch, other.epoch));
        }
    }

    public BrokerGroupDirectory merge(BrokerGroupDirectory other) {
        Map<UUID, Listing> merged = new TreeMap<>();
        Stream.concat(listings.stream(), other.listings.stream())
                .forEach(listing -> merged.merge(listing.uuid, listing, Listing::merge));
        return new BrokerGroupDirectory(List.copyOf(merged.values()));
    }

    public BrokerGroupDirectory with(Listing listing) {
        return merge(new BrokerGroupDirectory(List.of(listing)));
    }

    /** Returns the listings that are not removed. */
    public List<Listing> members() {
        return listings.stream().filter(listing -> !listing.removed()).toList();
    }

    public Optional<Listing> find(UUID uuid) {
        return listings.stream().filter(listing -> listing.uuid.equals(uuid)).findFirst();
    }

    /** Returns the broker group with the highest epoch, unless it was removed. A lower epoch never becomes valid again. */
    public Optional<Listing> coordinator() {
        return latestClaim().filter(listing -> !listing.removed);
    }

    /** Returns the broker group with the highest epoch, even if it was removed. */
    public Optional<Listing> latestClaim() {
        return listings.stream()
                .max(Comparator.comparingLong(Listing::epoch).thenComparing(Listing::uuid))
                .filter(listing -> listing.epoch != NO_EPOCH);
    }

    /** Returns whether the latest claims of both directories are the same, or both have none. */
    public boolean hasSameClaimAs(BrokerGroupDirectory other) {
        return highestEpoch() == other.highestEpoch()
                && latestClaim().map(Listing::uuid).equals(other.latestClaim().map(Listing::uuid));
    }

    /** Returns the latest claim if its broker group, or a replacement with the same name, is still in the cluster. */
    public Optional<Listing> claimToInherit() {
        return latestClaim()
                .filter(claim ->
                        listings.stream().anyMatch(listing -> !listing.removed && listing.name.equals(claim.name)));
    }

    /** Returns the broker group's epoch if it is the coordinator, and otherwise {@link #NO_EPOCH}. */
    public long coordinatorEpochOf(UUID uuid) {
        return coordinator()
                .filter(listing -> listing.uuid.equals(uuid))
                .map(Listing::epoch)
                .orElse(NO_EPOCH);
    }

    /** Returns a Raft term above those of the removed broker groups that had this one's name; 0 if there are none. */
    public long termAfterPredecessorsOf(UUID uuid) {
        String name = find(uuid).map(Listing::name).orElse("");
        List<Listing> predecessors = listings.stream()
                .filter(listing -> listing.removed && listing.name.equals(name) && !listing.uuid.equals(uuid))
                .toList();
        // A listing's version covers its restores. Each predecessor may also have been a replacement itself.
        long history = predecessors.stream()
                .mapToLong(listing -> HistoryTerms.historyOf(listing.version))
                .max()
                .orElse(0);
        return (history + predecessors.size()) * HistoryTerms.JUMP;
    }

    public long highestEpoch() {
        return listings.stream().mapToLong(Listing::epoch).max().orElse(NO_EPOCH);
    }
}
