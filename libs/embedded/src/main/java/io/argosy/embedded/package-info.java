/**
 * A complete cluster in one process, for {@code argosy dev} and for tests. {@link io.argosy.embedded.DevCluster} starts
 * it, and {@link io.argosy.embedded.EmbeddedBrokerGroup} kills and restarts replicas and advances their clock.
 *
 * <p>This package depends only on the servers. {@code argosy-test} bundles it with relocated libraries, so that it can
 * run next to a client that has its own.
 */
@NullMarked
package io.argosy.embedded;

import org.jspecify.annotations.NullMarked;
