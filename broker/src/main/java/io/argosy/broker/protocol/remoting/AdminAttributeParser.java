package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.UnsupportedFeatures;
import io.argosy.proto.v1.CleanupPolicy;
import io.argosy.proto.v1.TopicType;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RemotingResponseCode.RejectedException;
import io.argosy.wire.protocol.SettingDefaults;
import java.util.Map;
import java.util.OptionalInt;

/**
 * Reads the attributes that RocketMQ's admin tools send for a topic or consumer group, and rejects those that would have
 * no effect. {@code +name=value} sets an attribute, and {@code -name} restores its default. A tool that writes back a
 * configuration that it has read omits the plus sign.
 */
final class AdminAttributeParser {

    /** The attributes that cannot be changed, each with the value that describes Argosy's behavior. */
    private static final Map<String, String> FIXED_TOPIC_ATTRIBUTES =
            Map.of("queue.type", "SimpleCQ", "reserve.time", "-1", "lite.topic.expiration", "-1");

    private static final Map<String, String> FIXED_GROUP_ATTRIBUTES = Map.of("lite.bind.topic", "");

    private AdminAttributeParser() {}

    private record Attribute(String text, String name, String value) {

        static Attribute parse(String text) {
            String[] parts = text.split("=", 2);
            return new Attribute(text, parts[0].replaceFirst("^[+-]", ""), parts.length == 2 ? parts[1] : "");
        }

        boolean isRemoval() {
            return text.startsWith("-");
        }

        RejectedException rejection(String reason) {
            return RemotingResponseCode.invalidRequestError("cannot apply the attribute " + text + ": " + reason);
        }
    }

    /** The settings that a topic's attributes specify. The others are unspecified. */
    record TopicAttributes(TopicType type, CleanupPolicy cleanup) {}

    /**
     * Reads the attributes of a topic.
     *
     * @param attributes a comma-separated list, such as {@code +message.type=FIFO}
     * @throws RejectedException if any attribute is unsupported
     */
    static TopicAttributes topicAttributes(String attributes) {
        TopicType type = TopicType.TOPIC_TYPE_UNSPECIFIED;
        CleanupPolicy cleanup = CleanupPolicy.CLEANUP_POLICY_UNSPECIFIED;
        for (String text : attributes.split(",", -1)) {
            Attribute attribute = Attribute.parse(text.strip());
            if (attribute.name.equals(AdminQueryHandler.TYPE_ATTRIBUTE)) {
                type = parseTopicType(attribute);
            } else if (attribute.name.equals(AdminQueryHandler.CLEANUP_ATTRIBUTE)) {
                cleanup = switch (attribute.isRemoval() ? "DELETE" : attribute.value) {
                    case "DELETE" -> CleanupPolicy.CLEANUP_POLICY_DELETE;
                    case "COMPACTION" -> CleanupPolicy.CLEANUP_POLICY_COMPACT;
                    default -> throw attribute.rejection("the policy is unknown; use DELETE or COMPACTION");
                };
            } else if (!text.isBlank()) {
                requireFixedValue(attribute, FIXED_TOPIC_ATTRIBUTES);
            }
        }
        return new TopicAttributes(type, cleanup);
    }

    /**
     * Returns the priority factor that the attributes of a consumer group specify, if any.
     *
     * @throws RejectedException if any attribute is unsupported
     */
    static OptionalInt priorityFactor(Map<String, String> attributes) {
        OptionalInt factor = OptionalInt.empty();
        for (Map.Entry<String, String> entry : attributes.entrySet()) {
            Attribute attribute = Attribute.parse(entry.getKey() + '=' + entry.getValue());
            if (!attribute.name.equals("priority.factor")) {
                requireFixedValue(attribute, FIXED_GROUP_ATTRIBUTES);
            } else if (attribute.isRemoval()) {
                factor = OptionalInt.of(SettingDefaults.PRIORITY_FACTOR_STRICT);
            } else if (attribute.value.matches("[0-9]{1,2}|100")) {
                factor = OptionalInt.of(Integer.parseInt(attribute.value));
            } else {
                throw attribute.rejection("use a whole number from 0 to 100");
            }
        }
        return factor;
    }

    private static TopicType parseTopicType(Attribute attribute) {
        return switch (attribute.isRemoval() ? "NORMAL" : attribute.value) {
            case "FIFO" -> TopicType.TOPIC_TYPE_FIFO;
            // A normal topic also accepts delayed and transactional messages.
            case "NORMAL", "DELAY", "TRANSACTION", "MIXED", "UNSPECIFIED" -> TopicType.TOPIC_TYPE_NORMAL;
            case "PRIORITY" -> TopicType.TOPIC_TYPE_PRIORITY;
            case "LITE" -> throw attribute.rejection(UnsupportedFeatures.LITE_TOPICS);
            default ->
                throw attribute.rejection("the type is unknown; use NORMAL, FIFO, PRIORITY, DELAY or TRANSACTION");
        };
    }

    private static void requireFixedValue(Attribute attribute, Map<String, String> fixed) {
        String value = fixed.get(attribute.name);
        if (value == null || !(attribute.isRemoval() || value.equals(attribute.value))) {
            throw attribute.rejection(unsupportedAttributeReason(attribute.name));
        }
    }

    private static String unsupportedAttributeReason(String name) {
        return switch (name) {
            case "queue.type" -> "all queues accept single messages and batches; omit the attribute";
            case "reserve.time" -> "set the retention period with 'argosy topic alter --retention' instead";
            default ->
                name.startsWith("lite.")
                        ? UnsupportedFeatures.LITE_TOPICS
                        : "it is unknown; check its spelling, or omit it";
        };
    }
}
