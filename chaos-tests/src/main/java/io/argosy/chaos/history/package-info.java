/**
 * Records what the clients of a chaos run observed and checks it against the delivery guarantees. Clients write
 * {@link HistoryEvent} events to files, and {@link ChaosHistoryChecker} checks them. The package does not depend on a cluster, so tests can
 * construct histories directly.
 */
@NullMarked
package io.argosy.chaos.history;

import org.jspecify.annotations.NullMarked;
