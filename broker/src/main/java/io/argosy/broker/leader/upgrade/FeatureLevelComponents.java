package io.argosy.broker.leader.upgrade;

import io.argosy.broker.state.feature.FeatureLevel;

/**
 * The feature level components of a replica: the level in effect, the operator's cap on it, and the automatic upgrade.
 */
public record FeatureLevelComponents(
        FeatureLevel level, FeatureLevelHold hold, FeatureLevelUpgrader upgrader, InitialLevelCheck initialLevel) {}
