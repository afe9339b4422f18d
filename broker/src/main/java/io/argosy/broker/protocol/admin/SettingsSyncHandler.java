package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.cluster.BrokerGroupNetwork.SettingsPage;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.SettingsQuery;
import io.argosy.broker.leader.sync.TopicAndGroupSettingsSync;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v1.ListChangedSettingsRequest;
import io.argosy.proto.v1.ListChangedSettingsResponse;
import java.security.SecureRandom;

/**
 * Serves the settings of topics and consumer groups to other broker groups. A broker group copies the settings that are
 * newer than its own.
 */
final class SettingsSyncHandler {
    private final AdminDependencies dependencies;
    private final long randomRevisionBase = new SecureRandom().nextLong();

    SettingsSyncHandler(AdminDependencies dependencies) {
        this.dependencies = dependencies;
    }

    void listSettings(ListChangedSettingsRequest request, AdminCall<ListChangedSettingsResponse> call) {
        int callerLevel = Math.max(request.getFeatureLevel(), request.getWithReserves() ? Feature.RESERVES.level() : 0);
        var query = new SettingsQuery(request.getKnownRevision(), request.getAfter(), callerLevel);
        SettingsPage page = TopicAndGroupSettingsSync.respond(dependencies.state(), randomRevisionBase, query);
        call.respond(ListChangedSettingsResponse.newBuilder()
                .setStatus(AdminResponses.OK)
                .setRevision(page.revision())
                .setFeatureLevel(page.sharedLevel())
                .addAllCopies(page.copies())
                .setNext(page.next())
                .build());
    }
}
