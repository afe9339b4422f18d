/**
 * The chaos test runner. {@link ChaosRun} is the command, {@link Scenario} selects the faults and the workload, and
 * {@link Campaign} injects the faults and collects the result for the reports.
 */
@NullMarked
package io.argosy.chaos.run;

import org.jspecify.annotations.NullMarked;
