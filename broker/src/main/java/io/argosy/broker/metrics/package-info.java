/**
 * Defines the names and units of the broker's metrics, starting at {@link BrokerMetrics}. Components are measured by
 * wrapping or polling them, so they do not depend on this package.
 */
@NullMarked
package io.argosy.broker.metrics;

import org.jspecify.annotations.NullMarked;
