package io.argosy.admin;

import io.argosy.proto.v1.SettingsStamp;
import java.util.Comparator;

/** Compares the broker groups' copies of the cluster settings. */
public final class SettingsVersions {

    /** Oldest first. */
    public static final Comparator<SettingsStamp> ORDER = Comparator.comparingInt(SettingsStamp::getEra)
            .thenComparing(SettingsStamp::getHome)
            .thenComparingLong(SettingsStamp::getVersion);

    private SettingsVersions() {}
}
