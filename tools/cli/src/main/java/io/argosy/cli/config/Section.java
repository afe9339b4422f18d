package io.argosy.cli.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.format.JsonDocuments;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A top-level key of a configuration file, with the settings of its resources.
 *
 * @param resourceLabel the word for one resource in messages, such as "topic"
 * @param nameValidator returns why a resource name is invalid
 */
record Section<S, B>(
        String key,
        String resourceLabel,
        Function<String, Optional<String>> nameValidator,
        List<Setting<S, B, ?>> settings) {

    /** Returns all current settings of one resource. */
    ObjectNode export(S state) {
        ObjectNode values = JsonDocuments.newObject();
        settings.forEach(setting -> setting.export(state).ifPresent(value -> values.set(setting.name(), value)));
        return values;
    }

    /** Names a resource in a message, as in "topic orders". The cluster has an empty name. */
    String describe(String name) {
        return name.isEmpty() ? resourceLabel : resourceLabel + " " + name;
    }
}
