/**
 * The producer's ordered path: {@link io.argosy.client.internal.ordered.OrderedSender} sends through lanes that
 * preserve order across failures. Messages with a message group go in compact batches where the cluster supports that,
 * and other messages go individually, in the format of the RocketMQ gRPC clients. Ordinary messages use
 * {@code internal.batch}. Not a public API.
 */
@NullMarked
package io.argosy.client.internal.ordered;

import org.jspecify.annotations.NullMarked;
