package io.argosy.cli.output;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.OutputFields;
import io.argosy.admin.query.ListResult;
import java.io.PrintWriter;
import java.util.List;
import java.util.function.Supplier;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;

/**
 * Prints command results to standard output in the selected format. Every JSON or YAML document has a {@code kind} and
 * a {@code version}; fields may be added under the same version, but never renamed or removed. Lists are in
 * {@code items}.
 */
public final class ResultPrinter {

    private static final DumpSettings YAML_DUMP_SETTINGS = DumpSettings.builder()
            .setDefaultFlowStyle(FlowStyle.BLOCK)
            .setExplicitStart(true)
            .build();

    private final OutputFormat format;
    private final PrintWriter out;
    private final UnavailableBrokerGroups unavailable;

    ResultPrinter(OutputFormat format, PrintWriter out, UnavailableBrokerGroups unavailable) {
        this.format = format;
        this.out = out;
        this.unavailable = unavailable;
    }

    private ObjectNode document(String kind, ObjectNode body) {
        return unavailable.addTo(JsonDocuments.document(kind, body));
    }

    public boolean isTable() {
        return format == OutputFormat.TABLE;
    }

    public void printDocument(String kind, ObjectNode body, Supplier<String> text) {
        switch (format) {
            case TABLE -> out.print(text.get());
            case JSON -> out.println(prettyJson(document(kind, body)));
            case JSONL -> out.println(document(kind, body));
            case YAML -> out.print(toYaml(document(kind, body)));
        }
        out.flush();
    }

    /**
     * Prints one result of a command that emits results continuously, such as {@code argosy consume}. JSON is printed
     * as one line per result instead of as an array, because the output may never end.
     */
    public void printStreamItem(String kind, ObjectNode body, Supplier<String> text) {
        if (format == OutputFormat.JSON) {
            out.println(document(kind, body));
            out.flush();
        } else {
            printDocument(kind, body, text);
        }
    }

    /** Prints one result of a continuous stream, as JSON with {@code fields} or as {@code text}. */
    public <T> void printStreamItem(String kind, T item, OutputFields<T> fields, Supplier<String> text) {
        printStreamItem(kind, isTable() ? JsonDocuments.newObject() : fields.json(item), text);
    }

    /** Formats an error as one line of JSON. */
    public static String formatJsonError(int exitCode, String message) {
        return JsonDocuments.document(
                        "Error",
                        JsonDocuments.newObject().put("exitCode", exitCode).put("message", message))
                .toString();
    }

    public void printList(String kind, List<ObjectNode> items, Supplier<String> text) {
        printList(kind, items, JsonDocuments.newObject(), text);
    }

    /** Prints a list with further fields of the JSON or YAML document. The other formats omit them. */
    public <T> void printListWith(ListResult<T> rows, ObjectNode listFields) {
        printList(
                rows.itemKind(),
                rows.items().stream().map(rows.fields()::json).toList(),
                listFields,
                () -> TerminalTable.render(rows.fields(), rows.items()));
    }

    private void printList(String kind, List<ObjectNode> items, ObjectNode listFields, Supplier<String> text) {
        switch (format) {
            case TABLE -> out.print(text.get());
            case JSON ->
                out.println(prettyJson(unavailable.addTo(
                        JsonDocuments.listDocument(kind, items).setAll(listFields))));
            case JSONL -> items.forEach(item -> out.println(document(kind, item)));
            case YAML ->
                out.print(toYaml(unavailable.addTo(
                        JsonDocuments.listDocument(kind, items).setAll(listFields))));
        }
        out.flush();
    }

    /** Prints a list, using the field definitions for both the table and the JSON. */
    public <T> void printList(String kind, List<T> items, OutputFields<T> fields) {
        printList(new ListResult<>(kind, items, fields));
    }

    private static String prettyJson(JsonNode node) {
        try {
            return JsonDocuments.MAPPER
                    .writer(SerializationFeature.INDENT_OUTPUT)
                    .writeValueAsString(node);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot serialize the output as JSON", e);
        }
    }

    private static String toYaml(JsonNode node) {
        return new Dump(YAML_DUMP_SETTINGS).dumpToString(JsonDocuments.MAPPER.convertValue(node, Object.class));
    }

    public <T> void printList(ListResult<T> rows) {
        printList(rows, () -> TerminalTable.render(rows.fields(), rows.items()));
    }

    public <T> void printList(ListResult<T> rows, Supplier<String> text) {
        printList(
                rows.itemKind(), rows.items().stream().map(rows.fields()::json).toList(), text);
    }
}
