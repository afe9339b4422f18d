package io.argosy.client.internal.send;

import io.argosy.wire.batch.MessageIdFormatter;
import org.jspecify.annotations.Nullable;

/** A message ID: the text that the application chose, or else components that {@link MessageIdFormatter} formats. */
public record MessageId(
        long producerId,
        int timestampSeconds,
        int counter,
        @Nullable String chosen) {

    public MessageId(long producerId, int timestampSeconds, int counter) {
        this(producerId, timestampSeconds, counter, null);
    }

    public MessageId(String chosen) {
        this(0, 0, 0, chosen);
    }

    @Override
    public String toString() {
        return chosen != null ? chosen : MessageIdFormatter.format(producerId, timestampSeconds, counter);
    }
}
