/**
 * The client's message bytes: {@link io.argosy.broker.state.message.MessageScan} reads them without building an object,
 * {@link io.argosy.broker.state.message.DeliveryEncoder} adds what only the broker knows on delivery. Knows protobuf's wire
 * format and the field numbers of apache.rocketmq.v2.Message; knows nothing of topics, queues or the log.
 */
@NullMarked
package io.argosy.broker.state.message;

import org.jspecify.annotations.NullMarked;
