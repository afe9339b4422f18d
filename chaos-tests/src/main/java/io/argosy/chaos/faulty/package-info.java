/**
 * Disk and clock fault injection for broker processes. {@link FaultyBroker} starts a broker whose disk and clock can
 * misbehave, and the test process selects the fault through {@link FaultControlFile}. Only chaos tests load these
 * classes.
 */
@NullMarked
package io.argosy.chaos.faulty;

import org.jspecify.annotations.NullMarked;
