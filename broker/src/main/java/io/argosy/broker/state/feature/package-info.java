/**
 * Feature levels, which gate new log and state formats. During a rolling upgrade, replicas of different versions run
 * side by side, and an old replica stops at bytes that it does not understand. A new format is therefore written only
 * once the feature level shows that all members support it.
 *
 * <p>The feature level is also the layout version of the state. It is stored in {@code META} under {@code layout} (4
 * bytes, big endian; absent means 1), which every version checks before it uses a state. Only RAISE_LEVEL entries
 * change it, and only upwards.
 *
 * <p>The meaning of a released level never changes. Every later addition gets a new level.
 */
@NullMarked
package io.argosy.broker.state.feature;

import org.jspecify.annotations.NullMarked;
