package io.argosy.client.internal.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicPermission;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SettingsRequestBuilderTest {

    private static final long LAGGING_CLOCK_MILLIS = 10;

    @Test
    void alterTopicRequestUpdatesAnOutdatedBrokerGroupDespiteClockSkew() {
        TopicInfo old = TopicInfo.newBuilder()
                .setRetentionMillis(1)
                .setChangedMillis(100)
                .build();
        TopicInfo newest = TopicInfo.newBuilder()
                .setRetentionMillis(2)
                .setChangedMillis(200)
                .build();
        AlterTopicRequest change = AlterTopicRequest.newBuilder()
                .setPermission(TopicPermission.TOPIC_PERMISSION_READ)
                .build();

        assertThat(SettingsRequestBuilder.alterTopicRequest(change, old, List.of(old, newest), LAGGING_CLOCK_MILLIS)
                        .build())
                .isEqualTo(change.toBuilder()
                        .setRetentionMillis(2)
                        .setRetentionBytes(0)
                        .setChangedMillis(201)
                        .build());
        assertThat(SettingsRequestBuilder.alterTopicRequest(change, newest, List.of(old, newest), LAGGING_CLOCK_MILLIS)
                        .build())
                .isEqualTo(change.toBuilder().setChangedMillis(201).build());
    }

    @Test
    void hostWithPartialChangesGetsNoSettingsOfAReturningHostAndWins() {
        var copy = TopicInfo.newBuilder()
                .setRetentionMillis(90)
                .setPartialChangeMillis(200)
                .build();
        var returning =
                TopicInfo.newBuilder().setRetentionMillis(7).setChangedMillis(1).build();
        var change = AlterTopicRequest.newBuilder().setTtlMillis(1000).build();
        var outdated = TopicInfo.newBuilder().setRetentionMillis(3).build();
        List<TopicInfo> all = List.of(copy, returning, outdated);

        assertThat(SettingsRequestBuilder.alterTopicRequest(change, outdated, all, LAGGING_CLOCK_MILLIS)
                        .build())
                .isEqualTo(change.toBuilder().setChangedMillis(201).build());
        assertThat(SettingsRequestBuilder.alterTopicRequest(change, returning, all, LAGGING_CLOCK_MILLIS)
                        .build())
                .isEqualTo(change.toBuilder().setChangedMillis(201).build());
        assertThat(SettingsRequestBuilder.alterTopicRequest(change, copy, all, LAGGING_CLOCK_MILLIS)
                        .build())
                .isEqualTo(change.toBuilder().setChangedMillis(202).build());
    }

    @Test
    void outdatedBrokerGroupLosesAReserveThatWasRemoved() {
        var old = TopicInfo.newBuilder()
                .setReserveBytes(1 << 20)
                .setChangedMillis(100)
                .build();
        var newest = TopicInfo.newBuilder().setChangedMillis(200).build();
        var change = AlterTopicRequest.newBuilder().setTtlMillis(1000).build();

        assertThat(SettingsRequestBuilder.alterTopicRequest(change, old, List.of(old, newest), 300))
                .returns(true, AlterTopicRequest.Builder::hasReserveBytes)
                .returns(0L, AlterTopicRequest.Builder::getReserveBytes);
    }

    @Test
    void immediateChangeLeavesAMissedReductionToTheSynchronization() {
        var old = TopicInfo.newBuilder()
                .setRetentionMillis(9)
                .setChangedMillis(100)
                .build();
        var newest = TopicInfo.newBuilder()
                .setRetentionMillis(2)
                .setOldRetentionUntilMillis(5000)
                .setChangedMillis(200)
                .build();
        var change = AlterTopicRequest.newBuilder()
                .setRetentionBytes(1000)
                .setAtOnce(true)
                .build();

        assertThat(SettingsRequestBuilder.alterTopicRequest(change, old, List.of(old, newest), 300)
                        .build())
                .isEqualTo(change.toBuilder().setChangedMillis(101).build());
    }
}
