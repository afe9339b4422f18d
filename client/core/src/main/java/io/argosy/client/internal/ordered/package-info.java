/**
 * The producer's send path for ordered messages. {@link io.argosy.client.internal.ordered.OrderedSender} uses send
 * pipelines (lanes) with one request in flight each, which preserves order across failures. Messages with a message
 * group are sent in Argosy's binary batch format where the cluster supports that. Other messages on this path are sent
 * individually, in the format of RocketMQ's gRPC clients. Ordinary messages use the package {@code internal.batch}. Not
 * a public API.
 */
@NullMarked
package io.argosy.client.internal.ordered;

import org.jspecify.annotations.NullMarked;
