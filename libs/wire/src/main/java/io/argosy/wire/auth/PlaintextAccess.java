package io.argosy.wire.auth;

/**
 * What a listener allows callers that authenticate without TLS (ADR 120).
 *
 * @param serverName the name of the listener's process, to which the callers bind their proofs
 * @param fullMethodName the only gRPC method that they may call
 */
public record PlaintextAccess(String serverName, String fullMethodName) {}
