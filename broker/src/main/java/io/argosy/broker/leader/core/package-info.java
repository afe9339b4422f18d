/**
 * The services that all parts of the leader layer share: the leadership state, permission checks, topic lookups,
 * proposals to the Raft log, timers and the memory budget.
 */
@NullMarked
package io.argosy.broker.leader.core;

import org.jspecify.annotations.NullMarked;
