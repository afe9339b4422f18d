package io.argosy.admin.change;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.ConfigureGroupRequest.Delays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class GroupSettingsByBrokerGroupTest {
    private static Group group(String name) {
        return new Group(name, "", 1, Optional.of(1), List.of());
    }

    private static ConfigureGroupRequest.Builder settings(long changedMillis, long delayMillis) {
        return ConfigureGroupRequest.newBuilder()
                .setChangedMillis(changedMillis)
                .setDelays(Delays.newBuilder().addMillis(delayMillis));
    }

    @Test
    void brokerGroupThatMissedAChangeCatchesUpWithTheNextChange() {
        GroupSettingsByBrokerGroup places = new GroupSettingsByBrokerGroup(List.of(
                new GroupResult<>(
                        group("newest"),
                        Optional.of(settings(50, 1).setAttempts(3).build())),
                new GroupResult<>(
                        group("behind"),
                        Optional.of(settings(40, 1).setAttempts(9).build())),
                new GroupResult<>(group("without"), Optional.empty())));
        ConfigureGroupRequest change = settings(0, 2).build();

        assertThat(places.buildRequest(group("newest"), change, 10))
                .isEqualTo(settings(51, 2).build());
        assertThat(places.buildRequest(group("behind"), change, 10))
                .isEqualTo(settings(51, 2).setAttempts(3).build());
        assertThat(places.buildRequest(group("without"), change, 60))
                .isEqualTo(settings(60, 2).setAttempts(3).setCreate(true).build());
    }
}
