/**
 * Authentication and authorization of clients, shared by brokers and admin tools.
 * {@link io.argosy.wire.access.AccessTable} verifies request signatures and checks permissions against the users and
 * grants in the cluster settings. The package has no connections, threads or clock: callers pass in the time of each
 * request.
 */
@NullMarked
package io.argosy.wire.access;

import org.jspecify.annotations.NullMarked;
