/**
 * Builds the topic routes for gRPC clients (docs/internals/protocol.md, section 2). A broker group normally appears as
 * one broker with the addresses of all its replicas, so that the route survives a failover.
 * {@link io.argosy.wire.route.RouteEncoder} adapts the encoding to each type of client. Brokers and name servers share
 * this package, because they must return identical routes.
 */
@NullMarked
package io.argosy.wire.route;

import org.jspecify.annotations.NullMarked;
