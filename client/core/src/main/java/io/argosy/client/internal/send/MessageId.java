package io.argosy.client.internal.send;

import io.argosy.wire.batch.MessageIds;

/** The components of a message ID, which {@link MessageIds} formats as text. */
public record MessageId(long producer, int seconds, int counter) {

    @Override
    public String toString() {
        return MessageIds.text(producer, seconds, counter);
    }
}
