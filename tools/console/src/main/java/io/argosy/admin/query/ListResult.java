package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.OutputFields;
import io.argosy.admin.format.TextTable;
import java.util.List;

/** A list of items of one kind, with their table columns and JSON fields. */
public record ListResult<T>(String itemKind, List<T> items, OutputFields<T> fields) implements QueryResult {

    @Override
    public String kind() {
        return itemKind + "List";
    }

    @Override
    public ObjectNode json() {
        return JsonDocuments.newObject().set("items", fields.toJsonArray(items));
    }

    /** Formats the items as a table that is at most {@code width} characters wide. */
    public String renderTable(int width) {
        return TextTable.render(fields.headings(), fields.cells(items), width);
    }

    public ObjectNode json(T item) {
        return fields.json(item);
    }
}
