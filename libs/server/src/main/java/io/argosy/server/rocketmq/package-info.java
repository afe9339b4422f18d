/**
 * The parts of the RocketMQ gRPC service that brokers and name servers share: {@link IncomingCall} represents a call as
 * raw bytes, and {@link RouteAndHeartbeatHandler} serves the RPCs that need only routes and settings. The package keeps no state
 * between calls. Its code runs on network threads and must not block.
 */
@NullMarked
package io.argosy.server.rocketmq;

import org.jspecify.annotations.NullMarked;
