package io.argosy.chaos;

import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.awaitility.Awaitility.await;

import io.argosy.chaos.frames.FrameSuite;
import io.argosy.chaos.frames.Users;
import io.argosy.chaos.frames.Users.Permission;
import io.argosy.wire.testing.LongRun;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;

/** Checks the record of the {@link FrameSuite} against Apache Kafka. {@code -Dargosy.golden=write} rewrites it. */
@LongRun
class KafkaFramesRecordingIT {

    @Test
    void recordedObservationsMatchRealKafka() throws Exception {
        // Kafka's retention uses the time of the records, which is in the past.
        try (ApacheKafka kafka = ApacheKafka.startWithUsers(
                        "apache-kafka-frames",
                        Users.ALL,
                        Users.PASSWORD,
                        "num.partitions=" + FrameSuite.PARTITIONS,
                        "log.retention.ms=-1",
                        "group.consumer.assignment.interval.ms=0",
                        "group.consumer.assignor.offload.enable=false",
                        "group.share.assignment.interval.ms=0",
                        "group.share.assignor.offload.enable=false",
                        "transaction.abort.timed.out.transaction.cleanup.interval.ms=500");
                Admin admin = kafka.newAdmin()) {
            List<String> observed = FrameSuite.run(
                    kafka.port(),
                    topic -> admin.deleteTopics(List.of(topic))
                            .all()
                            .toCompletionStage()
                            .toCompletableFuture()
                            .join(),
                    () -> {
                        grantPermissions(admin);
                        return kafka.saslPort();
                    });

            KafkaRecording.of("frames").assertKafkaMatches(Observations.parse(observed), FrameSuite::isSelected);
        }
    }

    private static void grantPermissions(Admin admin) throws Exception {
        List<AclBinding> acls = new ArrayList<>();
        for (Permission permission : Users.PERMISSIONS) {
            acls.addAll(allow(Users.APPLICATION, ResourceType.TOPIC, permission.name(), permission.onTopics()));
            acls.addAll(allow(Users.APPLICATION, ResourceType.GROUP, permission.name(), permission.onGroups()));
        }
        acls.addAll(allow(Users.OPERATOR, ResourceType.CLUSTER, "kafka-cluster", List.of(DESCRIBE, DESCRIBE_CONFIGS)));
        admin.createAcls(acls).all().get();
        await().until(() ->
                admin.describeAcls(AclBindingFilter.ANY).values().get().containsAll(acls));
    }

    private static List<AclBinding> allow(
            String user, ResourceType type, String prefix, List<AclOperation> operations) {
        return operations.stream()
                .map(operation -> new AclBinding(
                        new ResourcePattern(type, prefix, PatternType.PREFIXED),
                        new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW)))
                .toList();
    }
}
