/**
 * The part of RocketMQ's remoting protocol that name servers and brokers share: frames, connections, signatures, routes,
 * and the forwarding of transaction outcomes. {@code rocketmq-client} 4.x and 5.x use this protocol. A broker adds the
 * handlers of its other requests from {@code io.argosy.broker.protocol.remoting}.
 *
 * <p>A frame has this layout, with big-endian numbers: length of the rest (4), header format (1; 0 for JSON, 1 for
 * binary), header length (3), header, body. {@link io.argosy.server.remoting.RemotingFrame} describes the header.
 *
 * <p>A handler starts on the Netty thread of its connection and must not block. Any thread may respond to a
 * {@link io.argosy.server.remoting.RemotingRequest}, once.
 */
@NullMarked
package io.argosy.server.remoting;

import org.jspecify.annotations.NullMarked;
