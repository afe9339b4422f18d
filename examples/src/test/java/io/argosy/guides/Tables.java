package io.argosy.guides;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The tables that commands have printed, for a reader who copies from them: where a guide says
 * {@code timer recall HANDLE}, HANDLE stands for what the last table with that column has there, row by row.
 */
final class Tables {

    private static final Pattern COLUMN_SEPARATOR = Pattern.compile(" {2,}");
    private static final Pattern HEADER_ROW = Pattern.compile(" *[A-Z]{2}[A-Z ]*");

    private final Map<String, Deque<String>> cellsByColumnTitle = new HashMap<>();

    synchronized void parseCommandOutput(String output) {
        List<String> titles = List.of();
        for (String line : output.lines().toList()) {
            List<String> cells = Arrays.asList(COLUMN_SEPARATOR.split(line.strip()));
            if (cells.size() > 1 && HEADER_ROW.matcher(line).matches()) {
                titles = cells;
                titles.forEach(title -> cellsByColumnTitle.put(title, new ArrayDeque<>()));
            } else if (cells.size() == titles.size()) {
                for (int i = 0; i < cells.size(); i++) {
                    cellsByColumnTitle.get(titles.get(i)).add(cells.get(i));
                }
            }
        }
    }

    /** The word itself, if it is no title, or nothing is left under it. */
    synchronized String resolvePlaceholder(String word) {
        Deque<String> cells = cellsByColumnTitle.getOrDefault(word, new ArrayDeque<>());
        return cells.isEmpty() ? word : cells.remove();
    }
}
