package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.format.Fields;
import io.argosy.admin.format.Json;
import java.util.List;

/** A list of items of one kind, with their table columns and JSON fields. */
public record Listing<T>(String itemKind, List<T> items, Fields<T> fields) implements Report {

    @Override
    public String kind() {
        return itemKind + "List";
    }

    @Override
    public ObjectNode json() {
        return Json.object().set("items", fields.array(items));
    }

    public ObjectNode json(T item) {
        return fields.json(item);
    }
}
