package io.argosy.raft.mutants;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * One place of the production sources with one rule broken.
 *
 * @param raftRuleId as in docs/internals/raft-rules.md
 * @param killingTest the test that must notice, Class.method; empty if seeds must
 * @param knownKillingSeed the seed that killed it before, which is tried first
 * @param file below {@code io/argosy/raft}
 */
record Mutant(
        String raftRuleId,
        String description,
        Optional<String> killingTest,
        OptionalLong knownKillingSeed,
        String file,
        String originalText,
        String mutatedText) {

    private static final String KILLING_SEED_PREFIX = "seeds, first ";

    /** Reads the format that the file's head explains. */
    static List<Mutant> loadAll(Path list) throws IOException {
        List<Mutant> result = new ArrayList<>();
        String[] head = {};
        String file = "";
        StringBuilder from = new StringBuilder();
        StringBuilder to = new StringBuilder();
        List<String> lines = new ArrayList<>(Files.readAllLines(list));
        lines.add("== end|of|file");
        boolean begun = false;
        for (String line : lines) {
            if (line.startsWith("== ")) {
                if (begun) {
                    String by = head[2].strip();
                    Optional<String> script =
                            by.startsWith("script ") ? Optional.of(by.substring(7)) : Optional.empty();
                    OptionalLong firstSeed = by.startsWith(KILLING_SEED_PREFIX)
                            ? OptionalLong.of(Long.parseLong(by.substring(KILLING_SEED_PREFIX.length())))
                            : OptionalLong.empty();
                    result.add(new Mutant(
                            head[0].strip(), head[1].strip(), script, firstSeed, file, from.toString(), to.toString()));
                }
                head = line.substring(3).split("\\|");
                from.setLength(0);
                to.setLength(0);
                begun = true;
            } else if (begun && line.startsWith("@ ")) {
                file = line.substring(2).strip();
            } else if (begun && line.startsWith("-")) {
                from.append(line.substring(1)).append('\n');
            } else if (begun && line.startsWith("+")) {
                to.append(line.substring(1)).append('\n');
            }
        }
        return result;
    }

    /** Of this module. */
    MutatedClasses load(String source) throws IOException {
        return sourceChange().load(applyTo(source));
    }

    String className() {
        return sourceChange().className();
    }

    private SourceChange sourceChange() {
        return new SourceChange(
                "io.argosy.raft.", file, stripFinalNewline(originalText), stripFinalNewline(mutatedText));
    }

    private static String stripFinalNewline(String lines) {
        return lines.isEmpty() ? "" : lines.substring(0, lines.length() - 1);
    }

    /** Whether the text that breaks the rule stands exactly once in that text. */
    boolean appliesTo(String source) {
        return sourceChange().appliesTo(source);
    }

    /** The source with the rule broken. The last line of the text to replace may be only the beginning of a line. */
    String applyTo(String source) {
        return sourceChange().applyTo(source);
    }

    @Override
    public String toString() {
        return raftRuleId + ": " + description;
    }
}
