/**
 * Logins with the tokens of OpenID Connect providers (ADR 110). {@link io.argosy.broker.leader.access.token.TokenVerifier}
 * maps a token to a user, on any thread and without I/O. Each issuer has a thread that fetches its keys.
 *
 * <p>The directory {@code token-keys} has one JSON Web Key Set per issuer, whose extra member {@code fetched} is the time
 * of the fetch in epoch milliseconds. These files are a cache of public keys, and can be deleted.
 *
 * <p>No log line, error or stored value may contain a token.
 */
@NullMarked
package io.argosy.broker.leader.access.token;

import org.jspecify.annotations.NullMarked;
