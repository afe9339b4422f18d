package io.argosy.client.internal;

/** The set of servers to which a request may be sent. */
public sealed interface Target {

    /** Any replica of a broker group, preferably the leader. */
    record Group(String name) implements Target {}

    /** Any server: first the access points, then all known replicas. */
    record Anyone() implements Target {}

    Anyone ANYONE = new Anyone();
}
