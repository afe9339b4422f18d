package io.argosy.broker.leader.metadata;

import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** Numbers the replicas of a cluster: 19 bits of a hash of the broker group's name, and then the replica ID. */
final class NodeIds {

    private static final int REPLICA_ID_BITS = 10;

    /** Keeps node IDs far below 2^31, because Kafka's Java client derives further IDs by subtracting them from that. */
    private static final int GROUP_HASH_MASK = (1 << 19) - 1;

    private NodeIds() {}

    /** Returns the ID without the replica's part. If hashes collide, the later broker group takes the next free value. */
    static int prefixOf(BrokerGroup group, BrokerGroupDirectory directory) {
        Set<Integer> taken = new HashSet<>();
        directory.listings().stream()
                .takeWhile(listing -> !group.groupUuid().equals(Optional.of(listing.uuid())))
                .filter(listing -> !listing.removed())
                .forEach(listing -> taken.add(firstFree(listing.name(), taken)));
        return firstFree(group.name(), taken) << REPLICA_ID_BITS;
    }

    private static int firstFree(String name, Set<Integer> taken) {
        int hash = name.hashCode() & GROUP_HASH_MASK;
        while (taken.contains(hash)) {
            hash = (hash + 1) & GROUP_HASH_MASK;
        }
        return hash;
    }
}
