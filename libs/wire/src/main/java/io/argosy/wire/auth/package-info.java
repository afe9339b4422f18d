/**
 * Mutual authentication with the cluster secret, once per TCP connection and over TLS ({@code argosy/v1/auth.proto}).
 * Each side sends a proof, which is an HMAC of both sides' nonces keyed with the secret.
 * {@link io.argosy.wire.auth.PeerAuthenticator} is the server side and {@link io.argosy.wire.auth.PeerProver} the
 * client side. The package has no threads of its own. A listener can allow one method without TLS
 * ({@link io.argosy.wire.auth.PlaintextAccess}).
 *
 * <p>A connection has these states:
 * <ul>
 *   <li>Unauthenticated: the server rejects all RPCs other than those of the handshake with UNAUTHENTICATED. The
 *       {@code Begin} RPC leads to Challenged.
 *   <li>Challenged: the server has sent its own proof, which the client verifies before it calls {@code Finish}. A
 *       valid client proof leads to Authenticated, and an invalid one back to Unauthenticated.
 *   <li>Authenticated: all RPCs are served. The server closes the connection if a rotation removes the secrets with
 *       which the client authenticated.
 * </ul>
 */
@NullMarked
package io.argosy.wire.auth;

import org.jspecify.annotations.NullMarked;
