package io.argosy.broker.leader.cluster;

import static io.argosy.broker.state.directory.BrokerGroupDirectory.EMPTY;
import static io.argosy.broker.state.directory.BrokerGroupDirectory.NO_EPOCH;

import io.argosy.broker.leader.cluster.BrokerGroupCluster.Dependencies;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.Report;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.Replica;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** The other broker groups of the cluster: those in the directory, and those that a name server introduces (ADR 131). Thread-safe. */
public final class Members {

    /**
     * Another broker group.
     *
     * @param address the admin address of its leader, or else of a running replica; empty if it is known to be down
     * @param isRegistered whether a name server lists it. That can last for a day after it has stopped
     */
    public record Member(String name, Optional<String> address, boolean isRegistered) {

        /** Returns whether only the directory still knows the broker group. */
        public boolean isAbsent() {
            return address.isEmpty() && !isRegistered;
        }
    }

    private final Dependencies dependencies;
    private final ReplicatedState state;
    private final PeerSurveyor surveyor;

    Members(Dependencies dependencies) {
        this.dependencies = dependencies;
        this.state = dependencies.state();
        this.surveyor = new PeerSurveyor(this, dependencies.network(), dependencies.timers());
    }

    public NameServerView nameServers() {
        return dependencies.routes();
    }

    /** Returns one member for each name, sorted. Of a broker group and its replacement, the registered one counts. */
    public List<Member> list() {
        ClusterView view = view();
        Map<String, Member> byName = new TreeMap<>();
        for (Listing listing : withLocalKnowledge(view.directory()).listings()) {
            if (isPeer(listing)) {
                Member member = memberOf(listing, view);
                Member other = byName.get(member.name);
                if (other == null || other.isAbsent() || member.isRegistered) {
                    byName.put(member.name, member);
                }
            }
        }
        if (!byName.isEmpty()) {
            // The predecessor of a take-over can still be running.
            byName.remove(dependencies.ownGroup().get().name());
        }
        return List.copyOf(byName.values());
    }

    /** Like {@link #list}, after a name server has had the chance to introduce a new broker group. Never fails. */
    public CompletableFuture<List<Member>> refresh() {
        CompletableFuture<List<Member>> members = new CompletableFuture<>();
        nameServers().refresh(() -> members.complete(list()));
        return members;
    }

    /** Asks a name server if any of the names is unknown. Another broker group may have chosen them, and can learn of a new one first. */
    CompletableFuture<List<Member>> lookUp(List<String> names) {
        List<Member> known = list();
        Set<String> unknown = new HashSet<>(names);
        unknown.remove(dependencies.ownGroup().get().name());
        known.forEach(member -> unknown.remove(member.name()));
        return unknown.isEmpty() ? CompletableFuture.completedFuture(known) : refresh();
    }

    /** A survey finds the leader while the name servers are down, but they notice a stopped replica sooner. */
    private Member memberOf(Listing listing, ClusterView view) {
        Optional<String> surveyed = view.peers().stream()
                .filter(peer -> peer.responsive() && peer.listing().uuid().equals(listing.uuid()))
                .map(Peer::address)
                .findFirst();
        BrokerGroup route = routeOf(listing).orElse(null);
        if (route == null) {
            return new Member(listing.name(), surveyed, false);
        }
        List<String> connected = route.connectedAdminAddresses();
        if (connected.isEmpty() || surveyed.filter(connected::contains).isPresent()) {
            return new Member(listing.name(), surveyed, true);
        }
        return new Member(listing.name(), Optional.of(connected.get(0)), true);
    }

    Optional<UUID> ownUuid() {
        return dependencies.ownUuid().get();
    }

    BrokerGroupDirectory stored() {
        return ownUuid().map(state.directory()::directoryOf).orElse(EMPTY);
    }

    /** Returns whether this replica has never known another broker group. */
    public boolean isAlone() {
        return state.directory().isEmpty()
                && view().peers().isEmpty()
                && nameServers().groups().isEmpty();
    }

    /** Returns the result of the latest survey, which can be seconds old. */
    public ClusterView view() {
        return surveyor.view();
    }

    /** Uses a report from before a restart until its broker group responds. It must list all topics. Call it before any survey. */
    public void recall(Report report) {
        surveyor.recall(report);
    }

    /** Returns a view in which each responsive peer has reported after this call. Never fails. */
    public CompletableFuture<ClusterView> survey() {
        return isAlone() ? CompletableFuture.completedFuture(ClusterView.ALONE) : surveyor.survey();
    }

    /** Adds the stored directory, and the broker groups that only a name server has reported. */
    BrokerGroupDirectory withLocalKnowledge(BrokerGroupDirectory directory) {
        List<Listing> routed = nameServers().groups().stream()
                .flatMap(group -> group.groupUuid().stream()
                        .map(uuid -> new Listing(uuid, group.name(), 0, false, NO_EPOCH, adminAddresses(group))))
                .toList();
        return directory.merge(stored()).merge(inherited()).merge(new BrokerGroupDirectory(routed));
    }

    /** A take-over continues its predecessor's backup. An independent copy does not, and begins a cluster of its own. */
    private BrokerGroupDirectory inherited() {
        if (state.backup().current().parent().isEmpty()) {
            return EMPTY;
        }
        return ownUuid().map(state.directory()::inheritedBy).orElse(EMPTY);
    }

    boolean isPeer(Listing listing) {
        return !listing.removed() && !ownUuid().equals(Optional.of(listing.uuid()));
    }

    Stream<String> addressesOf(Listing listing) {
        return Stream.concat(
                        routeOf(listing).stream().flatMap(group -> adminAddresses(group).stream()),
                        listing.adminAddresses().stream())
                .distinct();
    }

    Optional<BrokerGroup> routeOf(Listing listing) {
        return nameServers().groups().stream()
                .filter(group -> group.groupUuid().equals(Optional.of(listing.uuid())))
                .findFirst();
    }

    static List<String> adminAddresses(BrokerGroup group) {
        return group.replicas().stream().map(Replica::adminAddress).toList();
    }
}
