package io.argosy.broker.simulation.leader;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.broker.simulation.checker.CompactionChecker.Copy;
import io.argosy.broker.simulation.checker.CompactionChecker.Write;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.record.internal.Record;

/** Converts between the writes of the model and the messages that each kind of reader gets. */
final class KeyedMessages {

    /** The property or header that identifies a write, because a tombstone has no value. */
    static final String NAME_PROPERTY = "n";

    private static final String NULL_PROPERTY = "kafka.null";

    private KeyedMessages() {}

    static Map<String, String> propertiesOf(Write write) {
        // Sorted, so that a seed always produces the same log.
        Map<String, String> properties = new TreeMap<>(Map.of(NAME_PROPERTY, write.name()));
        if (write.value() == null) {
            properties.put(NULL_PROPERTY, "true");
        }
        return properties;
    }

    static Write writeOf(Message message) {
        SystemProperties system = message.getSystemProperties();
        return new Write(
                message.getUserPropertiesOrDefault(NAME_PROPERTY, ""),
                system.hasMessageGroup() ? system.getMessageGroup() : String.join(" ", system.getKeysList()),
                message.containsUserProperties(NULL_PROPERTY)
                        ? null
                        : message.getBody().toStringUtf8());
    }

    /** Returns the contents of all three kinds of copies. */
    static List<Object> formsOf(StoredMessage stored, Message parsed) {
        return List.of(copyOf(stored).content(), copyOf(parsed).content(), writeOf(parsed));
    }

    static Copy copyOf(StoredMessage stored) {
        return new Copy(stored.offset(), List.of(stored.timestampMillis(), stored.bytes()));
    }

    static Copy copyOf(Message message) {
        SystemProperties system = message.getSystemProperties();
        return new Copy(system.getQueueOffset(), List.of(system.getMessageId(), system.getTag(), writeOf(message)));
    }

    static Copy copyOf(Record record) {
        String name = Arrays.stream(record.headers())
                .filter(header -> header.key().equals(NAME_PROPERTY))
                .map(header -> new String(header.value(), UTF_8))
                .findFirst()
                .orElse("");
        String value = record.hasValue() ? UTF_8.decode(record.value()).toString() : null;
        return new Copy(
                record.offset(), new Write(name, UTF_8.decode(record.key()).toString(), value));
    }
}
