package io.argosy.server.remoting;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.LinkedHashMap;
import java.util.Map;

/** The special properties of remoting messages. Each property is encoded as name, 0x01, value, 0x02. */
public final class RemotingProperties {

    public static final String TAGS = "TAGS";
    public static final String KEYS = "KEYS";
    public static final String UNIQUE_MESSAGE_ID = "UNIQ_KEY";
    public static final String CLUSTER = "CLUSTER";
    public static final String TRACE_ENABLED = "TRACE_ON";
    public static final String REGION = "MSG_REGION";
    public static final String WAIT_FOR_STORE = "WAIT";
    public static final String ORDER_KEY = "__SHARDINGKEY";
    public static final String RETRY_TOPIC = "RETRY_TOPIC";
    public static final String ORIGIN_MESSAGE_ID = "ORIGIN_MESSAGE_ID";
    public static final String PRODUCER_GROUP = "PGROUP";
    public static final String HALF_MESSAGE = "TRAN_MSG";

    /**
     * The property that a client adds to a transactional message after the broker has stored it. Its presence shows
     * that the message was sent before.
     */
    public static final String RESENT_TRANSACTION_MARKER = "__transactionId__";

    public static final String REPLY_TO = "REPLY_TO_CLIENT";

    public static final String DELAY_LEVEL = "DELAY";
    public static final String DELAY_SECONDS = "TIMER_DELAY_SEC";
    public static final String DELAY_MILLIS = "TIMER_DELAY_MS";
    public static final String DELIVER_MILLIS = "TIMER_DELIVER_MS";

    /** On Apache RocketMQ, the ID of another delayed message that this delayed message cancels. */
    public static final String DELAYED_MESSAGE_TO_CANCEL = "TIMER_DEL_UNIQKEY";

    private static final char VALUE_SEPARATOR = 1;
    private static final char PROPERTY_SEPARATOR = 2;

    private RemotingProperties() {}

    public static Map<String, String> parse(String text) {
        Map<String, String> properties = new LinkedHashMap<>();
        int at = 0;
        while (at < text.length()) {
            int end = text.indexOf(PROPERTY_SEPARATOR, at);
            end = end < 0 ? text.length() : end;
            int between = at;
            while (between < end && text.charAt(between) != VALUE_SEPARATOR) {
                between++;
            }
            if (between < end) {
                properties.put(text.substring(at, between), text.substring(between + 1, end));
            }
            at = end + 1;
        }
        return properties;
    }

    /** Returns the size in UTF-8 bytes of the properties as {@link #encode} encodes them. */
    public static long encodedBytes(Map<String, String> properties) {
        long bytes = 0;
        for (Map.Entry<String, String> property : properties.entrySet()) {
            bytes += property.getKey().getBytes(UTF_8).length
                    + property.getValue().getBytes(UTF_8).length
                    + 2;
        }
        return bytes;
    }

    public static String encode(Map<String, String> properties) {
        StringBuilder out = new StringBuilder(128);
        properties.forEach((name, value) ->
                out.append(name).append(VALUE_SEPARATOR).append(value).append(PROPERTY_SEPARATOR));
        return out.toString();
    }
}
