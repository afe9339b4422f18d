/**
 * The Kafka wire protocol on the client port. {@code KafkaHandlerWiring} lists the APIs and their handlers.
 *
 * <p>Each API has a class with its request and response as records, whose components are the fields in wire order.
 * {@code WireType} derives the encoding of every version from them.
 *
 * <pre>
 * request:  size (4) | API key (2) | version (2) | correlation ID (4) | client ID | [tagged fields] | body
 * response: size (4) | correlation ID (4) | [tagged fields] | body
 * </pre>
 *
 * <p>The newer, "flexible" versions of an API encode lengths as varints, and end each structure with tagged fields.
 *
 * <p>A connection runs one request at a time, so a request sees the effects of all earlier ones. The exception is
 * {@code KafkaCall.startNext}, through which several writes can wait for the same fsync. Responses are always in order.
 */
@NullMarked
package io.argosy.broker.protocol.kafka;

import org.jspecify.annotations.NullMarked;
