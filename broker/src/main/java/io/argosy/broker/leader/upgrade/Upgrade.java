package io.argosy.broker.leader.upgrade;

import io.argosy.broker.state.feature.FeatureLevel;

/** What a replica knows of the group's way to newer features. */
public record Upgrade(FeatureLevel level, LevelHold hold, LevelRise rise) {}
