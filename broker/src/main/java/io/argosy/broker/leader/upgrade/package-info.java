/**
 * Enables the features of a newer version after a rolling upgrade. In {@link FeatureLevelUpgrader}, the leader asks all members
 * which feature level they support, and raises the group's level once all support a higher one. The level never
 * decreases. An operator can use {@link FeatureLevelHold} to postpone the change.
 */
@NullMarked
package io.argosy.broker.leader.upgrade;

import org.jspecify.annotations.NullMarked;
