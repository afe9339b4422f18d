/**
 * {@code argosy export} and {@code argosy apply}: the topics, consumer groups, namespaces, users and cluster-wide
 * settings of a cluster as a YAML file.
 *
 * <p>{@code ConfigSchema} lists every setting once, for reading, exporting, comparing and changing. An apply has five
 * stages, and only the last one changes the cluster:
 *
 * <ol>
 *   <li>{@code ConfigFileParser} reads the files into a {@code DesiredConfig}, and validates names and values.
 *   <li>{@code ClusterState} reads the current configuration from all broker groups.
 *   <li>The planners compare the two, and add changes or errors to a {@code Plan}.
 *   <li>{@code StepScheduler} lets the brokers check the steps against their limits, and orders the steps.
 *   <li>{@code ApplyCommand} runs the steps of the plan, if the plan has no errors.
 * </ol>
 *
 * <p>Nothing is remembered between runs. Each plan is derived from the current state, so a rerun completes a partial
 * apply.
 */
@NullMarked
package io.argosy.cli.config;

import org.jspecify.annotations.NullMarked;
