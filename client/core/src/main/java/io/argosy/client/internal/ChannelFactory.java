package io.argosy.client.internal;

import io.grpc.ManagedChannel;

/** Creates gRPC channels to servers. */
public interface ChannelFactory {

    /** Returns a new channel to the server, which may not be connected yet. */
    ManagedChannel dial(HostPort server);
}
