package io.argosy.broker.protocol.remoting;

import io.argosy.proto.v1.ConsumerMode;
import io.argosy.server.remoting.RemotingJson;
import java.util.List;

/**
 * Parses a remoting consumer's mode from its heartbeat, and formats the mode as JSON for admin tools. The mode says
 * whether the consumer broadcasts, whether it pulls, and where it starts in a queue.
 */
final class ConsumerModeCodec {

    // The values of RocketMQ's enums, in declaration order. Java and Go clients send a value's name, and the C++ client
    // sends its index.
    private static final List<String> MESSAGE_MODELS = List.of("BROADCASTING", "CLUSTERING");
    private static final List<String> CONSUME_TYPES = List.of("CONSUME_ACTIVELY", "CONSUME_PASSIVELY");
    private static final List<String> START_POSITIONS = List.of(
            "CONSUME_FROM_LAST_OFFSET",
            "CONSUME_FROM_LAST_OFFSET_AND_FROM_MIN_WHEN_BOOT_FIRST",
            "CONSUME_FROM_MIN_OFFSET",
            "CONSUME_FROM_MAX_OFFSET",
            "CONSUME_FROM_FIRST_OFFSET",
            "CONSUME_FROM_TIMESTAMP");

    private ConsumerModeCodec() {}

    /** Parses an element of a heartbeat's {@code consumerDataSet}. */
    static ConsumerMode parse(RemotingJson consumer) {
        return ConsumerMode.newBuilder()
                .setBroadcasting(
                        parseEnumName(consumer, "messageModel", MESSAGE_MODELS).equals(MESSAGE_MODELS.get(0)))
                .setPulling(
                        parseEnumName(consumer, "consumeType", CONSUME_TYPES).equals(CONSUME_TYPES.get(0)))
                .setStartPosition(parseEnumName(consumer, "consumeFromWhere", START_POSITIONS))
                .build();
    }

    /** Returns whether the consumer starts at the end of a queue for which it has no committed offset. */
    static boolean startsAtEnd(ConsumerMode mode) {
        // The first four start positions are CONSUME_FROM_LAST_OFFSET and three deprecated ones that clients treat the
        // same way.
        return START_POSITIONS.subList(0, 4).contains(mode.getStartPosition());
    }

    /** The field may hold the name or its index. Returns an empty string for a missing or unknown value. */
    private static String parseEnumName(RemotingJson consumer, String field, List<String> names) {
        String value = consumer.text(field).orElse("");
        for (int i = 0; i < names.size(); i++) {
            if (value.equalsIgnoreCase(names.get(i)) || value.equals(Integer.toString(i))) {
                return names.get(i);
            }
        }
        return "";
    }

    /** Returns JSON members without braces. Admin tools need all three, so unknown ones get RocketMQ's default. */
    static String toJson(ConsumerMode mode) {
        String start = mode.getStartPosition().isEmpty() ? START_POSITIONS.get(0) : mode.getStartPosition();
        return "\"consumeFromWhere\":" + RemotingJson.quoted(start)
                + ",\"consumeType\":" + RemotingJson.quoted(CONSUME_TYPES.get(mode.getPulling() ? 0 : 1))
                + ",\"messageModel\":" + RemotingJson.quoted(MESSAGE_MODELS.get(mode.getBroadcasting() ? 0 : 1));
    }
}
