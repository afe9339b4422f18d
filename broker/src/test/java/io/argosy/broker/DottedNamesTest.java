package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.BuryMessageRequest;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.Grant;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.RedriveRequest;
import io.argosy.proto.v1.SpreadTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicReader;
import io.argosy.proto.v1.UndeleteRequest;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that no name with a dot is stored while a replica of an older version could still become the leader. */
@LongRun
final class DottedNamesTest {
    @Test
    void dotsNeedFeatureLevel19(@TempDir Path directory) throws Exception {
        try (LocalCluster cluster = LocalCluster.startAtFeatureLevel(directory, 18);
                ArgosyClient client = cluster.client();
                Producer producer = client.producer().build();
                PullConsumer consumer = client.pullConsumer("a.b").build()) {
            var admin = cluster.admin(1);
            var create = CreateTopicRequest.newBuilder();
            TopicInfo topic = admin.createTopic(create.setName("t").build()).getTopic();
            var spread = SpreadTopicRequest.newBuilder().setLike(topic);
            var undelete = UndeleteRequest.newBuilder().setName("a.b").build();
            ClusterSettings settings = ClusterSettings.newBuilder()
                    .addGrants(Grant.newBuilder()
                            .setUser("*")
                            .setAction(GrantedAction.GRANTED_ACTION_PUBLISH)
                            .setResource("topic:a.*"))
                    .build();

            List<AdminStatus> statuses = List.of(
                    admin.createTopic(create.setName("a.b").build()).getStatus(),
                    admin.spreadTopic(spread.setName("a.b").build()).getStatus(),
                    admin.spreadTopic(spread.setName("u")
                                    .addReaders(TopicReader.newBuilder().setGroup("a.b"))
                                    .build())
                            .getStatus(),
                    admin.configureGroup(ConfigureGroupRequest.newBuilder()
                                    .setName("a.b")
                                    .setCreate(true)
                                    .build())
                            .getStatus(),
                    admin.buryMessage(BuryMessageRequest.newBuilder()
                                    .setGroup("a.b")
                                    .setTopic("t")
                                    .build())
                            .getStatus(),
                    admin.undeleteTopic(undelete).getStatus(),
                    admin.undeleteGroup(undelete).getStatus(),
                    AdminCalls.replaceSettings(admin, settings, 1));
            admin.redrive(RedriveRequest.newBuilder().setGroup("a.b").build());

            assertThat(statuses).allMatch(status -> status.getMessage().contains("feature level 19"));
            assertThatThrownBy(() -> producer.send(Message.of("a.b", new byte[1])))
                    .hasMessageContaining("feature level 19");
            assertThatThrownBy(() -> consumer.commit(new QueueRef("t", "g1", 0), 0))
                    .hasMessageContaining("feature level 19");
            ReplicatedState state = cluster.broker(1).leader().state();
            assertThat(state.topics().all()).hasSize(1);
            assertThat(state.consumerGroups().groups()).isEmpty();
        }
    }
}
