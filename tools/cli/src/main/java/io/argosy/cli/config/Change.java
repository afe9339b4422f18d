package io.argosy.cli.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.format.JsonDocuments;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A planned change to one resource, as it is shown to the user. */
record Change(Action action, Section<?, ?> section, String name, List<Difference> differences) {

    enum Action {
        CREATE("+"),
        ALTER("~"),
        DELETE("-");

        private final String symbol;

        Action(String symbol) {
            this.symbol = symbol;
        }
    }

    /** The old and the new value of one setting. The old value is empty if the setting is unset. */
    record Difference(String setting, Optional<JsonNode> oldValue, JsonNode newValue) {

        private String text(Action action) {
            if (action == Action.CREATE) {
                return setting + " " + text(newValue);
            }
            if (setting.startsWith("permissions") && oldValue.isPresent()) {
                // A user's permission list can be long, so show only the added and removed permissions instead of the
                // old and new lists.
                return Stream.concat(
                                itemsMissingFrom(newValue, oldValue.get()).map(item -> "grant " + item),
                                itemsMissingFrom(oldValue.get(), newValue).map(item -> "revoke " + item))
                        .collect(Collectors.joining(", ", setting + " [", "]"));
            }
            return setting + " " + oldValue.map(Difference::text).orElse("unset") + " -> " + text(newValue);
        }

        private static String text(JsonNode value) {
            return value.isArray() ? toStringList(value).toString() : value.asText();
        }

        private static Stream<String> itemsMissingFrom(JsonNode list, JsonNode in) {
            List<String> present = toStringList(in);
            return toStringList(list).stream().filter(item -> !present.contains(item));
        }

        private static List<String> toStringList(JsonNode list) {
            List<String> items = new ArrayList<>();
            list.forEach(item -> items.add(item.asText()));
            return items;
        }
    }

    static Change deletion(Section<?, ?> section, String name) {
        return new Change(Action.DELETE, section, name, List.of());
    }

    /** Describes this configuration change in one line, such as {@code ~ topic orders: queues 8 -> 16}. */
    String text() {
        String settings =
                differences.stream().map(difference -> difference.text(action)).collect(Collectors.joining(", "));
        return action.symbol + " " + section.describe(name) + (settings.isEmpty() ? "" : ": " + settings);
    }

    ObjectNode json() {
        ObjectNode json = JsonDocuments.newObject()
                .put("action", action.name().toLowerCase(Locale.ROOT))
                .put("resource", section.resourceLabel())
                .put("name", name);
        ArrayNode settings = json.putArray("settings");
        for (Difference difference : differences) {
            ObjectNode setting = settings.addObject().put("name", difference.setting);
            setting.set(
                    "from",
                    difference.oldValue.filter(any -> action == Action.ALTER).orElse(null));
            setting.set("to", difference.newValue);
        }
        return json;
    }
}
