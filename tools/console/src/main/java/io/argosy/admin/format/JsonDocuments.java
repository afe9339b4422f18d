package io.argosy.admin.format;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.time.Instant;
import java.util.List;

/** Builds JSON documents. Each document has a {@code kind} and a {@code version}, and lists are in {@code items}. */
public final class JsonDocuments {

    public static final ObjectMapper MAPPER = new ObjectMapper();

    private static final int VERSION = 1;

    private JsonDocuments() {}

    public static ObjectNode newObject() {
        return MAPPER.createObjectNode();
    }

    /** Converts a string, number, boolean, JSON node or list into JSON. An instant becomes a string. */
    static JsonNode toTree(Object value) {
        if (value instanceof JsonNode node) {
            return node;
        }
        return value instanceof String || value instanceof Instant
                ? TextNode.valueOf(value.toString())
                : MAPPER.valueToTree(value);
    }

    public static ObjectNode listDocument(String kind, List<ObjectNode> items) {
        ObjectNode document = document(kind + "List", newObject());
        document.putArray("items").addAll(items);
        return document;
    }

    public static ObjectNode document(String kind, ObjectNode body) {
        ObjectNode document = newObject().put("kind", kind).put("version", VERSION);
        document.setAll(body);
        return document;
    }
}
