package io.argosy.wire.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.ConfigureGroupRequest.Delays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ConfigureGroupRequestsTest {

    private static final long LAGGING_CLOCK_MILLIS = 10;

    @Test
    void consumerGroupIsCreatedWithTheNewestSettingsPlusRequestedChanges() {
        ConfigureGroupRequest newest = ConfigureGroupRequest.newBuilder()
                .setAttempts(5)
                .setDelays(Delays.newBuilder().addMillis(1))
                .setPausedUntilMillis(999)
                .setPauseReason("moving")
                .setChangedMillis(200)
                .build();
        ConfigureGroupRequest change = ConfigureGroupRequest.newBuilder()
                .setDelays(Delays.newBuilder().addMillis(2))
                .setPauseMillis(0)
                .build();

        assertThat(ConfigureGroupRequests.forBrokerGroup(
                        change, Optional.empty(), List.of(newest), LAGGING_CLOCK_MILLIS))
                .isEqualTo(change.toBuilder()
                        .setCreate(true)
                        .setAttempts(5)
                        .setChangedMillis(201)
                        .build());
        assertThat(ConfigureGroupRequests.forBrokerGroup(change, Optional.of(newest), List.of(newest), 300))
                .isEqualTo(change.toBuilder().setChangedMillis(300).build());
    }
}
