package io.argosy.broker.protocol.admin;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.settings.ChangedSettings;
import io.argosy.proto.v1.ListChangedSettingsRequest;
import io.argosy.proto.v1.ListChangedSettingsResponse;
import java.security.SecureRandom;

/** Serves the settings of topics and consumer groups to other broker groups, which copy the newer ones. */
final class SettingsForOthers {
    private final AdminParts parts;
    /** A random offset added to revisions, so that revisions from different processes do not collide. */
    private final long process = new SecureRandom().nextLong();

    SettingsForOthers(AdminParts parts) {
        this.parts = parts;
    }

    void list(ListChangedSettingsRequest request, OperatorCall<ListChangedSettingsResponse> call) {
        ChangedSettings settings =
                new ChangedSettings(parts.topics(), parts.state().progress());
        ListChangedSettingsResponse.Builder response = ListChangedSettingsResponse.newBuilder()
                .setStatus(AdminAnswers.OK)
                .setRevision(process + settings.revision());
        if (request.getKnownRevision() != response.getRevision()) {
            ChangedSettings.Page page = settings.page(request.getAfter());
            page.copies().forEach(copy -> response.addCopies(ByteString.copyFrom(copy.encode())));
            response.setNext(page.next());
        }
        call.answer(response.build());
    }
}
