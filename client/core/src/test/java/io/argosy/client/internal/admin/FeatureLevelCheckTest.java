package io.argosy.client.internal.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.argosy.proto.v1.CompactionSettings;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.DescribeCallerResponse;
import io.argosy.proto.v1.IfExpired;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import io.argosy.wire.protocol.TopicRetention;
import io.grpc.MethodDescriptor;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FeatureLevelCheckTest {

    private record AtLevel(int level) implements BrokerGroupAdmin {
        @Override
        public <Q, R extends Message> R call(MethodDescriptor<Q, R> method, Q request) {
            var response =
                    DescribeCallerResponse.newBuilder().setFeatureLevel(level).build();
            return method.parseResponse(response.toByteString().newInput());
        }
    }

    private static FeatureLevelCheck ofTopic(TopicType type, long ttlMillis, long dedupWindowMillis) {
        return FeatureLevelCheck.of(TopicInfo.newBuilder()
                .setType(type)
                .setTtlMillis(ttlMillis)
                .setDedupWindowMillis(dedupWindowMillis)
                .build());
    }

    private static FeatureLevelCheck ofGroup(int factor, IfExpired action) {
        return FeatureLevelCheck.of(ConfigureGroupRequest.newBuilder()
                .setPriorityFactor(factor)
                .setIfExpired(action)
                .build());
    }

    @Test
    void settingThatAnOlderBrokerWouldIgnoreNeedsLevel18() {
        assertThat(List.of(
                        ofTopic(TopicType.TOPIC_TYPE_PRIORITY, 0, 0),
                        ofTopic(TopicType.TOPIC_TYPE_NORMAL, 1, 0),
                        ofTopic(TopicType.TOPIC_TYPE_NORMAL, 0, 60_000),
                        ofGroup(0, IfExpired.IF_EXPIRED_DEAD_LETTER),
                        ofGroup(100, IfExpired.IF_EXPIRED_DISCARD)))
                .allMatch(check -> check.problemIn("g1", new AtLevel(17)).isPresent())
                .allMatch(check -> check.problemIn("g1", new AtLevel(18)).isEmpty());
    }

    @Test
    void foreverASizeLimitAndCompactionNeedLevel21() {
        assertThat(List.of(
                        TopicInfo.newBuilder().setRetentionMillis(TopicRetention.FOREVER.toMillis()),
                        TopicInfo.newBuilder()
                                .setCompaction(CompactionSettings.newBuilder().setMinLagMillis(1)),
                        TopicInfo.newBuilder().setTtlMillis(1).setRetentionBytes(1)))
                .map(topic -> FeatureLevelCheck.of(topic.build()))
                .allMatch(check -> check.problemIn("g1", new AtLevel(20)).isPresent())
                .allMatch(check -> check.problemIn("g1", new AtLevel(21)).isEmpty());
    }

    @Test
    void defaultsAreAcceptedAtLowerLevels() {
        assertThat(List.of(
                        ofTopic(TopicType.TOPIC_TYPE_FIFO, 0, 600_000), ofGroup(100, IfExpired.IF_EXPIRED_DEAD_LETTER)))
                .allMatch(check -> check.problemIn("g1", new AtLevel(17)).isEmpty());
    }
}
