package io.argosy.wire.access;

import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.User;
import java.util.Map;
import java.util.TreeMap;

/** Keeps a user's certificates revoked if the user is deleted and then created again. */
public final class CertificateRevocations {

    private CertificateRevocations() {}

    /** Returns the settings of a change, with the revocations of deleted users recorded, and applied to new users of their names. */
    public static ClusterSettings carryOver(ClusterSettings before, ClusterSettings after) {
        Map<String, Long> ofDeleted = new TreeMap<>(before.getDeletedUsersCertificatesSinceMap());
        for (User user : before.getUsersList()) {
            if (user.getCertificatesSinceMillis() > 0) {
                ofDeleted.put(user.getName(), user.getCertificatesSinceMillis());
            }
        }
        ClusterSettings.Builder result = after.toBuilder();
        for (User.Builder user : result.getUsersBuilderList()) {
            ofDeleted.remove(user.getName());
            if (user.getCertificatesSinceMillis() == 0) {
                user.setCertificatesSinceMillis(before.getDeletedUsersCertificatesSinceOrDefault(user.getName(), 0));
            }
        }
        return result.clearDeletedUsersCertificatesSince()
                .putAllDeletedUsersCertificatesSince(ofDeleted)
                .build();
    }
}
