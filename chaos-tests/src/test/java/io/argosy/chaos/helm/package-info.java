/**
 * Tests the Helm chart without a container engine, at three levels.
 *
 * <ul>
 *   <li>{@code ChartRenderingIT} and {@code ChartDependencyIT} check the rendered resources and configurations.
 *   <li>{@code ChartControlPlaneIT} installs the chart into a real Kubernetes control plane, whose pods do not run.
 *   <li>{@code ChartProcessesIT} runs the rendered pods in Linux namespaces, without Kubernetes.
 * </ul>
 */
@NullMarked
package io.argosy.chaos.helm;

import org.jspecify.annotations.NullMarked;
