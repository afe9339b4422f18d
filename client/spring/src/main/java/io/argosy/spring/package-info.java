/**
 * The Spring Boot starter. It provides {@link io.argosy.client.ArgosyClient} and {@link io.argosy.client.Producer}
 * beans configured by {@link io.argosy.spring.ArgosyProperties}, {@link io.argosy.spring.ArgosyListener} methods, a
 * health indicator and metrics.
 *
 * <p>It uses only the client's public API, so it works with the shaded jar. When the context closes, the listeners
 * finish first, then the producer sends its buffered messages, and then the connections close.
 */
@NullMarked
package io.argosy.spring;

import org.jspecify.annotations.NullMarked;
