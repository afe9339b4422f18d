package io.argosy.broker.protocol.admin;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.leader.access.MissingRights;
import io.argosy.broker.leader.access.SettingsTables;
import io.argosy.broker.state.command.ReplaceSettings;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.settings.SharedSettings;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.DescribeCallerRequest;
import io.argosy.proto.v1.DescribeCallerResponse;
import io.argosy.proto.v1.DescribeSettingsRequest;
import io.argosy.proto.v1.DescribeSettingsResponse;
import io.argosy.proto.v1.ListMissingRightsRequest;
import io.argosy.proto.v1.ListMissingRightsResponse;
import io.argosy.proto.v1.MissingRight;
import io.argosy.proto.v1.ReplaceSettingsRequest;
import io.argosy.proto.v1.ReplaceSettingsResponse;
import io.argosy.wire.access.AccessTable;
import io.argosy.wire.access.SettingsRules;
import java.time.InstantSource;
import java.util.Optional;

/**
 * Handles the admin requests for cluster settings, such as users and permissions. Any replica serves reads. The leader
 * of the settings' home broker group executes changes.
 */
record SettingsCommands(AdminParts parts, InstantSource clock) {

    /**
     * The maximum number of missing permissions in one response. An operator grants more than that in several rounds.
     */
    private static final int MISSING_MAX = 1000;

    void describe(DescribeSettingsRequest request, OperatorCall<DescribeSettingsResponse> call) {
        DescribeSettingsResponse.Builder response = DescribeSettingsResponse.newBuilder()
                .setStatus(AdminAnswers.OK)
                .setReady(parts.state().features().isOn(Feature.SHARED_SETTINGS))
                .setEnforcesTenantLimits(parts.state().features().isOn(Feature.TENANT_LIMITS));
        parts.state()
                .settings()
                .current()
                .filter(own -> !request.hasKnown()
                        || own.version().isNewerThan(SettingsTables.version(request.getKnown()))
                        || !own.version()
                                .cluster()
                                .equals(SettingsTables.version(request.getKnown())
                                        .cluster()))
                .ifPresent(own -> response.setTable(SettingsTables.told(own)));
        call.answer(response.build());
    }

    void replace(ReplaceSettingsRequest request, OperatorCall<ReplaceSettingsResponse> call) {
        if (call.lacks(Feature.SHARED_SETTINGS)) {
            return;
        }
        if (!SettingsTables.isWhole(request.getTable().getStamp())) {
            call.end(AdminAnswers.invalid(
                    "the cluster settings in the request are invalid: they have no cluster ID or no version"));
            return;
        }
        ClusterSettings next;
        try {
            next = ClusterSettings.parseFrom(request.getTable().getContent());
        } catch (InvalidProtocolBufferException e) {
            call.end(AdminAnswers.invalid("the cluster settings cannot be read: " + e.getMessage()));
            return;
        }
        if (call.isInvalid(SettingsRules.problem(next))) {
            return;
        }
        if (SettingsRules.addsTenantLimits(current(), next) && call.lacks(Feature.TENANT_LIMITS)) {
            return;
        }
        ReplaceSettings command = SettingsTables.command(
                clock.millis(), request.hasChanged() ? request.getChanged() : ReplaceSettings.COPY, request.getTable());
        call.change(
                command,
                SharedSettings.Outcome.class,
                outcome -> ReplaceSettingsResponse.newBuilder()
                        .setStatus(AdminAnswers.OK)
                        .setOutdated(outcome == SharedSettings.Outcome.OUTDATED)
                        .build());
    }

    private ClusterSettings current() {
        return parts.state()
                .settings()
                .current()
                .flatMap(SettingsCommands::content)
                .orElse(ClusterSettings.getDefaultInstance());
    }

    void missing(ListMissingRightsRequest request, OperatorCall<ListMissingRightsResponse> call) {
        ListMissingRightsResponse.Builder response =
                ListMissingRightsResponse.newBuilder().setStatus(AdminAnswers.OK);
        MissingRights missing = parts.rights().missing();
        response.setSinceMillis(missing.sinceMillis()).setIncomplete(missing.isIncomplete());
        missing.list().stream().limit(MISSING_MAX).map(SettingsCommands::told).forEach(response::addRights);
        if (request.getForget()) {
            missing.forget();
        }
        call.answer(response.build());
    }

    void describeCaller(DescribeCallerRequest request, OperatorCall<DescribeCallerResponse> call) {
        Operator operator = Operator.current();
        ClusterSettings settings = current();
        call.answer(DescribeCallerResponse.newBuilder()
                .setStatus(AdminAnswers.OK)
                .setUser(operator.user())
                .setSuperuser(operator.isSuperuser())
                .setAccess(settings.getAccess())
                .addAllGrants(settings.getGrantsList().stream()
                        .filter(grant -> grant.getUser().equals(operator.user())
                                || grant.getUser().equals(AccessTable.EVERYONE))
                        .toList())
                .build());
    }

    private static Optional<ClusterSettings> content(ReplaceSettings settings) {
        try {
            return Optional.of(ClusterSettings.parseFrom(settings.content()));
        } catch (InvalidProtocolBufferException e) {
            return Optional
                    .empty(); // Written by a newer version. Users were authenticated against the previous settings.
        }
    }

    private static MissingRight told(MissingRights.Missing missing) {
        return MissingRight.newBuilder()
                .setUser(missing.identity().user())
                .setProblem(
                        missing.onlyRoute()
                                ? "the client has only looked up the topic's route so far. If the client is a producer,"
                                        + " grant the publish permission instead"
                                : missing.identity().problem())
                .setClient(missing.clientId())
                .setAddress(missing.address())
                .setAction(missing.right().action().told())
                .setResource(missing.right().resourceText())
                .setTimes(missing.times())
                .setLastMillis(missing.lastMillis())
                .build();
    }
}
