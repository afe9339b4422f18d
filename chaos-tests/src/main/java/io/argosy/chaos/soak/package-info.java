/**
 * The soak test: {@link Soak} runs a steady load without faults, and checks that the cluster stays healthy.
 * {@link MessageTracker} checks the history, and {@link SoakRules} checks the measurements.
 */
@NullMarked
package io.argosy.chaos.soak;

import org.jspecify.annotations.NullMarked;
