/**
 * Forwarding of client requests to another broker group. {@link RequestOwnerGroupResolver} selects the group, and {@link BrokerGroupForwarder}
 * forwards the request and relays the responses.
 */
@NullMarked
package io.argosy.server.forwarding;

import org.jspecify.annotations.NullMarked;
