package io.argosy.client.internal;

/** The set of servers to which a request may be sent. */
public sealed interface RequestTarget {

    /** Any replica of a broker group, preferably the leader. */
    record Group(String name) implements RequestTarget {}

    /** Any server. The bootstrap servers are tried first, then all known replicas. */
    record AnyServer() implements RequestTarget {}

    AnyServer ANY_SERVER = new AnyServer();
}
