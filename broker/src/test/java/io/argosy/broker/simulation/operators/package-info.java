/**
 * A seeded simulation of operators who back up, restore and hand over a broker group on two sites. The archiver, the
 * backup commands, the replayer, the promotion and the state machine are production code, on one thread and in virtual
 * time. Raft, the log files, retention, the network and the CLI are replaced.
 *
 * <p>{@code Operator} chooses random commands and faults, and {@code Procedures} follows the manual. {@code History} and
 * {@code LossChecker} check the {@code Rule}s from the acknowledged sends and the requests that reached the stores.
 * A quarter of the seeds run {@code OffloadingOperator} instead.
 */
@NullMarked
package io.argosy.broker.simulation.operators;

import org.jspecify.annotations.NullMarked;
