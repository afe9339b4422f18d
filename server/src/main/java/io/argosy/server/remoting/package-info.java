/**
 * Clients of the classic remoting protocol: {@code rocketmq-client} 4.x and 5.x, and what is built on it. A frame
 * becomes calls of the official gRPC protocol within the process, so that all rules of that one apply; nothing here
 * decides about messages.
 *
 * <p>A frame, numbers big endian: length of what follows (4), form of the header (1; 0 JSON, 1 binary), length of the
 * header (3), header, body. {@link io.argosy.server.remoting.Frame} has the header,
 * {@link io.argosy.server.remoting.StoredForm} the messages.
 */
@NullMarked
package io.argosy.server.remoting;

import org.jspecify.annotations.NullMarked;
