package io.argosy.server.remoting;

/**
 * The state that a broker keeps for the client of one remoting connection. A name server keeps no such state. The
 * methods may be called on any thread.
 */
@FunctionalInterface
public interface RemotingClientState {

    /** The prefix that distinguishes a producer group from a consumer group of the same name. */
    String PRODUCER_GROUP_PREFIX = "producer:";

    /**
     * Returns the client ID under which the server acts for one of this client's producer groups or consumer groups.
     * The server sends that ID in the internal gRPC calls into which it translates the client's requests.
     */
    String clientId(String group);

    /**
     * Returns whether the client has registered a producer or consumer group. Its connection then counts as in use even
     * while it has no requests in flight.
     */
    default boolean hasRegisteredProducerOrConsumer() {
        return false;
    }

    default boolean hasRegisteredConsumer() {
        return false;
    }

    default void close() {}
}
