package io.argosy.server.config;

import java.util.List;

/** Generates reference documentation from the declared configuration keys. */
public final class ConfigDocsGenerator {

    private ConfigDocsGenerator() {}

    /** Returns a Markdown table of the keys, in the given order. */
    public static String renderMarkdown(List<ConfigKey<?>> keys) {
        var table = new StringBuilder("| Key | Default | Allowed values | Description |\n| --- | --- | --- | --- |\n");
        for (ConfigKey<?> key : keys) {
            table.append("| `")
                    .append(key.name())
                    .append("` | ")
                    .append(formatDefault(key))
                    .append(" | ");
            table.append(key.type().allowedValuesDescription())
                    .append(" | ")
                    .append(key.description().replace("|", "\\|"))
                    .append(" |\n");
        }
        return table.toString();
    }

    /**
     * Replaces the text between {@code <!-- begin NAME -->} and {@code <!-- end NAME -->} in a document.
     *
     * @throws IllegalArgumentException if the document lacks either marker
     */
    public static String replaceMarkedSection(String document, String name, String content) {
        String begin = "<!-- begin " + name + " -->\n";
        String end = "<!-- end " + name + " -->";
        int from = document.indexOf(begin);
        int to = document.indexOf(end);
        if (from < 0 || to < from) {
            throw new IllegalArgumentException("document lacks the marks of section " + name);
        }
        return document.substring(0, from + begin.length()) + content + document.substring(to);
    }

    private static String formatDefault(ConfigKey<?> key) {
        return key.defaultText()
                .map(value -> value.isEmpty() ? "none" : "`" + value + "`")
                .orElse("**required**");
    }
}
