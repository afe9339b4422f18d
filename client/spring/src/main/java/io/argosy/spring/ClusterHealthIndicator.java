package io.argosy.spring;

import io.argosy.client.ArgosyException;
import io.argosy.client.ClusterDescription;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/**
 * Reports UP while at least one broker group has a leader. One failed group among several affects only the topics that
 * are hosted on that group alone.
 */
final class ClusterHealthIndicator implements HealthIndicator {

    private final Supplier<ClusterDescription> cluster;

    ClusterHealthIndicator(Supplier<ClusterDescription> cluster) {
        this.cluster = cluster;
    }

    @Override
    public Health health() {
        ClusterDescription now;
        try {
            now = cluster.get();
        } catch (ArgosyException e) {
            return Health.down(e).build();
        }
        Map<String, String> leaders = new TreeMap<>();
        now.groups().forEach(group -> leaders.put(group.name(), leader(group).orElse("none")));
        boolean isLed = now.groups().stream().anyMatch(group -> leader(group).isPresent());
        return (isLed ? Health.up() : Health.down())
                .withDetail("leaders", leaders)
                .build();
    }

    /** Returns the leader if it is connected. A name server keeps reporting the last leader after it disconnects. */
    private static Optional<String> leader(ClusterDescription.Group group) {
        return group.leader()
                .filter(ClusterDescription.Replica::connected)
                .map(ClusterDescription.Replica::clientAddress);
    }
}
