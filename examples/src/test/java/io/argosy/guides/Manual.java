package io.argosy.guides;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Finds the pages of the manual by directory, so that a new page is tested without being listed. */
final class Manual {

    private Manual() {}

    /** Returns the Markdown files below each directory, sorted by name and relative to {@link Page#ROOT}. */
    static List<String> pagesIn(String... directories) throws IOException {
        List<String> all;
        try (Stream<Path> files = Files.walk(Page.ROOT.resolve("docs"))) {
            all = files.map(file -> Page.ROOT.relativize(file).toString())
                    .filter(name -> name.endsWith(".md"))
                    .sorted()
                    .toList();
        }
        return Stream.of(directories)
                .flatMap(directory -> all.stream().filter(name -> name.startsWith(directory + "/")))
                .toList();
    }

    /** Returns the pages for users in both languages. Design records and generated CLI pages are excluded. */
    static List<String> userPages() throws IOException {
        List<String> pages = new ArrayList<>(List.of("README.md", "README_zh.md"));
        pages.addAll(pagesIn("docs"));
        pages.removeAll(pagesIn("docs/adr", "docs/reference/cli"));
        return pages;
    }

    static List<String> chinesePages() throws IOException {
        List<String> pages = new ArrayList<>(List.of("README_zh.md", "docs/zh/faq.md"));
        pages.addAll(pagesIn("docs/zh/get-started", "docs/zh/concepts", "docs/zh/guides", "docs/zh/operate"));
        return pages;
    }

    static String englishPageOf(String chinese) {
        return chinese.replace("_zh.md", ".md").replace("docs/zh/", "docs/");
    }
}
