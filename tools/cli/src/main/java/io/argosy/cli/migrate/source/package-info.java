/**
 * Reads an Apache RocketMQ cluster for a migration. Only this package knows RocketMQ's requests and system topics.
 *
 * <p>All methods block, are thread-safe, and fail with a {@link io.argosy.cli.migrate.source.SourceException}. Only
 * {@link io.argosy.cli.migrate.source.SourceBroker#updateTopic} writes to the source.
 */
@NullMarked
package io.argosy.cli.migrate.source;

import org.jspecify.annotations.NullMarked;
