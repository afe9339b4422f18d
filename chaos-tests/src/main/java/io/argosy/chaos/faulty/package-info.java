/**
 * Disk and clock fault injection for broker processes. {@link FaultyBroker} starts such a broker, and {@link FaultControlFile}
 * controls it from the test process. Only chaos tests load these classes.
 */
@NullMarked
package io.argosy.chaos.faulty;

import org.jspecify.annotations.NullMarked;
