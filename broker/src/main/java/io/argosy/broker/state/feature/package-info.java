/**
 * What the group may store beyond the first format. Replicas of several versions run side by side while a group is
 * upgraded, and an old one stops at bytes that it does not know: so nothing new enters log or state before all members
 * know it, which the level in force says.
 *
 * <p>Level and layout of the state are one number. It stands in {@code META} under {@code layout} (4 bytes, big endian;
 * not there means 1), where every version looks before it opens a state. It only rises, by RAISE_LEVEL entries.
 *
 * <p>What a released level means never changes: whatever is new afterwards gets a level of its own.
 */
@NullMarked
package io.argosy.broker.state.feature;

import org.jspecify.annotations.NullMarked;
