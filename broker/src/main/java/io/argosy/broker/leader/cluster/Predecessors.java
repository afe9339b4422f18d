package io.argosy.broker.leader.cluster;

import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.raft.RaftNode;
import io.argosy.wire.route.HistoryTerms;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The earlier broker groups of this one's name, and its own restores. Thread-safe. */
public record Predecessors(BrokerGroupCluster cluster, BrokerGroupCluster.Dependencies broker) {
    private static final Logger log = LoggerFactory.getLogger(Predecessors.class);

    /** Returns whether a replacement, a restore or a forced recovery may have lost changes that other parts still have. */
    boolean mayHaveLostChanges() {
        return isRestored() || !listings().isEmpty();
    }

    /**
     * Raises the term of a replacement above those of its predecessors, because Kafka clients ignore a leader whose epoch is
     * lower than one that they have seen for the partition. A restore skips terms itself. Call it periodically.
     */
    public void skipTheirTerms(RaftNode node) {
        var leadership = broker.leadership().view();
        if (!leadership.isLeader() || isRestored()) {
            return;
        }
        List<Listing> predecessors = listings();
        // A listing's version covers its restores. Each predecessor may also have been a replacement itself.
        long history = predecessors.stream()
                .mapToLong(listing -> HistoryTerms.historyOf(listing.version()))
                .max()
                .orElse(0);
        long term = (history + predecessors.size()) * HistoryTerms.JUMP;
        if (leadership.term() < term) {
            log.info("skipping the terms of the broker groups that this one replaces term={}", term);
            node.operations().skipToTerm(term);
        }
    }

    private boolean isRestored() {
        return !broker.state().restores().points().isEmpty();
    }

    private List<Listing> listings() {
        List<Listing> removed = cluster.stored().listings().stream()
                .filter(listing -> listing.removed() && !cluster.ownUuid().equals(Optional.of(listing.uuid())))
                .toList();
        if (removed.isEmpty()) {
            return removed;
        }
        String own = broker.ownGroup().get().name();
        return removed.stream().filter(listing -> listing.name().equals(own)).toList();
    }
}
