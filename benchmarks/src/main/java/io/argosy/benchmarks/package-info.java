/**
 * Reproducible benchmarks of Argosy and the systems that it is compared with. All systems share the load generator and
 * the measurement code, and differ only in their {@link io.argosy.benchmarks.Driver}. Throughput counts acknowledged
 * messages, and latency is measured from each message's scheduled send time. CPU and memory use come from Linux's
 * {@code /proc}.
 *
 * <p>Each run is divided into intervals. An interval is excluded from the result if other processes used too much CPU
 * during it.
 */
@NullMarked
package io.argosy.benchmarks;

import org.jspecify.annotations.NullMarked;
