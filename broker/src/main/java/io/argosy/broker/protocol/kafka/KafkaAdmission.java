package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.access.ClientAuthorizer;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.server.listener.ClientConnection;
import io.argosy.wire.route.RouteSource;
import java.util.Optional;

/** The reasons for which the broker serves no request of a Kafka client. */
final class KafkaAdmission {
    private KafkaAdmission() {}

    static Optional<String> clusterRejection(FeatureLevel features, RouteSource routes) {
        if (!features.isOn(Feature.KAFKA_PROTOCOL)) {
            return Optional.of("Kafka clients need feature level " + Feature.KAFKA_PROTOCOL.level()
                    + "; finish the upgrade of all replicas");
        }
        if (!routes.remoteBrokerGroups().isEmpty()) {
            return Optional.of("Kafka clients are not supported in a cluster with several broker groups");
        }
        if (routes.localBrokerGroups().stream().anyMatch(RouteSource.BrokerGroup::replicasShareOneAddress)) {
            return Optional.of(
                    "Kafka clients cannot reach the leader through a shared address; advertise a separate client address for each replica");
        }
        return Optional.empty();
    }

    /** A Kafka client is anonymous even with a certificate, because this protocol does not apply the quotas of users. */
    static Optional<String> clientRejection(ClientAuthorizer authorizer, ClientConnection client) {
        return authorizer
                .identityError(authorizer.identifyAnonymous(client))
                .map(error -> error.code() == ErrorCode.UNAUTHORIZED
                        ? "access control or client.openTo requires a user, and Kafka clients cannot authenticate"
                        : error.text());
    }
}
