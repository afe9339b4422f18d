package io.argosy.guides;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the relative links of all Markdown files, and the documentation paths that source files name. */
final class LinksTest {

    private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");
    private static final Pattern LINK = Pattern.compile("]\\((?![a-z]+:)([^)\\s]+)\\)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)$");
    private static final Pattern DOCS_PATH = Pattern.compile("\\b(docs/[\\w/-]+\\.(?:md|yaml|png)(?:#[\\w-]+)?)");
    private static final Pattern SOURCE_FILE_NAME =
            Pattern.compile("[^.]+|.*\\.(java|proto|sh|xml|yaml|yml|js|html|py|txt|service|properties)");
    private static final Set<String> GENERATED_DIRS = Set.of("target", "node_modules");

    private final Map<Path, Set<String>> anchorsByPage = new HashMap<>();

    @Test
    void noMarkdownLinkIsDead() throws IOException {
        List<Path> pages = files(Pattern.compile(".*\\.md"));
        List<String> dead = new ArrayList<>();
        for (Path page : pages) {
            deadLinks(page).forEach(link -> dead.add(Page.ROOT.relativize(page) + ": " + link));
        }

        assertThat(pages).contains(Page.ROOT.resolve("README.md"), Page.ROOT.resolve("docs/operate/deploy.md"));
        assertThat(dead).isEmpty();
    }

    @Test
    void everyDocumentationPathInSourceFilesExists() throws IOException {
        List<String> named = new ArrayList<>();
        List<String> dead = new ArrayList<>();
        for (Path source : files(SOURCE_FILE_NAME)) {
            String text = Files.readString(source, StandardCharsets.ISO_8859_1);
            if (!text.contains("docs/")) {
                continue; // Much faster than the pattern.
            }
            for (String path : matches(DOCS_PATH, text)) {
                named.add(path);
                if (!exists(Page.ROOT.resolve("README.md"), path)) {
                    dead.add(Page.ROOT.relativize(source) + ": " + path);
                }
            }
        }

        assertThat(named).contains("docs/internals/raft-rules.md");
        assertThat(dead).isEmpty();
    }

    @Test
    void indexLinksToEveryDecisionRecord() throws IOException {
        String index = "docs/adr/README.md";
        List<String> unlisted = new ArrayList<>(Manual.pagesIn("docs/adr"));
        assertThat(unlisted.remove(index)).isTrue();
        matches(LINK, textWithoutCode(Page.ROOT.resolve(index))).forEach(link -> unlisted.remove("docs/adr/" + link));

        assertThat(unlisted).as("records to add to %s", index).isEmpty();
    }

    @Test
    void missingFilesAndAnchorsAreFound(@TempDir Path directory) throws IOException {
        Path page = Files.writeString(directory.resolve("a.md"), """
                # 1. Run `argosy`, twice
                ## 重试
                ## 重试
                ```sh
                # comment [ignored](ignored.md)
                ```
                [a](#1-run-argosy-twice) [b](a.md#重试-1) [c](https://example.org)
                [d](b.md) [e](#comment) [f](a.md#重试-2)
                """);

        assertThat(deadLinks(page)).containsExactly("b.md", "#comment", "a.md#重试-2");
    }

    private List<String> deadLinks(Path page) throws IOException {
        List<String> dead = new ArrayList<>();
        for (String link : matches(LINK, textWithoutCode(page))) {
            if (!exists(page, link)) {
                dead.add(link);
            }
        }
        return dead;
    }

    private boolean exists(Path from, String link) throws IOException {
        String[] parts = link.split("#", 2);
        Path target = parts[0].isEmpty() ? from : from.resolveSibling(parts[0]);
        return Files.exists(target)
                && (parts.length == 1 || anchors(target.normalize()).contains(parts[1]));
    }

    /** Derives anchors from headings as GitHub does, including the numbers of repeated headings. */
    private Set<String> anchors(Path page) throws IOException {
        Set<String> anchors = new HashSet<>();
        Set<String> known = anchorsByPage.putIfAbsent(page, anchors);
        if (known != null) {
            return known;
        }
        for (String heading : matches(HEADING, textWithoutCode(page))) {
            String base = heading.strip()
                    .toLowerCase(Locale.ROOT)
                    .replaceAll("[^\\p{L}\\p{N}_ -]", "")
                    .replace(' ', '-');
            String anchor = base;
            for (int repeat = 1; !anchors.add(anchor); repeat++) {
                anchor = base + "-" + repeat;
            }
        }
        return anchors;
    }

    private static String textWithoutCode(Path page) throws IOException {
        return CODE_BLOCK.matcher(Files.readString(page)).replaceAll("");
    }

    private static List<String> matches(Pattern pattern, String text) {
        return pattern.matcher(text)
                .results()
                .map((MatchResult match) -> match.group(1))
                .toList();
    }

    /** Skips build output, hidden directories, and the data directories that local clusters create. */
    private static List<Path> files(Pattern name) throws IOException {
        List<Path> found = new ArrayList<>();
        Files.walkFileTree(Page.ROOT, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                boolean skipped = GENERATED_DIRS.contains(String.valueOf(directory.getFileName()))
                        || Page.ROOT.relativize(directory).toString().matches("\\..*|data.*|argosy-dev.*");
                return skipped ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (attributes.isRegularFile()
                        && name.matcher(String.valueOf(file.getFileName())).matches()) {
                    found.add(file);
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return found;
    }
}
