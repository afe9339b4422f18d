package io.argosy.broker.state.queue;

import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.message.TtlPropertyReader;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchCursor;
import io.argosy.wire.name.ResourceNames;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Provides the time to live of each message of a log entry, for the queue index. */
@FunctionalInterface
public interface MessageTtls {

    /** No message has a time to live. Callers compare with this instance by identity, to avoid checking each message. */
    MessageTtls NONE = ordinal -> 0;

    /** Returns the time to live of the message at the given position in the log entry; 0 if it has none. */
    long ttlMillis(int ordinal);

    /** Returns the times that the producer has set. */
    static MessageTtls of(PublishBatch batch) {
        long[] millis = null;
        ByteBuffer bytes = batch.encode();
        int position = batch.messagesPosition();
        for (int i = 0; i < batch.count(); i++) {
            long ttl = TtlPropertyReader.ttlMillisOf(bytes, position, batch.messageLength(i));
            if (ttl != 0) {
                millis = millis == null ? new long[batch.count()] : millis;
                millis[i] = ttl;
            }
            position += batch.messageLength(i);
        }
        return of(millis, 0);
    }

    /** Returns the times that the producer has set, for a batch that begins at the given position in its log entry. */
    static MessageTtls of(CompactBatch batch, int firstOrdinal) {
        if (!batch.hasAttributes()) {
            return NONE;
        }
        long[] millis = null;
        ByteBuffer bytes = batch.bytes();
        CompactBatchCursor cursor = batch.cursor();
        while (cursor.next()) {
            long ttl = TtlPropertyReader.ttlMillisOf(bytes, cursor.propertiesPosition(), cursor.propertiesLength());
            if (ttl != 0) {
                millis = millis == null ? new long[batch.count()] : millis;
                millis[cursor.ordinal()] = ttl;
            }
        }
        return of(millis, firstOrdinal);
    }

    private static MessageTtls of(long @Nullable [] millis, int firstOrdinal) {
        return millis == null ? NONE : ordinal -> millis[ordinal - firstOrdinal];
    }

    /** Returns whether a topic's messages can expire. The copies in dead-letter and retry topics cannot. */
    static boolean appliesTo(String topic) {
        return !ResourceNames.isDlqTopic(topic) && !ResourceNames.isRetryTopic(topic);
    }

    /** Returns the times that apply if the messages are added to the topic now: their own, or else its default. */
    @SuppressWarnings("ReferenceEquality")
    default MessageTtls resolve(TopicView topic, FeatureLevel features) {
        long defaultMillis = topic.defaultTtlMillis();
        if ((this == NONE && defaultMillis == 0)
                || !features.isOn(Feature.MESSAGE_EXPIRY)
                || !appliesTo(topic.name())) {
            return NONE;
        }
        return ordinal -> ttlMillis(ordinal) == 0 ? defaultMillis : ttlMillis(ordinal);
    }
}
