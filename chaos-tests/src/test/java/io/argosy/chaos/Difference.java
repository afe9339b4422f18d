package io.argosy.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One entry of {@code differences.txt}, which describes its own format.
 *
 * @param knownBug whether the difference is a known fault; otherwise it is intended
 * @param englishTableCells the cells of its table row: situation, the other broker's behavior, Argosy's behavior
 * @param chineseTableCells the same cells in Chinese
 * @param argosyObservationLines Argosy's observations; one that starts with a client version applies only to that version
 */
record Difference(
        boolean knownBug,
        List<String> englishTableCells,
        List<String> chineseTableCells,
        List<String> argosyObservationLines) {

    /** The differences from RocketMQ. */
    static List<Difference> all() throws IOException {
        return read(Observations.DIRECTORY);
    }

    static List<Difference> read(Path directory) throws IOException {
        String text = Files.readAllLines(directory.resolve("differences.txt")).stream()
                .filter(line -> !line.startsWith("#"))
                .collect(Collectors.joining("\n"));
        return Stream.of(text.strip().split("\n\n+"))
                .filter(entry -> !entry.isEmpty())
                .map(entry -> parse(entry.lines().toList()))
                .toList();
    }

    private static Difference parse(List<String> entry) {
        if (entry.size() < 4 || !List.of("intended", "fault").contains(entry.get(0))) {
            throw new IllegalArgumentException("an entry needs a kind, two rows and an observation: " + entry);
        }
        return new Difference(
                entry.get(0).equals("fault"),
                parseTableCells(entry.get(1)),
                parseTableCells(entry.get(2)),
                entry.subList(3, entry.size()));
    }

    private static List<String> parseTableCells(String row) {
        List<String> cells = List.of(row.split(" \\| ", -1));
        if (cells.size() != 3) {
            throw new IllegalArgumentException("a row needs three cells: " + row);
        }
        return cells;
    }

    /** The observations in which Argosy differs from RocketMQ with a client version. */
    static Observations observationsForVersion(String version) throws IOException {
        List<String> lines = new ArrayList<>();
        for (Difference difference : all()) {
            for (String line : difference.argosyObservationLines) {
                if (line.startsWith(version + ' ')) {
                    lines.add(line.substring(version.length() + 1));
                } else if (Observations.CLIENT_VERSIONS.contains(version)
                        && Observations.ALL_VERSIONS.stream().noneMatch(line::startsWith)) {
                    lines.add(line);
                }
            }
        }
        return Observations.parse(lines);
    }
}
