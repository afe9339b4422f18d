package io.argosy.broker.protocol.common;

import io.argosy.server.process.ComponentLifecycle;
import io.grpc.ServerServiceDefinition;
import java.util.List;

/** A protocol that the broker serves on its client port. No method may block. */
public interface ClientProtocol {

    /** The entry point of a protocol. */
    interface Factory {

        /** Called before the Raft node starts. Components added to the lifecycle stop after the port has closed. */
        ClientProtocol start(BrokerServices services, ComponentLifecycle lifecycle);
    }

    /** Returns the service for the client port. Called each time the port opens. */
    ServerServiceDefinition definition();

    /** Returns the services for the authenticated peer port, which receive the requests that followers forward. */
    default List<ServerServiceDefinition> relayServices() {
        return List.of();
    }

    /** Starts ending all long-lived streams when the port closes, so that clients move to other replicas. */
    default void endStreams() {}

    /** Starts a graceful shutdown, after the port has closed permanently. In-flight requests may finish. */
    default void shutDown() {}
}
