package io.argosy.broker.leader.metadata;

import io.argosy.broker.leader.cluster.ClusterView;
import io.argosy.broker.leader.cluster.TopicLocation;
import io.argosy.broker.leader.cluster.TopicLocator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** Finds spread topics by the IDs of their provisional maps. It is rebuilt at the first lookup in a new view. Thread-safe. */
final class ProvisionalUuidIndex {

    private record Index(ClusterView view, long topicsVersion, Map<UUID, String> names) {}

    private volatile Index index = new Index(ClusterView.ALONE, -1, Map.of());

    // Each survey makes a new view, and comparing their contents would cost as much as the index.
    @SuppressWarnings("ReferenceEquality")
    Optional<String> find(TopicLocator locator, UUID uuid) {
        Index known = index;
        if (known.view != locator.view()
                || known.topicsVersion != locator.topics().version()) {
            known = build(locator);
            index = known;
        }
        return Optional.ofNullable(known.names.get(uuid));
    }

    private static Index build(TopicLocator locator) {
        Index built = new Index(locator.view(), locator.topics().version(), new HashMap<>());
        locator.view().peers().stream()
                .flatMap(peer -> peer.topics().keySet().stream())
                .distinct()
                .map(locator::locate)
                .filter(TopicLocation::isProvisional)
                .forEach(location -> built.names.put(location.topicUuid().orElseThrow(), location.name()));
        return built;
    }
}
