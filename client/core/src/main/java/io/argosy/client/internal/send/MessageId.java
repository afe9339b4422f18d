package io.argosy.client.internal.send;

import io.argosy.wire.batch.MessageIdFormatter;

/** The components of a message ID, which {@link MessageIdFormatter} formats as text. */
public record MessageId(long producerId, int timestampSeconds, int counter) {

    @Override
    public String toString() {
        return MessageIdFormatter.format(producerId, timestampSeconds, counter);
    }
}
