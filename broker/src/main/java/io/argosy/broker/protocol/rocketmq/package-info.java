/**
 * RocketMQ's gRPC protocol: the listener, the forwarding of calls to the leader, and the handlers that translate between
 * protobuf messages and the broker API. {@link io.argosy.broker.protocol.rocketmq.LeaderMethodTable} lists the handlers.
 */
@NullMarked
package io.argosy.broker.protocol.rocketmq;

import org.jspecify.annotations.NullMarked;
