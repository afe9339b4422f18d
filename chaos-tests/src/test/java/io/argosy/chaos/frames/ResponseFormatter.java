package io.argosy.chaos.frames;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Writes a response as one line that is the same in every run. Omits fields that have their default, except offset 0. */
final class ResponseFormatter {

    /** Links of Kafka's collections, free text, and leader epochs, which have their own scenario. */
    private static final Set<String> IGNORED_FIELDS = Set.of(
            "next",
            "prev",
            "errorMessage",
            "acknowledgeErrorMessage",
            "batchIndexErrorMessage",
            "documentation",
            "logDir",
            "leaderEpoch");

    private static final Set<String> NODE_FIELDS =
            Set.of("nodeId", "brokerId", "leaderId", "controllerId", "replicaNodes", "isrNodes", "resourceName");
    private static final int PRINTED_BYTES_MAX = 40;

    private final Map<Object, String> aliases = new HashMap<>();
    private final int nodeId;
    private final int port;

    ResponseFormatter(int nodeId, int port) {
        this.nodeId = nodeId;
        this.port = port;
    }

    /** Gives a stable name to a value, unless it has one. */
    void alias(Object value, String name) {
        aliases.putIfAbsent(value, name);
    }

    String format(@Nullable Object value) {
        if (value == null) {
            return "null";
        } else if (value instanceof Message message) {
            return formatFields(message);
        } else if (value instanceof Collection<?> elements) {
            // Kafka lists most elements in the order of a hash table.
            return elements.stream().map(this::format).sorted().toList().toString();
        } else if (value instanceof MemoryRecords records) {
            return Utils.toList(records.batches()).stream()
                    .map(this::formatBatch)
                    .toList()
                    .toString();
        } else if (value instanceof byte[] bytes) {
            return format(ByteBuffer.wrap(bytes));
        } else if (aliases.containsKey(value)) {
            return aliases.get(value);
        } else if (value instanceof ByteBuffer bytes) {
            return formatText(new String(Utils.toArray(bytes), StandardCharsets.ISO_8859_1));
        }
        return value.toString();
    }

    private String formatFields(Message message) {
        StringJoiner fields = new StringJoiner(" ", "{", "}").setEmptyValue("ok");
        try {
            Object defaults = message.getClass().getConstructor().newInstance();
            for (Field field : message.getClass().getDeclaredFields()) {
                if (!Modifier.isStatic(field.getModifiers()) && !IGNORED_FIELDS.contains(field.getName())) {
                    field.setAccessible(true);
                    Object value = field.get(message);
                    if (value == null && field.getName().equals("abortedTransactions")) {
                        value = List.of(); // Kafka uses both for "none".
                    }
                    if (field.getName().equals("currentLeader") && format(value).equals("{leaderId=-1}")) {
                        continue; // In the responses of a share session, Kafka also uses 0 for "none".
                    }
                    if (!Objects.deepEquals(value, field.get(defaults)) || Objects.equals(value, 0L)) {
                        String name = field.getName().replace("partitionErrorCode", "errorCode");
                        fields.add(name + '=' + formatField(name, value));
                    }
                }
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
        return fields.toString();
    }

    private String formatField(String name, @Nullable Object value) {
        String text = format(value);
        if (NODE_FIELDS.contains(name)) {
            return text.replaceAll("(?<![-\\d])" + nodeId + "\\b", "NODE");
        }
        return switch (name) {
            case "errorCode", "acknowledgeErrorCode" ->
                Errors.forCode(Short.parseShort(text)).name();
            case "partitionSize",
                    "totalBytes",
                    "usableBytes",
                    "memberEpoch",
                    "groupEpoch",
                    "assignmentEpoch",
                    "heartbeatIntervalMs" -> Long.parseLong(text) > 0 ? "SOME" : text;
            case "port" -> text.equals(String.valueOf(port)) ? "PORT" : text;
            case "producerId" -> text.startsWith("-") ? text : "ID";
            default -> value instanceof String ? formatText(text) : text;
        };
    }

    private String formatBatch(RecordBatch batch) {
        batch.ensureValid();
        StringJoiner records = new StringJoiner(" ", batch.isCompressed() ? batch.compressionType() + "(" : "(", ")");
        batch.forEach(record -> records.add(record.offset() + ":" + format(record.value())));
        return records.toString();
    }

    private static String formatText(String text) {
        if (text.isEmpty()) {
            return "''";
        }
        return text.length() > PRINTED_BYTES_MAX ? "<" + text.length() + " bytes>" : text.replaceAll("[^ -~]", "?");
    }
}
