package io.argosy.chaos.run;

import io.argosy.chaos.history.GuaranteeViolation;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;

/**
 * A deliberate bug in the broker's source code, used to verify that a chaos run detects it.
 *
 * @param expectedViolation the anomaly that reveals the bug, or empty if the log comparison reveals it
 * @param file the source file, relative to the checkout
 */
record PlantedBrokerBug(
        String name,
        String scenario,
        Optional<GuaranteeViolation> expectedViolation,
        String description,
        String file,
        String originalCode,
        String faultyCode) {

    /** Reads {@code faults.txt}, whose header describes its format. */
    static List<PlantedBrokerBug> all(Path home) throws IOException {
        List<PlantedBrokerBug> all = new ArrayList<>();
        List<String> lines = Files.readAllLines(home.resolve("chaos-tests/src/main/planted/faults.txt"));
        String[] entries = String.join("\n", lines).split("(?m)^== ", -1);
        // Skip element 0, which is the file's header comment and not a bug definition.
        for (int i = 1; i < entries.length; i++) {
            String entry = entries[i];
            String[] head = entry.lines().findFirst().orElseThrow().split(" \\| ", -1);
            Optional<GuaranteeViolation> sign =
                    head[2].equals("LOGS") ? Optional.empty() : Optional.of(GuaranteeViolation.valueOf(head[2]));
            String from = linesWithPrefix(entry, "-");
            String to = linesWithPrefix(entry, "+");
            all.add(new PlantedBrokerBug(head[0], head[1], sign, head[3], linesWithPrefix(entry, "@ "), from, to));
        }
        return all;
    }

    boolean isFoundBy(ChaosRunResult outcome) {
        return expectedViolation
                .map(anomaly -> outcome.anomalies().count(anomaly) > 0)
                .orElse(!outcome.replicaLogsEqual());
    }

    static Optional<PlantedBrokerBug> find(Path home, String name) throws IOException {
        return all(home).stream().filter(bug -> bug.name.equals(name)).findFirst();
    }

    /** Returns the names of all planted bugs, separated by commas. */
    static String names(Path home) throws IOException {
        return String.join(", ", all(home).stream().map(PlantedBrokerBug::name).toList());
    }

    /** Returns the entry's lines that start with {@code marker}, without that prefix. */
    private static String linesWithPrefix(String entry, String marker) {
        return entry.lines()
                .filter(line -> line.startsWith(marker))
                .map(line -> line.substring(marker.length()))
                .collect(Collectors.joining("\n"));
    }

    /** Returns the source text with the bug applied. */
    String source(Path home) throws IOException {
        String text = Files.readString(home.resolve(file));
        int at = text.indexOf(originalCode);
        if (at < 0 || text.indexOf(originalCode, at + 1) >= 0) {
            throw new IllegalStateException("the text of planted fault " + name + " does not stand exactly once in "
                    + file + ":\n" + originalCode);
        }
        return text.substring(0, at) + faultyCode + text.substring(at + originalCode.length());
    }

    /** Compiles the modified source and returns the directory to put first on the brokers' class path. */
    Path compile(Path home, Path directory) throws IOException {
        Path classes = Files.createDirectories(directory.resolve("planted"));
        Path source = classes.resolve(Path.of(file).getFileName());
        // Remove the nullness annotations, whose library is not on the runtime class path.
        String text = source(home)
                .replace("import org.jspecify.annotations.Nullable;", "")
                .replace("@Nullable ", "");
        Files.writeString(source, text);
        JavaCompiler compiler = Optional.ofNullable(ToolProvider.getSystemJavaCompiler())
                .orElseThrow(
                        () -> new IllegalStateException("planted faults need a JDK, and this Java has no compiler"));
        StringWriter problems = new StringWriter();
        String classPath = System.getProperty("java.class.path");
        List<String> options =
                List.of("-proc:none", "-nowarn", "-implicit:none", "-cp", classPath, "-d", classes.toString());
        var sources = compiler.getStandardFileManager(null, null, null).getJavaFileObjects(source);
        if (!compiler.getTask(problems, null, null, options, null, sources).call()) {
            throw new IllegalStateException("planted fault " + name + " does not compile:\n" + problems);
        }
        return classes;
    }
}
