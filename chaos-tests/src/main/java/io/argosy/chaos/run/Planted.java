package io.argosy.chaos.run;

import io.argosy.chaos.history.Anomaly;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;

/**
 * A deliberate bug in the broker's source code, used to verify that a chaos run detects it.
 *
 * @param sign the anomaly that reveals the bug, or empty if the log comparison reveals it
 * @param file the source file, relative to the checkout
 */
record Planted(
        String name, Scenario scenario, Optional<Anomaly> sign, String what, String file, String from, String to) {

    /** Parses {@code faults.txt}, whose header describes the format. */
    static List<Planted> all(Path home) throws IOException {
        List<Planted> all = new ArrayList<>();
        Optional<String[]> head = Optional.empty();
        String file = "";
        StringBuilder from = new StringBuilder();
        StringBuilder to = new StringBuilder();
        List<String> lines =
                new ArrayList<>(Files.readAllLines(home.resolve("chaos-tests/src/main/planted/faults.txt")));
        lines.add("== end");
        for (String line : lines) {
            if (line.startsWith("== ")) {
                if (head.isPresent()) {
                    String[] words = head.get();
                    all.add(new Planted(
                            words[0],
                            Scenario.valueOf(words[1]),
                            words[2].equals("LOGS") ? Optional.empty() : Optional.of(Anomaly.valueOf(words[2])),
                            words[3],
                            file,
                            withoutEnd(from),
                            withoutEnd(to)));
                }
                head = Optional.of(line.substring(3).split(" \\| "));
                from.setLength(0);
                to.setLength(0);
            } else if (head.isPresent() && line.startsWith("@ ")) {
                file = line.substring(2);
            } else if (head.isPresent() && line.startsWith("-")) {
                from.append(line.substring(1)).append('\n');
            } else if (head.isPresent() && line.startsWith("+")) {
                to.append(line.substring(1)).append('\n');
            }
        }
        return all;
    }

    boolean isFoundBy(Outcome outcome) {
        return sign.map(anomaly -> outcome.anomalies().count(anomaly) > 0).orElse(!outcome.logsEqual());
    }

    static Optional<Planted> find(Path home, String name) throws IOException {
        return all(home).stream().filter(each -> each.name.equals(name)).findFirst();
    }

    /** Returns the names of all planted bugs, separated by commas. */
    static String names(Path home) throws IOException {
        return String.join(", ", all(home).stream().map(Planted::name).toList());
    }

    private static String withoutEnd(StringBuilder lines) {
        return lines.isEmpty() ? "" : lines.substring(0, lines.length() - 1);
    }

    /** Returns the source text with the bug applied. */
    String source(Path home) throws IOException {
        String text = Files.readString(home.resolve(file));
        int at = text.indexOf(from);
        if (at < 0 || text.indexOf(from, at + 1) >= 0) {
            throw new IllegalStateException(
                    "the text of planted fault " + name + " does not stand exactly once in " + file + ":\n" + from);
        }
        return text.substring(0, at) + to + text.substring(at + from.length());
    }

    /** Compiles the modified source and returns the directory to put first on the brokers' class path. */
    Path compile(Path home, Path folder) throws IOException {
        Path classes = Files.createDirectories(folder.resolve("planted"));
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
        boolean fine = compiler.getTask(
                        problems,
                        null,
                        null,
                        List.of(
                                "-proc:none",
                                "-nowarn",
                                "-implicit:none",
                                "-cp",
                                System.getProperty("java.class.path"),
                                "-d",
                                classes.toString()),
                        null,
                        compiler.getStandardFileManager(null, null, null).getJavaFileObjects(source))
                .call();
        if (!fine) {
            throw new IllegalStateException("planted fault " + name + " does not compile:\n" + problems);
        }
        return classes;
    }
}
