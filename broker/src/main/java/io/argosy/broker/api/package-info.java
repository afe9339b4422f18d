/**
 * The broker API: the protocol-neutral interfaces through which protocol handlers publish, read, commit offsets and
 * manage leases (ADR 44). A handler decodes a request, calls one of these interfaces and encodes the result. The leader
 * layer implements them.
 *
 * <p>Most methods take the {@link io.argosy.broker.api.CallContext caller}, a typed request and a
 * {@link io.argosy.broker.api.Completion}. Such a method is called on a network thread and does not block. It
 * rejects a request with a {@link io.argosy.broker.api.BrokerError}, which it either throws or passes to the completion.
 *
 * <p>This package must not depend on the leader layer, on a protocol handler, on gRPC or on RocketMQ's classes.
 */
@NullMarked
package io.argosy.broker.api;

import org.jspecify.annotations.NullMarked;
