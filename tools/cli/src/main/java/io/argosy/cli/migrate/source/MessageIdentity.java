package io.argosy.cli.migrate.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.StoredRemotingMessage;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Map;

/**
 * Recognizes the copies that RocketMQ makes when it delivers, rolls or checks a message. IDs alone can repeat or be
 * missing. The hashes are part of stored sort keys, so they must not change.
 */
final class MessageIdentity {

    static final String REAL_TOPIC = "REAL_TOPIC";
    static final String REAL_QUEUE_ID = "REAL_QID";

    private static final int BODY_CHECKSUM_POSITION = 8;

    /** A born time comes from the producer's clock. */
    private static final long BORN_TIME_SLACK_MILLIS = 60_000;

    private MessageIdentity() {}

    /** Returns a time before which RocketMQ has stored no copy of the message. */
    static long earliestCopyMillis(StoredRemotingMessage record) {
        return Math.min(record.bornMillis(), record.storeMillis()) - BORN_TIME_SLACK_MILLIS;
    }

    /** @param destination names the queue or queues to which RocketMQ delivers the message */
    static long of(String destination, StoredRemotingMessage record, Map<String, String> properties) {
        ByteBuffer raw = record.raw().asReadOnlyByteBuffer();
        return hash(destination
                + ' '
                + idOf(properties)
                + ' '
                + record.bornMillis()
                + ' '
                + record.reconsumeTimes()
                + ' '
                + raw.getInt(raw.position() + BODY_CHECKSUM_POSITION));
    }

    /** A POP retry can raise the retry count and decompress the body. */
    static long ofPopRetry(String destination, StoredRemotingMessage record, Map<String, String> properties) {
        return hash(destination + ' ' + idOf(properties) + ' ' + record.bornMillis());
    }

    static String idOf(Map<String, String> properties) {
        return properties.getOrDefault(RemotingProperties.UNIQUE_MESSAGE_ID, "");
    }

    static long hash(String text) {
        try {
            return ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8)))
                    .getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK supports SHA-256", e);
        }
    }
}
