package io.argosy.wire.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.ClusterSettings;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The operations that users and permissions from Kafka's requests allow in all protocols. */
final class KafkaOperationsTest {

    @ParameterizedTest
    @CsvSource({
        "kafka-read, topic:t, TOPIC, t, subscribe",
        "kafka-write, topic:t, TOPIC, t, publish",
        "kafka-all, topic:*, TOPIC, t, publish subscribe",
        "kafka-describe, topic:t, TOPIC, t, ''",
        "kafka-delete, topic:t, TOPIC, t, ''",
        "kafka-all, group:g, TOPIC, %DLQ%g, subscribe",
        "kafka-all, topic:*, TOPIC, %DLQ%g, ''",
        "kafka-describe, cluster, CLUSTER, '', ''",
        "kafka-idempotent-write, cluster, CLUSTER, '', ''"
    })
    void operationIncludesNoAdministrativeAction(
            String operation, String granted, Resource resource, String name, String expected) {
        var settings = ClusterSettings.newBuilder();
        settings.addUsersBuilder().setName("app");
        settings.addGrantsBuilder()
                .setUser("app")
                .setAction(Action.ofLabel(operation).orElseThrow().proto())
                .setResource(granted);
        assertThat(AccessTable.toPermission(settings.getGrants(0))).isPresent();
        AccessTable table = AccessTable.ofPermissions(settings.build());

        assertThat(Stream.of(Action.values())
                        .filter(action -> !action.isKafkaOperation()
                                && table.allows("app", AccessPermission.forAction(action, resource, name)))
                        .map(Action::label)
                        .collect(Collectors.joining(" ")))
                .isEqualTo(expected);
    }

    @Test
    void certificateIdentifiesThePrincipalOfKafkasAclsUnlessAUserHasItsName() {
        var settings = ClusterSettings.newBuilder();
        settings.addUsersBuilder().setName("CN=shop").setCreatedByKafka(true).setCertificatesSinceMillis(5);
        settings.addUsersBuilder().setName("CN=blocked").setCreatedByKafka(true);
        settings.addUsersBuilder().setName("blocked").setDisabled(true);
        settings.addUsersBuilder().setName("CN=manual");
        AccessTable table = AccessTable.ofPermissions(settings.build());

        assertThat(table.identifyByCertificate("shop", 5).user()).isEqualTo("CN=shop");
        assertThat(table.identifyByCertificate("shop", 4).failureReason()).contains("revoked");
        assertThat(table.identifyByCertificate("blocked", 5).failureReason()).contains("disabled");
        assertThat(table.identifyByCertificate("manual", 5).failureReason()).contains("no user 'manual'");
    }
}
