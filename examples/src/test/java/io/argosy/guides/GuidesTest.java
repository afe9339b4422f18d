package io.argosy.guides;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.examples.ExamplesCluster;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the commands and programs of the manual exactly as printed, from top to bottom. */
@Execution(ExecutionMode.CONCURRENT)
final class GuidesTest {

    /** With other words in texts of its own, a Chinese page has the commands of the English one. */
    private static final Pattern CHINESE_TEXT = Pattern.compile("\"[^\"]*\\p{IsHan}[^\"]*\"");

    private static final Pattern SHELL_COMMENT = Pattern.compile("(^|\\s+)#\\s.*");

    /** In backquotes, or on a line of its own. */
    private static final Pattern COMMAND =
            Pattern.compile("(?m)(?:`|^ *(?:sudo )?)argosy ([a-z][^`|#\n]*?) *(?=[`|#\n])");

    @TempDir
    private Path directory;

    @Test
    void introductoryPagesRunAndTheirProgramsReceiveTheirMessages() throws Exception {
        try (ExamplesCluster cluster = ExamplesCluster.start(directory.resolve("cluster"));
                Reader reader = new Reader(cluster, directory)) {
            reader.runPage(Page.read("README.md").blocks());
            reader.runPage(Page.section("docs/guides/java-client.md", "Connect and send"));
            assertThat(cluster.runCli("consume", "orders", "--until-end")).contains("first order", "an order");

            reader.runPages(Manual.pagesIn("docs/get-started"));
            for (String group : List.of("billing", "shipping")) {
                assertThat(cluster.runCli("group", "describe", group, "-o", "json"))
                        .containsPattern("\"lag\" ?: ?0\\b")
                        .doesNotContainPattern("\"lag\" ?: ?[1-9]");
            }
        }
    }

    @ParameterizedTest
    @MethodSource("pageGroupsSharingACluster")
    void codeBlocksInGuidesRunSuccessfully(List<String> pages) throws Exception {
        try (ExamplesCluster cluster = ExamplesCluster.start(directory.resolve("cluster"));
                Reader reader = new Reader(cluster, directory)) {
            reader.runPages(pages);
        }
    }

    /** Concepts and guides share a cluster. Each operations page gets its own, as it may change cluster-wide settings. */
    static List<List<String>> pageGroupsSharingACluster() throws IOException {
        List<List<String>> clusters = new ArrayList<>();
        clusters.add(Manual.pagesIn("docs/concepts", "docs/guides"));
        for (String page : Manual.pagesIn("docs/operate")) {
            if (Page.read(page).isExecutable()) {
                clusters.add(List.of(page));
            }
        }
        // The ordinary run takes only the first operations page.
        return LongRun.ENABLED ? clusters : clusters.subList(0, 2);
    }

    /** Ends with the Java guide's first program again, to show that no guide leaves behind a setting that breaks it. */
    @Test
    @LongRun
    void chineseGuidesRunSuccessfullyInSequence() throws Exception {
        try (ExamplesCluster cluster = ExamplesCluster.start(directory.resolve("cluster"));
                Reader reader = new Reader(cluster, directory)) {
            reader.runPage(Page.read("README_zh.md").blocks());
            reader.runPages(Manual.pagesIn("docs/zh/concepts", "docs/zh/guides"));
            List<Page.Block> programs = Page.section("docs/zh/guides/java-client.md", "连接和发送");
            assertThat(programs).isNotEmpty();
            reader.runPage(programs);
        }
    }

    @ParameterizedTest
    @MethodSource("io.argosy.guides.Manual#chinesePages")
    void bothLanguagesHaveTheSameCommands(String chinese) throws IOException {
        String english = Manual.englishPageOf(chinese);
        List<String> expected = commands(Page.read(english));
        List<String> found = commands(Page.read(chinese));

        for (int i = 0; i < Math.min(expected.size(), found.size()); i++) {
            assertThat(expected.get(i))
                    .as("%s, as %s has it", english, chinese)
                    .matches(languageNeutralPattern(found.get(i)));
        }
        assertThat(found).as(chinese).hasSameSizeAs(expected);
    }

    @Test
    void everyUserGuideHasAChineseTranslation() throws IOException {
        assertThat(Manual.chinesePages().stream().map(Manual::englishPageOf))
                .containsAll(Manual.pagesIn("docs/get-started", "docs/concepts", "docs/guides", "docs/operate"));
    }

