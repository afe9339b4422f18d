package io.argosy.server.remoting;

import static io.argosy.server.listener.ClientListenerFactory.BODY_BYTES_MAX;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.Map;
import java.util.Set;

/** Defines which content of a RocketMQ message an import keeps. The broker stores that, and the migration tool compares it. */
public final class ImportedContent {

    /** The {@code DLQ_REASON} of a message that a POP consumer had not acknowledged. */
    public static final String UNACKNOWLEDGED_REASON = "unacknowledged in RocketMQ";

    /** RocketMQ leaves these in delivered messages. Some would delay a copy again, or make it a half message. */
    private static final Set<String> INTERNAL_PROPERTIES = Set.of(
            RemotingProperties.DELAY_LEVEL,
            RemotingProperties.DELAY_SECONDS,
            RemotingProperties.DELAY_MILLIS,
            RemotingProperties.DELIVER_MILLIS,
            RemotingProperties.DELAYED_MESSAGE_TO_CANCEL,
            "TIMER_DELAY_LEVEL",
            "TIMER_OUT_MS",
            "TIMER_ENQUEUE_MS",
            "TIMER_DEQUEUE_MS",
            "TIMER_ROLL_TIMES",
            "TIMER_ROLL_LABEL",
            "REAL_TOPIC",
            "REAL_QID",
            RemotingProperties.HALF_MESSAGE,
            "TRAN_PREPARED_QUEUE_OFFSET",
            "TRANSACTION_CHECK_TIMES",
            "CHECK_IMMUNITY_TIME_IN_SECONDS",
            RemotingProperties.CLUSTER,
            RemotingProperties.TRACE_ENABLED,
            RemotingProperties.REGION,
            RemotingProperties.WAIT_FOR_STORE,
            "MIN_OFFSET",
            "MAX_OFFSET",
            "CONSUME_START_TIME",
            "POP_CK",
            "1ST_POP_TIME",
            "__CRC32#");

    private ImportedContent() {}

    /** Returns the application's properties, and the message's ID. Its keys are separated by single spaces. */
    public static Map<String, String> properties(StoredRemotingMessage message) {
        Map<String, String> properties = message.properties();
        properties.keySet().removeIf(INTERNAL_PROPERTIES::contains);
        if (properties.getOrDefault(RemotingProperties.UNIQUE_MESSAGE_ID, "").isEmpty()) {
            properties.put(RemotingProperties.UNIQUE_MESSAGE_ID, message.offsetId());
        }
        properties.computeIfPresent(RemotingProperties.KEYS, (name, keys) -> withSingleSpaces(keys));
        properties.remove(RemotingProperties.KEYS, "");
        properties.remove(RemotingProperties.TAGS, "");
        return properties;
    }

    private static String withSingleSpaces(String keys) {
        return keys.contains(" ") ? keys.replaceAll(" +", " ").replaceAll("\\A | \\z", "") : keys;
    }

    /**
     * Returns the uncompressed body.
     *
     * @throws IllegalArgumentException if the body is corrupt or too large
     */
    public static ByteString body(StoredRemotingMessage message) {
        ByteString body = message.body();
        if ((message.systemFlag() & BodyDecompressor.COMPRESSED_FLAG) != 0) {
            try {
                body = BodyDecompressor.decompress(body, message.systemFlag(), BODY_BYTES_MAX);
            } catch (IOException e) {
                throw new IllegalArgumentException("the body cannot be decompressed: " + e.getMessage(), e);
            }
        }
        if (body.size() > BODY_BYTES_MAX) {
            throw new IllegalArgumentException("the uncompressed body is larger than " + BODY_BYTES_MAX + " bytes");
        }
        return body;
    }
}
