/**
 * Definitions for the RocketMQ gRPC protocol ({@code apache.rocketmq.v2.MessagingService}) and Argosy's extensions to
 * it: methods, error responses, headers and statuses. The package has no connections or threads.
 */
@NullMarked
package io.argosy.wire.protocol;

import org.jspecify.annotations.NullMarked;
