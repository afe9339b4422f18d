/**
 * A complete cluster in one process, for {@code argosy dev} and for tests. {@link io.argosy.embedded.DevCluster} starts
 * it, and {@link io.argosy.embedded.EmbeddedBrokerGroup} kills and restarts replicas and advances their clock.
 *
 * <p>This package depends only on the server modules. {@code argosy-test} bundles it with relocated libraries, so that
 * they do not conflict with the libraries of a client in the same JVM.
 */
@NullMarked
package io.argosy.embedded;

import org.jspecify.annotations.NullMarked;
