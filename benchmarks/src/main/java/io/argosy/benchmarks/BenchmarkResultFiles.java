package io.argosy.benchmarks;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads and appends benchmark results, which are stored as JSON lines in the {@code *.jsonl} files of a directory. */
public final class BenchmarkResultFiles {

    private static final ObjectMapper MAPPER = new ObjectMapper();

    private BenchmarkResultFiles() {}

    /** One stored benchmark result, reduced to the fields that the Markdown report uses. */
    public record Entry(
            String row,
            String contestant,
            int run,
            String at,
            String commit,
            int slicesQuiet,
            int slices,
            Map<String, Double> figures) {
        public Entry {
            figures = Map.copyOf(figures);
        }
    }

    public static void append(Path file, JsonNode line) throws IOException {
        if (file.toAbsolutePath().getParent() != null) {
            Files.createDirectories(file.toAbsolutePath().getParent());
        }
        Files.writeString(
                file,
                MAPPER.writeValueAsString(line) + "\n",
                UTF_8,
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }

    /** Reads all results in the directory, and skips lines that a crash truncated. */
    public static List<Entry> read(Path directory) throws IOException {
        List<Entry> entries = new ArrayList<>();
        if (!Files.isDirectory(directory)) {
            return entries;
        }
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.filter(path -> path.toString().endsWith(".jsonl"))
                    .sorted()
                    .toList()) {
                for (String line : Files.readAllLines(file, UTF_8)) {
                    parse(line).filter(node -> node.hasNonNull("row")).ifPresent(node -> entries.add(toEntry(node)));
                }
            }
        }
        return entries;
    }

    private static Optional<JsonNode> parse(String line) {
        try {
            return Optional.of(MAPPER.readTree(line));
        } catch (JsonProcessingException cut) {
            return Optional.empty();
        }
    }

    private static Entry toEntry(JsonNode node) {
        Map<String, Double> figures = new LinkedHashMap<>();
        node.path("figures")
                .properties()
                .forEach(entry -> figures.put(entry.getKey(), entry.getValue().asDouble()));
        return new Entry(
                node.path("row").asText(),
                node.path("contestant").asText(),
                node.path("run").asInt(1),
                node.path("at").asText(),
                node.path("commit").asText(),
                node.path("slicesQuiet").asInt(),
                node.path("slices").asInt(),
                figures);
    }
}
