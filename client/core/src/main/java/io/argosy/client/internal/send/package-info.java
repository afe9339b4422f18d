/**
 * The building blocks of the producer's send path: lanes (FIFO lists of unsent messages), in-flight limits, message
 * IDs, partitioning and the encoding of unbatched messages. This package uses only the value types of the public API,
 * and creates receipts and exceptions through {@link io.argosy.client.internal.send.SenderToProducerCallbacks}. One
 * lock per producer, in {@link io.argosy.client.internal.send.InFlightLimiter}, guards all lanes. Not a public API.
 *
 * <p>A {@link io.argosy.client.internal.send.SendLane} has these states:
 * <ul>
 *   <li>IDLE: a new message makes the lane READY if the message must be sent now, or otherwise LINGERING. An
 *       {@code OrderedLane} instead stays IDLE until its timer fires.
 *   <li>LINGERING: the lane becomes READY when the linger time ends, a batch fills up, the producer flushes, or its
 *       batch can be added to another lane's request.
 *   <li>READY: the lane becomes IN_FLIGHT when the in-flight limits allow another request.
 *   <li>IN_FLIGHT: the lane becomes IDLE when the request completes, and is then checked for more messages to send.
 * </ul>
 *
 * <p>A LINGERING or READY lane whose messages all expire or move to another lane becomes IDLE.
 */
@NullMarked
package io.argosy.client.internal.send;

import org.jspecify.annotations.NullMarked;
