package io.argosy.broker.state.command;

import java.util.Comparator;
import java.util.UUID;

/**
 * The version of the cluster-wide settings. Each broker group has a copy of the settings, and the version decides which
 * of two copies is newer.
 *
 * @param cluster the random cluster id, chosen when the settings are first changed
 * @param epoch an epoch number, which increases when another broker group takes over accepting changes
 * @param ownerGroup the name of the one broker group that accepts changes to the settings
 * @param version a counter that increases with each change
 */
public record SettingsVersion(UUID cluster, int epoch, String ownerGroup, long version) {

    private static final Comparator<SettingsVersion> ORDER = Comparator.comparingInt(SettingsVersion::epoch)
            .thenComparing(SettingsVersion::ownerGroup)
            .thenComparingLong(SettingsVersion::version);

    /**
     * Returns whether this version of the cluster-wide settings supersedes the given one. If the two have different
     * cluster ids, this version wins only if its epoch ({@code epoch}) is higher. A higher epoch shows that an operator
     * has chosen these settings.
     */
    public boolean isNewerThan(SettingsVersion other) {
        return cluster.equals(other.cluster) ? ORDER.compare(this, other) > 0 : epoch > other.epoch;
    }
}
