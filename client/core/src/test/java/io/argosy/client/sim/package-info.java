/**
 * A world for the whole client on one thread: virtual time, connections that misbehave in every way that gRPC's
 * contract permits, and a cluster that remembers what it stored. Everything is drawn from one seed, so that a run can
 * be repeated. {@link io.argosy.client.sim.LoopbackCluster} serves the same cluster on real sockets.
 */
@NullMarked
package io.argosy.client.sim;

import org.jspecify.annotations.NullMarked;
