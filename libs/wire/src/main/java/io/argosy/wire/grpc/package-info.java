/**
 * Service-independent gRPC infrastructure: marshallers that copy a message only once, request limits, and the settings
 * of listeners and channels between peers. Only {@link io.argosy.wire.grpc.BlockingRpcExecutor} starts threads.
 */
@NullMarked
package io.argosy.wire.grpc;

import org.jspecify.annotations.NullMarked;
