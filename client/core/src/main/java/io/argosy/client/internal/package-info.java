/**
 * The client's network layer: connections, routes, leader tracking, calls with failover, sessions, and the produce and
 * fetch streams. {@link io.argosy.client.internal.ClusterLink} is its entry point. It does not depend on producers and
 * consumers. Not a public API: it may change in any version.
 *
 * <p>Threads: callbacks run on gRPC's network threads or on the client's single timer thread, and must not block. Each
 * class documents how its state is guarded.
 *
 * <p>Invariants: a request is in flight to at most one replica at a time. It ends with exactly one response or failure,
 * no later than its deadline. A replica whose connection failed is not retried before the other replicas.
 *
 * <p>No request in flight can be forgotten. Only {@link io.argosy.client.internal.GrpcCall} uses gRPC's call objects, and
 * it reports each end exactly once. Requests on a long-lived stream belong to a table of pending work, which a
 * {@link io.argosy.client.internal.RecurringCheck} checks while it is not empty. Time, connections and randomness come from
 * {@link io.argosy.client.internal.ClientEnvironment}, so tests can run this package on one thread in virtual time.
 */
@NullMarked
package io.argosy.client.internal;

import org.jspecify.annotations.NullMarked;
