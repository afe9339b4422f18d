/**
 * The leader layer, which implements the broker API. It validates requests, makes the decisions that only the leader
 * can make, and proposes them as log commands. This package assembles the layer from its subpackages, which
 * depend on each other in one direction. The layer must not depend on a protocol handler, on gRPC or on RocketMQ's generated classes.
 */
@NullMarked
package io.argosy.broker.leader;

import org.jspecify.annotations.NullMarked;
