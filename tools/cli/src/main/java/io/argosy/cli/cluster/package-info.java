/**
 * The commands {@code argosy cluster}, {@code broker-group}, {@code raft} and {@code log}, which inspect and administer
 * broker groups, replicas and log files.
 */
@NullMarked
package io.argosy.cli.cluster;

import org.jspecify.annotations.NullMarked;
