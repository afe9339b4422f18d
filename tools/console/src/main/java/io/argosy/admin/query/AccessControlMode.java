package io.argosy.admin.query;

import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.ClusterSettings;
import java.util.Locale;

/** The access control mode, which determines whether permissions are enforced. The strictest mode comes last. */
public enum AccessControlMode {
    OFF(AccessMode.ACCESS_MODE_OFF, "every client that client.openTo admits may send and consume"),
    LOG(
            AccessMode.ACCESS_MODE_LOG,
            "every client that client.openTo admits may send and consume, and 'argosy acl missing' lists the requests that mode"
                    + " 'on' would reject"),
    ON(AccessMode.ACCESS_MODE_ON, "clients need an access key, and may do what was granted to their user");

    public final AccessMode wireMode;
    public final String description;

    AccessControlMode(AccessMode wireMode, String description) {
        this.wireMode = wireMode;
        this.description = description;
    }

    public static AccessControlMode of(ClusterSettings settings) {
        return of(settings.getAccess());
    }

    public static AccessControlMode of(AccessMode mode) {
        return switch (mode) {
            case ACCESS_MODE_OFF -> OFF;
            case ACCESS_MODE_LOG -> LOG;
            case ACCESS_MODE_ON, UNRECOGNIZED -> ON;
        };
    }

    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
