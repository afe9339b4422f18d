/**
 * Mutual authentication with the cluster secret, once per TCP connection and over TLS ({@code argosy/v1/auth.proto}).
 * {@link io.argosy.wire.auth.PeerAuthenticator} is the server side and {@link io.argosy.wire.auth.PeerProver} the
 * client side. The package has no threads of its own.
 *
 * <p>A connection has these states:
 * <ul>
 *   <li>Unauthenticated: the server rejects all other RPCs with UNAUTHENTICATED. {@code Begin} leads to the next state.
 *   <li>Challenged: the server has sent its own proof, which the client verifies before it calls {@code Finish}. A
 *       valid client proof leads to the next state, and an invalid proof back to the first.
 *   <li>Authenticated: all RPCs are served. The server closes the connection if a rotation removes the secrets that the
 *       client proved.
 * </ul>
 */
@NullMarked
package io.argosy.wire.auth;

import org.jspecify.annotations.NullMarked;
