/**
 * The admin gRPC service. {@link AdminListener} serves it on the admin port to holders of the cluster secret, and on
 * the client port to authenticated users. {@link AdminRpcTable} lists each RPC with its permissions, audit rule and
 * handler.
 *
 * <p>Most reads use this replica's applied state. Changes are recorded in the audit log and forwarded to the leader, at
 * most once. Handlers run on bounded thread pools, not on network threads.
 */
@NullMarked
package io.argosy.broker.protocol.admin;

import org.jspecify.annotations.NullMarked;
