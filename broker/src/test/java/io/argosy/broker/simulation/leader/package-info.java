/**
 * Runs the production leader layer in virtual time, with clients that behave like real ones. One seed determines a run,
 * which uses one thread. The history checker ({@code simulation.checker}) verifies the responses that clients receive.
 * {@link io.argosy.broker.simulation.leader.GroupLog} replaces Raft with a model of its guarantees (docs/adr/0014).
 */
@NullMarked
package io.argosy.broker.simulation.leader;

import org.jspecify.annotations.NullMarked;
