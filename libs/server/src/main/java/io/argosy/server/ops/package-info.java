/**
 * The metrics, liveness and readiness endpoints of a server process, served over HTTP by {@link MetricsAndHealthServer}. That server
 * starts first and stops last, so that a hanging startup can be observed. The package does not depend on the components
 * it reports on.
 */
@NullMarked
package io.argosy.server.ops;

import org.jspecify.annotations.NullMarked;