    private static List<String> commands(Page page) {
        List<String> commands = new ArrayList<>();
        for (Page.Block block : page.blocks()) {
            if (block.kind() == Page.Kind.FILE) {
                continue;
            }
            block.lines().stream()
                    .map(line -> block.kind() == Page.Kind.JAVA
                            ? line
                            : SHELL_COMMENT.matcher(line).replaceFirst(""))
                    .filter(line -> !line.isBlank())
                    .forEach(commands::add);
        }
        return commands;
    }

    private static Pattern languageNeutralPattern(String line) {
        List<String> parts = new ArrayList<>();
        for (String part : CHINESE_TEXT.split(line, -1)) {
            parts.add(Pattern.quote(part));
        }
        return Pattern.compile(String.join("\"[^\"]*\"", parts));
    }

    /** Rejects synonyms of the terms in the glossary. */
    @Test
    void chinesePagesUseTheWordsOfTheGlossary() throws IOException {
        for (String name : Manual.chinesePages()) {
            assertThat(Files.readString(Page.ROOT.resolve(name)))
                    .as(name)
                    .doesNotContain("消费者组", "主副本", "从副本", "主节点", "从节点", "特性级别", "稍后再来", "延迟消息", "偏移量", "主从切换", "故障转移");
        }
    }

    /** Includes inline commands and blocks that no test can run. */
    @Test
    void allDocumentedCommandsExist() throws IOException {
        List<String> missing = new ArrayList<>();
        int found = 0;
        for (String name : Manual.userPages()) {
            Matcher command = COMMAND.matcher(Files.readString(Page.ROOT.resolve(name)));
            while (command.find()) {
                found++;
                ExamplesCluster.findUnknownArgument(List.of(command.group(1).split("\\s+")))
                        .ifPresent(word -> missing.add(name + ": " + command.group() + " has no " + word));
            }
        }
        assertThat(found).isGreaterThan(100);
        assertThat(missing).isEmpty();
    }

    @Test
    void skippedCodeBlockMustStateAReason() {
        List<String> block = List.of("```sh", "sudo apt install argosy", "```");

        assertThat(pageWithLineBeforeBlock("<!-- not run: needs root -->", block)
                        .blocks()
                        .get(0)
                        .shouldRun())
                .isFalse();
        assertThat(pageWithLineBeforeBlock("Install it:", block).blocks().get(0).shouldRun())
                .isTrue();
        assertThatThrownBy(() -> pageWithLineBeforeBlock("<!-- not run: -->", block))
                .hasMessageContaining("page.md:3");
    }

    private static Page pageWithLineBeforeBlock(String before, List<String> block) {
        List<String> lines = new ArrayList<>(List.of(before));
        lines.addAll(block);
        return Page.of("page.md", lines);
    }

    /** Executes the blocks of a page as a reader would. */
    private static final class Reader implements AutoCloseable {

        private final String endpoints;
        private final Bash bash;
        private final Programs programs;

        Reader(ExamplesCluster cluster, Path directory) throws IOException {
            endpoints = cluster.endpoints();
            bash = new Bash(cluster, directory);
            programs = new Programs(endpoints, directory);
        }

        void runPages(List<String> pages) throws Exception {
            for (String page : pages) {
                runPage(Page.read(page).blocks());
            }
        }

        void runPage(List<Page.Block> blocks) throws Exception {
            String printed = "";
            for (Page.Block block : blocks) {
                if (!block.shouldRun()) {
                    continue;
                }
                block.precondition().ifPresent(this::setUpPrecondition);
                switch (block.kind()) {
                    case SHELL -> printed = bash.run(block);
                    case JAVA -> programs.run(block);
                    case OUTPUT -> assertThat(printed).as(block.location()).containsPattern(outputPattern(block));
                    case FILE -> {}
                }
            }
        }

        private void setUpPrecondition(String situation) {
            assertThat(situation).as("the one that is known here").isEqualTo("two open transactions");
            try (ArgosyClient client = ExamplesCluster.client(endpoints);
                    Producer producer = client.producer().build()) {
                producer.sendInTransaction(Message.of("payments", "paid".getBytes(UTF_8)));
                producer.sendInTransaction(Message.of("payments", "cancelled".getBytes(UTF_8)));
            }
        }

        private static Pattern outputPattern(Page.Block block) {
            List<String> constant = new ArrayList<>();
            for (String part : block.text().split(Pattern.quote("..."), -1)) {
                constant.add(Pattern.quote(part));
            }
            return Pattern.compile(String.join(".*", constant));
        }

        @Override
        public void close() throws IOException {
            bash.close();
            programs.close();
        }
    }
}
