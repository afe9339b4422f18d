package io.argosy.broker.protocol.kafka;

import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.wire.route.RouteSource;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The reasons for which the broker serves no request of a Kafka client. */
final class KafkaAdmission {
    private KafkaAdmission() {}

    static Optional<String> clusterRejection(FeatureLevel features, RouteSource routes) {
        if (!features.isOn(Feature.KAFKA_PROTOCOL)) {
            return Optional.of("Kafka clients need feature level " + Feature.KAFKA_PROTOCOL.level()
                    + "; finish the upgrade of all replicas");
        }
        if (!features.isOn(Feature.KAFKA_BROKER_GROUPS)
                && !routes.remoteBrokerGroups().isEmpty()) {
            return Optional.of("with several broker groups, Kafka clients need feature level "
                    + Feature.KAFKA_BROKER_GROUPS.level() + "; finish the upgrade of all replicas");
        }
        if (routes.localBrokerGroups().stream().anyMatch(RouteSource.BrokerGroup::replicasShareOneAddress)) {
            return Optional.of(
                    "Kafka clients cannot reach the leader through a shared address; advertise a separate client address for each replica");
        }
        return Optional.empty();
    }

    /**
     * Returns a check that rejects clients until a starting replica has caught up. Before that, its users are missing or
     * outdated, and no leader checks a login or a Metadata request again.
     */
    static Supplier<Optional<String>> startupRejection(LeadershipView leadership, BooleanSupplier isCaughtUp) {
        // A replica that is elected while it still replays its log does not know the commit index yet.
        AtomicBoolean hadLeader = new AtomicBoolean();
        leadership.onChange(
                () -> hadLeader.compareAndSet(false, leadership.view().leader().isPresent()));
        return () -> leadership.view().isLeader() || (hadLeader.get() && isCaughtUp.getAsBoolean())
                ? Optional.empty()
                : Optional.of("this replica is starting, and may not know the current users yet");
    }
}
