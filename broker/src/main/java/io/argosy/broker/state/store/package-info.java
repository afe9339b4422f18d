/**
 * The core of the state machine. {@link io.argosy.broker.state.store.BrokerStateMachine} applies commands in log order,
 * first in memory and then to the {@link io.argosy.broker.state.store.StateStore}. The logic of each command is in a
 * {@link io.argosy.broker.state.store.CommandApplier} in the package that owns its data. Only the applier thread
 * writes.
 */
@NullMarked
package io.argosy.broker.state.store;

import org.jspecify.annotations.NullMarked;
