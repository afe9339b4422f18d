package io.argosy.broker.protocol.admin;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.settings.SettingsSynchronizer;
import io.argosy.proto.v1.ListChangedSettingsRequest;
import io.argosy.proto.v1.ListChangedSettingsResponse;
import java.security.SecureRandom;

/**
 * Serves the settings of topics and consumer groups to other broker groups. A broker group copies the settings that are
 * newer than its own.
 */
final class SettingsSyncHandler {
    private final AdminDependencies dependencies;
    /**
     * A random number, chosen at startup, that is added to the settings revision in each response. Callers skip a
     * revision that they have already copied. Without this number, two broker processes could report the same revision
     * for different settings.
     */
    private final long randomRevisionBase = new SecureRandom().nextLong();

    SettingsSyncHandler(AdminDependencies dependencies) {
        this.dependencies = dependencies;
    }

    void listSettings(ListChangedSettingsRequest request, AdminCall<ListChangedSettingsResponse> call) {
        SettingsSynchronizer settings = new SettingsSynchronizer(
                dependencies.topics(), dependencies.state().consumerGroups());
        int callerLevel = Math.max(request.getFeatureLevel(), request.getWithReserves() ? Feature.RESERVES.level() : 0);
        int sharedLevel = Math.min(callerLevel, dependencies.state().features().current());
        // The revision also changes when more settings are included, so that the caller fetches them.
        ListChangedSettingsResponse.Builder response = ListChangedSettingsResponse.newBuilder()
                .setStatus(AdminResponses.OK)
                .setRevision(randomRevisionBase + (Feature.LEVEL_SUPPORTED + 1) * settings.revision() + sharedLevel)
                .setFeatureLevel(sharedLevel);
        if (request.getKnownRevision() != response.getRevision()) {
            SettingsSynchronizer.Page page = settings.readPage(request.getAfter(), sharedLevel);
            page.settingsCommands().forEach(copy -> response.addCopies(ByteString.copyFrom(copy.encode())));
            response.setNext(page.nextCursor());
        }
        call.respond(response.build());
    }
}
