/**
 * The programs behind {@code scripts/bench*.sh}. They start clusters from a checkout, compare systems or builds, and
 * generate the benchmark pages. They use the load generator of {@code argosy bench}, but do not ship with the CLI.
 */
@NullMarked
package io.argosy.benchmarks.harness;

import org.jspecify.annotations.NullMarked;
