package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.IfExpired;
import io.argosy.proto.v1.SpreadTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker group at feature level 17 can have older replicas, which would stop at a setting of level 18. */
class SettingsDuringUpgradeTest {

    @Test
    void settingsOfLevel18AreRejectedAndTheirDefaultsAreNotWritten(@TempDir Path directory) throws Exception {
        try (LocalCluster cluster = LocalCluster.startAtFeatureLevel(directory, 17)) {
            var admin = cluster.admin(cluster.awaitLeader());
            var create = CreateTopicRequest.newBuilder().setName("t");
            var alter = AlterTopicRequest.newBuilder().setName("t");
            var group = ConfigureGroupRequest.newBuilder().setName("g").setCreate(true);
            TopicInfo topic = admin.createTopic(create.build()).getTopic();

            List<AdminStatus> statuses = List.of(
                    admin.createTopic(create.setName("u")
                                    .setType(TopicType.TOPIC_TYPE_PRIORITY)
                                    .build())
                            .getStatus(),
                    admin.spreadTopic(SpreadTopicRequest.newBuilder()
                                    .setName("u")
                                    .setLike(topic.toBuilder().setTtlMillis(1))
                                    .build())
                            .getStatus(),
                    admin.alterTopic(alter.setDedupWindowMillis(60_000).build()).getStatus(),
                    admin.configureGroup(group.setPriorityFactor(0).build()).getStatus(),
                    admin.configureGroup(group.setPriorityFactor(100)
                                    .setIfExpired(IfExpired.IF_EXPIRED_DISCARD)
                                    .build())
                            .getStatus());
            assertThat(statuses).allMatch(status -> status.getMessage().contains("feature level 18"));

            // A command with a setting would set the modification time.
            alter.setTtlMillis(0).setDedupWindowMillis(600_000);
            assertThat(admin.alterTopic(alter.build()).getTopic()).isEqualTo(topic);
            var created = admin.configureGroup(
                    group.setIfExpired(IfExpired.IF_EXPIRED_DEAD_LETTER).build());
            assertThat(created.getSettings().getPriorityFactor()).isEqualTo(100);
            assertThat(created.getSettings().getOwn().getChangedMillis()).isZero();
        }
    }
}
