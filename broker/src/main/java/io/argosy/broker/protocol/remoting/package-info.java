/**
 * The broker's handlers for RocketMQ's remoting protocol (ADR 19 and 45).
 * {@link io.argosy.broker.protocol.remoting.RemotingHandlerWiring} lists them by request code. Frames, connections and
 * authentication are in {@code io.argosy.server.remoting}.
 *
 * <p>A handler starts on the Netty thread of its connection and must not block. Its callbacks run on any thread.
 */
@NullMarked
package io.argosy.broker.protocol.remoting;

import org.jspecify.annotations.NullMarked;
