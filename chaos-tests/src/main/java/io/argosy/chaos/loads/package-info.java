/**
 * Stress workloads at about ten times the normal scale, run by {@link Loads} against brokers with small heaps. Each is
 * a regression test for a way to overload the leader. {@link ConnectionLoads} runs connection bursts with default heaps.
 */
@NullMarked
package io.argosy.chaos.loads;

import org.jspecify.annotations.NullMarked;
