package io.argosy.broker.protocol.rocketmq;

import io.grpc.ServerServiceDefinition;

/** A gRPC service on the client port with long-lived streams, which must be ended when the port closes. */
public interface LongLivedStreamService {

    ServerServiceDefinition definition();

    /** Starts ending all streams, so that clients open new ones at other replicas. Does not block. */
    void endStreams();
}
