package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.Caller;
import io.argosy.broker.leader.cluster.ClusterView;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.cluster.ForwardedBatch.ForwardedCaller;
import io.argosy.broker.leader.cluster.ForwardedBatch.Kind;
import io.argosy.broker.leader.cluster.ForwardedBatch.Operation;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.GroupGeneration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** The other broker groups that the coordinator can tell about a share group. Event loop only. */
record SharePeers(ActiveGroups active, LocalOffsetService local) {

    /** Returns the links to the responsive broker groups that support share groups, by their UUID. */
    Map<UUID, HostLink> links(ClusterView view) {
        Map<UUID, HostLink> links = new LinkedHashMap<>();
        Optional<OffsetForwarder> forwarder = active.forwarder();
        for (Peer peer : view.peers()) {
            if (forwarder.isPresent()
                    && peer.responsive()
                    && peer.report().orElseThrow().featureLevel() >= Feature.SHARE_GROUPS.level()) {
                UUID uuid = peer.listing().uuid();
                links.put(uuid, forwarder.get().link(uuid));
            }
        }
        return links;
    }

    /** Does not wait for the other broker groups, because the mark only selects the list in which Kafka's tools show a consumer group. */
    void unmarkShareGroup(Caller caller, String group) {
        if (!local.registry().isShareGroup(group)) {
            return;
        }
        local.registry().setShareGroup(caller, group, false);
        var end = new Operation(Kind.SHARE_END, ForwardedCaller.of(caller), group, Map.of(), GroupGeneration.NONE);
        for (HostLink link : links(local.groupOffsets().clusterView()).values()) {
            var _ = link.send(end);
        }
    }
}
