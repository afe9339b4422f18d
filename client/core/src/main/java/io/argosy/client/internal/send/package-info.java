/**
 * The parts that the producer's senders share: lanes, in-flight limits, message IDs, partitioning and the encoding of
 * unbatched messages. It uses only the value types of the public package, and creates receipts and exceptions through
 * {@link io.argosy.client.internal.send.SenderToProducerCallbacks}. One lock per producer, in
 * {@link io.argosy.client.internal.send.InFlightLimiter}, guards all lanes. Not a public API.
 *
 * <p>A {@link io.argosy.client.internal.send.SendLane} has these states:
 * <ul>
 *   <li>IDLE: a new message makes it READY if the message is due, or otherwise LINGERING. An ordered lane stays IDLE
 *       while it waits for its timer.
 *   <li>LINGERING: it becomes READY when the linger time ends, a batch fills up, the producer flushes, or its batch can
 *       share another request.
 *   <li>READY: it becomes IN_FLIGHT when an in-flight slot is free.
 *   <li>IN_FLIGHT: it becomes IDLE when the request completes, and is then reconsidered.
 * </ul>
 *
 * <p>A LINGERING or READY lane whose messages all expire or move to another lane becomes IDLE.
 */
@NullMarked
package io.argosy.client.internal.send;

import org.jspecify.annotations.NullMarked;
