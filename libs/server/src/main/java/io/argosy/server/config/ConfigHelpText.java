package io.argosy.server.config;

import java.util.List;

/** Formats the declared configuration keys for the {@code --help} output of a server. */
public final class ConfigHelpText {

    private ConfigHelpText() {}

    public static String of(List<ConfigKey<?>> keys) {
        StringBuilder text = new StringBuilder();
        for (ConfigKey<?> key : keys) {
            text.append("  --")
                    .append(key.name())
                    .append("=  ")
                    .append(key.description())
                    .append('\n');
            text.append("      ").append(key.type().allowedValuesDescription());
            text.append(key.defaultText()
                    .map(value -> value.isEmpty() ? "; default none" : "; default " + value)
                    .orElse("; required"));
            text.append("; ").append(key.envVariable()).append('\n');
        }
        return text.toString();
    }
}
