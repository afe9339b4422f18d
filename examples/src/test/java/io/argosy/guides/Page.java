package io.argosy.guides;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The blocks of code in a Markdown page, in order. One of three comments may stand before a block, which a reader of the
 * page does not see: {@code <!-- not run: REASON -->} keeps the tests from running it, {@code <!-- given: SITUATION -->}
 * names what it needs, and {@code <!-- on: MACHINE... -->} leaves it and its output to {@link BackupGuidesTest},
 * {@link CiScriptTest} or a {@link KafkaGuideReader}.
 */
record Page(String name, List<Block> blocks) {

    /** The folder that the names of pages begin in. */
    static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    private static final Pattern CODE_FENCE = Pattern.compile("( *)```(\\w*)");
    private static final Pattern COMMENT = Pattern.compile(" *<!-- *(.*?) *-->");
    private static final Pattern DIRECTIVE_PATTERN = Pattern.compile("(not run|given|on): (.*\\w.*)");

    /** @param keyword the text before the colon */
    record Directive(String keyword, String text) {

        boolean isPrecondition() {
            return keyword.equals("given");
        }

        boolean specifiesTargetMachines() {
            return keyword.equals("on");
        }

        static Directive of(String comment, String where) {
            Matcher words = DIRECTIVE_PATTERN.matcher(comment);
            if (!words.matches()) {
                throw new IllegalArgumentException(where
                        + ": the comment before it must be 'not run: REASON', 'given: SITUATION' or 'on: MACHINE...', but is: "
                        + comment);
            }
            return new Directive(words.group(1), words.group(2));
        }
    }

    enum Kind {
        SHELL,
        JAVA,
        /** What the block before it prints; {@code ...} stands for what differs from run to run. */
        OUTPUT,
        /** Not executed: part of a file, a diagram, sample output or a program in another language. */
        FILE
    }

    /** @param line of its first line in the page, from 1 */
    record Block(String page, int line, Kind kind, List<String> lines, Optional<Directive> directive) {

        boolean shouldRun() {
            return directive.map(Directive::isPrecondition).orElse(true);
        }

        Optional<String> precondition() {
            return directive.filter(Directive::isPrecondition).map(Directive::text);
        }

        /** Returns the machines on which the reader enters the block, or none if it needs no particular machine. */
        List<String> machines() {
            return directive
                    .filter(Directive::specifiesTargetMachines)
                    .map(on -> List.of(on.text().split(" ")))
                    .orElse(List.of());
        }

        String text() {
            return String.join("\n", lines) + "\n";
        }

        String location() {
            return page + ":" + line;
        }
    }

    boolean isExecutable() {
        return blocks.stream()
                .anyMatch(block -> block.shouldRun() && (block.kind() == Kind.SHELL || block.kind() == Kind.JAVA));
    }

    static Page read(String name) throws IOException {
        return of(name, Files.readAllLines(ROOT.resolve(name)));
    }

    /** Returns the blocks from a second-level heading to the next one. */
    static List<Block> section(String name, String heading) throws IOException {
        List<String> lines = Files.readAllLines(ROOT.resolve(name));
        int start = lines.indexOf("## " + heading);
        if (start < 0) {
            throw new IllegalArgumentException(name + " has no section '" + heading + "'");
        }
        int end = start + 1;
        while (end < lines.size() && !lines.get(end).startsWith("## ")) {
            end++;
        }
        return of(name, lines.subList(0, end)).blocks().stream()
                .filter(block -> block.line() > start)
                .toList();
    }

    static Page of(String name, List<String> lines) {
        List<Block> blocks = new ArrayList<>();
        Optional<String> comment = Optional.empty();
        for (int at = 0; at < lines.size(); at++) {
            Matcher fence = CODE_FENCE.matcher(lines.get(at));
            Matcher hidden = COMMENT.matcher(lines.get(at));
            if (hidden.matches()) {
                comment = Optional.of(hidden.group(1));
            } else if (fence.matches()) {
                int first = at + 1;
                String end = fence.group(1) + "```";
                List<String> text = new ArrayList<>();
                for (at = first; !lines.get(at).equals(end); at++) {
                    text.add(lines.get(at)
                            .substring(Math.min(end.length() - 3, lines.get(at).length())));
                }
                String where = name + ":" + (first + 1);
                Kind kind = kind(fence.group(2), where);
                Optional<Directive> mark = comment.map(words -> Directive.of(words, where));
                if (kind == Kind.OUTPUT && mark.isEmpty() && !blocks.isEmpty()) {
                    mark = blocks.get(blocks.size() - 1).directive().filter(Directive::specifiesTargetMachines);
                }
                blocks.add(new Block(name, first + 1, kind, List.copyOf(text), mark));
                comment = Optional.empty();
            } else if (!lines.get(at).isBlank()) {
                comment = Optional.empty();
            }
        }
        return new Page(name, List.copyOf(blocks));
    }

    private static Kind kind(String language, String where) {
        return switch (language) {
            case "sh" -> Kind.SHELL;
            case "java" -> Kind.JAVA;
            case "text" -> Kind.OUTPUT;
            case "xml", "yaml", "json", "ini", "properties", "promql", "console", "mermaid", "go", "python", "js" ->
                Kind.FILE;
            default ->
                throw new IllegalArgumentException(
                        where + ": unknown language '" + language + "'; use one that Page.kind lists");
        };
    }
}
