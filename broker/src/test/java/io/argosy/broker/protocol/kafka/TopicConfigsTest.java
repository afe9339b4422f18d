package io.argosy.broker.protocol.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.DescribeReplicaResponse;
import org.junit.jupiter.api.Test;

final class TopicConfigsTest {
    @Test
    void learnersDoNotRaiseTheMajority() {
        var status = DescribeReplicaResponse.newBuilder();
        for (int id = 1; id <= 4; id++) {
            status.addMembersBuilder().setReplicaId(id).setVoter(id <= 3);
        }

        assertThat(TopicConfigs.majorityOf(status.build())).isEqualTo(2);
    }
}
