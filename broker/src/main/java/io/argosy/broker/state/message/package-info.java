/**
 * Operations on serialized client messages. {@link io.argosy.broker.state.message.ProtoMessageValidator} validates and reads a
 * message without deserializing it, and {@link io.argosy.broker.state.message.DeliveredMessageEncoder} adds the broker-assigned
 * fields on delivery. The package depends on the protobuf wire format and the field numbers of
 * apache.rocketmq.v2.Message, but not on topics, queues or the log.
 */
@NullMarked
package io.argosy.broker.state.message;

import org.jspecify.annotations.NullMarked;
