package io.argosy.broker.api;

import io.argosy.broker.state.message.DeliveryMetadata;
import java.nio.ByteBuffer;

/**
 * A message on its way to a consumer.
 *
 * @param bytes the message in its stored format; usually a view of the log entry, so it must not be modified
 * @param metadata the attributes that the broker adds on delivery, such as the offset and the receipt handle
 */
public record DeliveredMessage(ByteBuffer bytes, DeliveryMetadata metadata) {}
