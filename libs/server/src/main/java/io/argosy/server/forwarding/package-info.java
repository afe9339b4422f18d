/**
 * Forwarding of client requests to another broker group. {@link Destination} selects the group, and {@link OnwardCalls}
 * forwards the request and relays the responses.
 */
@NullMarked
package io.argosy.server.forwarding;

import org.jspecify.annotations.NullMarked;
