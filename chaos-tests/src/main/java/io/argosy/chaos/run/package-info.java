/**
 * The chaos test runner. {@link ChaosRun} is the command, {@link ChaosScenario} selects the faults and the workload, and
 * {@link ChaosRunExecutor} injects the faults and collects the result for the reports.
 */
@NullMarked
package io.argosy.chaos.run;

import org.jspecify.annotations.NullMarked;
