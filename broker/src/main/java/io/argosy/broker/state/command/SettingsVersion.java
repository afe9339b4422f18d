package io.argosy.broker.state.command;

import java.util.Comparator;
import java.util.UUID;

/**
 * The version of the cluster-wide settings, which decides which of two copies is newer.
 *
 * @param cluster the random cluster id, chosen at the first change
 * @param era the epoch, which increases when another broker group becomes the home
 * @param home the broker group that accepts changes
 * @param version a counter that increases with each change
 */
public record SettingsVersion(UUID cluster, int era, String home, long version) {

    private static final Comparator<SettingsVersion> ORDER = Comparator.comparingInt(SettingsVersion::era)
            .thenComparing(SettingsVersion::home)
            .thenComparingLong(SettingsVersion::version);

    /**
     * Returns whether this version supersedes the other. Settings with another cluster id win only if their era (epoch)
     * is higher, which means that an operator has chosen between the two.
     */
    public boolean isNewerThan(SettingsVersion other) {
        return cluster.equals(other.cluster) ? ORDER.compare(this, other) > 0 : era > other.era;
    }
}
