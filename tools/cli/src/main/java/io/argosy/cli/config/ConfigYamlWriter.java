package io.argosy.cli.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.regex.Pattern;

/**
 * Writes an exported configuration as YAML. It quotes words such as {@code on} and {@code 007}, which YAML 1.1 tools
 * would turn into booleans or numbers. The YAML library is not used, because it follows YAML 1.2 and does not quote all
 * of them.
 */
final class ConfigYamlWriter {

    private static final Pattern PLAIN_SCALAR = Pattern.compile(
            "(?!.*: )(?!(?i:y|n|yes|no|on|off|true|false|null)$)[A-Za-z][\\w%|.*:@+= -]*(?<![: ])|[0-9]+(ms|s|m|h|d|B|[KMG]iB)");

    private ConfigYamlWriter() {}

    /** Returns the sections as one document, with the end marker that {@code argosy apply --prune} requires. */
    static String write(ObjectNode sections) {
        StringBuilder text = new StringBuilder();
        append(sections, "", text);
        return text.append("...\n").toString();
    }

    private static void append(JsonNode mapping, String indent, StringBuilder text) {
        mapping.properties().forEach(entry -> {
            JsonNode value = entry.getValue();
            text.append(indent)
                    .append(formatScalar(TextNode.valueOf(entry.getKey())))
                    .append(':');
            if (!value.isContainerNode() || value.isEmpty()) {
                text.append(' ').append(formatScalar(value)).append('\n');
            } else if (value.isArray()) {
                text.append('\n');
                value.forEach(item -> text.append(indent)
                        .append("  - ")
                        .append(formatScalar(item))
                        .append('\n'));
            } else {
                append(value, indent + "  ", text.append('\n'));
            }
        });
    }

    /** Returns a value without quotes where that is unambiguous, and otherwise as JSON, which is valid YAML. */
    private static String formatScalar(JsonNode value) {
        return value.isTextual() && PLAIN_SCALAR.matcher(value.asText()).matches() ? value.asText() : value.toString();
    }
}
