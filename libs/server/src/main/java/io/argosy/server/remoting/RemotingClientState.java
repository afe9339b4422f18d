package io.argosy.server.remoting;

/** The state that a server keeps for the client of one remoting connection. A name server keeps none. Any thread. */
@FunctionalInterface
public interface RemotingClientState {

    /** The prefix that distinguishes a producer group from a consumer group of the same name. */
    String PRODUCER = "producer:";

    /** Returns the client ID under which the connection makes calls for one of its producer or consumer groups. */
    String clientId(String group);

    /** Returns whether the client has registered a group, so that its connection is in use even without requests. */
    default boolean hasSessions() {
        return false;
    }

    /** Releases the state after the connection has closed. */
    default void close() {}
}
