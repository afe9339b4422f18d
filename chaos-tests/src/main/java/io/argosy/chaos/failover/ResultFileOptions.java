package io.argosy.chaos.failover;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import picocli.CommandLine.Option;

/** The options that say where a benchmark writes its results, and which build and machine they describe. */
final class ResultFileOptions {

    private static final ObjectMapper MAPPER = new ObjectMapper();

    @Option(names = "--dir", required = true)
    private Path directory = Path.of("");

    @Option(names = "--commit", required = true)
    private String commit = "";

    @Option(names = "--machine", required = true)
    private String machine = "";

    /** The replication mode of a system that has several. */
    @Option(names = "--mode")
    private String mode = "";

    Path directory() {
        return directory;
    }

    /** Appends the fields of a record as one line of JSON. */
    void append(String part, Record result) throws IOException {
        ObjectNode line = MAPPER.createObjectNode()
                .put("part", part)
                .put("commit", commit)
                .put("machine", machine);
        if (!mode.isEmpty()) {
            line.put("mode", mode);
        }
        line.setAll(MAPPER.<ObjectNode>valueToTree(result));
        Files.writeString(
                directory.resolve("failover.jsonl"), line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
}
