package io.argosy.broker.protocol.remoting;

/**
 * The client ID of a remoting client together with its user. Clients of different users can have the same ID.
 *
 * @param user empty if the client has no access key
 */
record RemotingClientIdentity(String user, String name) {}
