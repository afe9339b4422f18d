/**
 * The cluster fixture of Argosy's own tests (docs/adr/0128). A {@link io.argosy.embedded.topology.Topology} describes a
 * cluster, and a {@link io.argosy.embedded.topology.TopologyRunner} runs it: {@link
 * io.argosy.embedded.topology.InJvmRunner} in this JVM, and {@code ProcessRunner} of the chaos tests as processes.
 */
@NullMarked
package io.argosy.embedded.topology;

import org.jspecify.annotations.NullMarked;
