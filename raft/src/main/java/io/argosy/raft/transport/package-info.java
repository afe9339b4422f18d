/**
 * The network transport between Raft peers: {@link io.argosy.raft.transport.PeerTransport} and its gRPC implementation.
 * Only this package uses the generated Raft protobuf classes. Messages may be lost, duplicated or reordered, which the
 * core tolerates. Listeners are called on network threads.
 */
@NullMarked
package io.argosy.raft.transport;

import org.jspecify.annotations.NullMarked;
