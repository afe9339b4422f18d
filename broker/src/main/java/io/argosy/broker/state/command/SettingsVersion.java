package io.argosy.broker.state.command;

import java.util.Comparator;
import java.util.UUID;

/**
 * Which settings of a cluster are newer than others.
 *
 * @param cluster random, from the first change
 * @param era rises when another broker group becomes the home
 * @param home the broker group that takes changes
 * @param version rises with each change
 */
public record SettingsVersion(UUID cluster, int era, String home, long version) {

    private static final Comparator<SettingsVersion> ORDER = Comparator.comparingInt(SettingsVersion::era)
            .thenComparing(SettingsVersion::home)
            .thenComparingLong(SettingsVersion::version);

    /** Settings of another cluster count only in a later era: an operator has chosen between the two. */
    public boolean isNewerThan(SettingsVersion other) {
        return cluster.equals(other.cluster) ? ORDER.compare(this, other) > 0 : era > other.era;
    }
}
