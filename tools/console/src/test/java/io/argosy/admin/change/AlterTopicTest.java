package io.argosy.admin.change;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.query.TopicSettingsByBrokerGroup;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.WhenFull;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class AlterTopicTest {
    private static GroupResult<TopicInfo> topicIn(String group, int queues, long retentionMillis, long changedMillis) {
        return new GroupResult<>(
                new Group(group, "", 1, Optional.of(1), List.of()),
                TopicInfo.newBuilder()
                        .setQueueCount(queues)
                        .setRetentionMillis(retentionMillis)
                        .setChangedMillis(changedMillis)
                        .build());
    }

    @Test
    void brokerGroupThatMissedAChangeCatchesUpWithTheNextChange() {
        TopicSettingsByBrokerGroup topic =
                new TopicSettingsByBrokerGroup(List.of(topicIn("newest", 8, 1, 50), topicIn("old", 2, 9, 40)));
        AlterTopicRequest change = AlterTopicRequest.newBuilder()
                .setWhenFull(WhenFull.WHEN_FULL_REFUSE)
                .setQueueCount(12)
                .build();

        assertThat(AlterTopic.requestsByGroup(topic, change, false, 10).values())
                .containsExactly(
                        change.toBuilder().setQueueCount(8).setChangedMillis(51).build(),
                        change.toBuilder()
                                .setQueueCount(4)
                                .setChangedMillis(51)
                                .setRetentionMillis(1)
                                .setRetentionBytes(0)
                                .build());
    }
}
