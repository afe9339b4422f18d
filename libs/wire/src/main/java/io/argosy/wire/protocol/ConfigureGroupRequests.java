package io.argosy.wire.protocol;

import io.argosy.proto.v1.ConfigureGroupRequest;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;

/**
 * Builds the requests that change a consumer group's settings in several broker groups. The newest settings win, so all requests
 * have the same time, and that of a broker group includes the changes that it has missed.
 */
public final class ConfigureGroupRequests {

    private ConfigureGroupRequests() {}

    /**
     * Builds one broker group's request to configure a consumer group, creating it there if necessary.
     *
     * @param all the consumer group's explicit settings in each broker group that has it
     */
    public static ConfigureGroupRequest forBrokerGroup(
            ConfigureGroupRequest change,
            Optional<ConfigureGroupRequest> here,
            Collection<ConfigureGroupRequest> all,
            long nowMillis) {
        ConfigureGroupRequest newest = all.stream()
                .max(Comparator.comparingLong(ConfigureGroupRequest::getChangedMillis))
                .orElse(ConfigureGroupRequest.getDefaultInstance());
        boolean missed = here.map(own -> own.getChangedMillis() < newest.getChangedMillis())
                .orElse(true);
        ConfigureGroupRequest.Builder request = missed ? newest.toBuilder() : ConfigureGroupRequest.newBuilder();
        // Clear the old retry delays and pause if the change replaces them. Protobuf's mergeFrom would otherwise append
        // to the old delays and keep the old pause reason.
        if (change.hasDelays()) {
            request.clearDelays();
        }
        if (change.hasPauseMillis()) {
            request.clearPausedUntilMillis().clearPauseReason();
        }
        return request.mergeFrom(change)
                .setCreate(here.isEmpty())
                .setChangedMillis(Math.max(nowMillis, newest.getChangedMillis() + 1))
                .build();
    }
}
