/**
 * The programs behind {@code scripts/bench-failover.sh}. {@link PauseBenchmark} fails replicas, and
 * {@link OverloadRecoveryBenchmark} overloads them. Both use unmodified client libraries through {@link ClientAdapter}.
 * Their clients run until the process exits, and the script then deletes the cluster.
 */
@NullMarked
package io.argosy.chaos.failover;

import org.jspecify.annotations.NullMarked;
