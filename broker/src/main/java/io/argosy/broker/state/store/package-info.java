/**
 * The core of the state machine. {@link io.argosy.broker.state.store.BrokerStateMachine} applies commands in log order,
 * first in memory and then to the {@link io.argosy.broker.state.store.StateStore}. The logic of each command is in a
 * {@link io.argosy.broker.state.store.CommandApplier} in the package that owns its data. Only the applier thread
 * writes. {@link io.argosy.broker.state.store.KeyRange} lists the stored keys and their owners.
 *
 * <p>Every call into RocksDB passes {@link io.argosy.broker.state.store.StoreCloseGuard}, so closing and restoring
 * exclude all other calls. A scan checks the guard at every row: it fails with
 * {@link io.argosy.broker.state.store.StoreClosedException} after a close, and continues after its last key following a
 * restore. A failed restore leaves the store closed.
 */
@NullMarked
package io.argosy.broker.state.store;

import org.jspecify.annotations.NullMarked;
