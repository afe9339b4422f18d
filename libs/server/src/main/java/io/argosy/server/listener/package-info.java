/**
 * The network listener for clients. {@link ClientListenerFactory} creates it, {@link ClientPortTls} configures its TLS, and
 * {@link ClientLimits} bounds its connections and memory. The first byte of a connection selects TLS or plaintext. The
 * package is independent of the services it carries, and its handlers run on network threads and must not block.
 */
@NullMarked
package io.argosy.server.listener;

import org.jspecify.annotations.NullMarked;
