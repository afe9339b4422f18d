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
 * A Spring health indicator that reports UP while at least one broker group has a leader. One leader is enough, because
 * a failed broker group affects only the topics that no other group hosts.
 */
final class ClusterHealthIndicator implements HealthIndicator {

    private final Supplier<ClusterDescription> clusterDescriptionSupplier;

    ClusterHealthIndicator(Supplier<ClusterDescription> clusterDescriptionSupplier) {
        this.clusterDescriptionSupplier = clusterDescriptionSupplier;
    }

    @Override
    public Health health() {
        ClusterDescription now;
        try {
            now = clusterDescriptionSupplier.get();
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

    /**
     * Returns the address of the broker group's leader, if the leader is connected to the name server. A name server
     * keeps listing the last leader after that leader disconnects.
     */
    private static Optional<String> leader(ClusterDescription.Group group) {
        return group.leader()
                .filter(ClusterDescription.Replica::connected)
                .map(ClusterDescription.Replica::clientAddress);
    }
}
