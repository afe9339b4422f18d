/**
 * The log output of a server process. {@code logback.xml} writes every event to standard error through
 * {@link io.argosy.server.logging.ServerLogLayout}, as text or as JSON, and keeps the latest events in memory for
 * support bundles, from which {@link io.argosy.server.logging.SecretRedactor} removes secrets.
 */
@NullMarked
package io.argosy.server.logging;

import org.jspecify.annotations.NullMarked;
