package io.argosy.cli.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.JsonDocuments;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Configuration files as people save them give the same result, or an error with the line and the cause. */
final class ConfigFileParserTest {

    private static final String SAMPLE = """
            topics:
              orders:
                queues: 16
                retention: 3d
            groups:
              billing:
                delays: [1s, 1m]
            ...
            """;

    private static final List<String> PARSED_SAMPLE =
            List.of("topic orders", "queues=16", "retention=259200000", "group billing", "delays=[1000, 60000]");

    private static List<String> parse(byte[] bytes, boolean prune) throws IOException {
        ConfigFile file = ConfigFile.read("f.yaml", Path.of(""), new ByteArrayInputStream(bytes));
        DesiredConfig config = ConfigFileParser.parse(List.of(file), prune);
        List<String> found = new ArrayList<>();
        for (Section<?, ?> section : ConfigSchema.SECTIONS) {
            config.resources(section).forEach((name, resource) -> {
                found.add(section.describe(name));
                resource.values().forEach(value -> found.add(value.setting().name() + "=" + value.value()));
            });
        }
        return found;
    }

    private static List<String> parse(String text, boolean prune) throws IOException {
        return parse(text.getBytes(UTF_8), prune);
    }

    @Test
    void encodingsAndLineEndsDoNotChangeTheResult() throws IOException {
        String chineseComment = "# " + "订单".repeat(200) + "\n";
        for (byte[] saved : List.of(
                SAMPLE.getBytes(UTF_8),
                ("\uFEFF" + SAMPLE).getBytes(UTF_8),
                SAMPLE.getBytes(UTF_16),
                SAMPLE.getBytes(UTF_16LE),
                SAMPLE.getBytes(UTF_16BE),
                ("\uFEFF" + chineseComment + SAMPLE.replace("\n", "\r\n")).getBytes(UTF_16LE),
                ("# für München\n" + SAMPLE).getBytes(ISO_8859_1),
                (chineseComment + SAMPLE).getBytes(Charset.forName("GBK")),
                SAMPLE.replace("\n", "\r").getBytes(UTF_8),
                SAMPLE.replace("\n", "  \r\n").getBytes(UTF_8),
                SAMPLE.strip().getBytes(UTF_8),
                (SAMPLE + "\n# the end\n").getBytes(UTF_8))) {
            assertThat(parse(saved, true)).isEqualTo(PARSED_SAMPLE);
        }
    }

    @Test
    void equivalentYamlSyntaxParsesToTheSameResult() throws IOException {
        for (String text : List.of(
                SAMPLE.replace("3d", "72h").replace("16", "'16'").replace("[1s, 1m]", "1s,60s"),
                "---\n" + SAMPLE.replace("groups:", "---\n---\ngroups:"),
                SAMPLE.replace("groups:", "...\n\uFEFFgroups:"),
                "x-base: &base {queues: 1, retention: 3d}\n" + SAMPLE.replace("retention: 3d", "<<: *base"),
                """
                {"kind": "ClusterConfig", "version": 1, "topics": {"orders": {"queues": 16, "retention": "3d"}},
                 "groups": {"billing": {"delays": ["1s", "1m"]}}}""")) {
            assertThat(parse(text, true)).as(text).isEqualTo(PARSED_SAMPLE);
        }
    }

    @Test
    void namesThatLookLikeBooleansOrNumbersStayTextAndAreQuotedInAnExport() throws IOException {
        List<String> names = List.of("no", "on", "007", "1e3", "null", "0x1F", "2026-01-31", "1_000", "Y");
        List<String> expected = names.stream().map(name -> "topic " + name).toList();
        ObjectNode export = JsonDocuments.newObject();
        ObjectNode topics = export.putObject("topics");
        names.forEach(topics::putObject);

        String exported = ConfigYamlWriter.write(export);

        assertThat(parse("topics:\n  " + String.join(":\n  ", names) + ":\n", false))
                .isEqualTo(expected);
        assertThat(parse("topics: " + names, false)).isEqualTo(expected);
        assertThat(parse(exported, true)).isEqualTo(expected);
        assertThat(names).allSatisfy(name -> assertThat(exported).contains('"' + name + '"'));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            ""                                                 | f.yaml:1: the file is empty
            "# topics:/---/"                                   | f.yaml:1: the file is empty
            topics:/\\torders:                                 | f.yaml:2:1: not valid YAML: found character '\\t(TAB)'
            topics:/  a:/  a:                                  | f.yaml:3:3: key 'a' was already set at f.yaml:2:3
            topics: [a]/---/topics: [a]                        | f.yaml:3:10: topic a is already listed at f.yaml:1:10
            topic: [a]                                         | f.yaml:1:1: unknown section 'topic'
            kind: Topic                                        | f.yaml:1:1: kind must be ClusterConfig
            topics:/  a:/    queue: 1                          | f.yaml:3:5: topic a: unknown setting 'queue'
            topics:/  a:/  queues: 1                           | f.yaml:3:11: expected the settings of topic queues
            topics:/  a:/    queues:1                          | f.yaml:3:5: expected the settings of topic a
            topics:/  - a: {queues: 1}                         | f.yaml:2:5: write each topic as 'NAME:' without a dash
            topics:/  a: {queues: +4}                          | f.yaml:2:7: topic a: queues: '+4' is not valid
            topics:/  a: {queues: 9999999999999999999}         | f.yaml:2:7: topic a: queues: '9999999999999999999' is not
            topics:/  a: {retention: 7}                        | use a duration from 1m to 3660d
            topics:/  a: {retention: !env 7d}                  | tags and variables are not supported
            topics:/  a+b:                                     | f.yaml:2:3: topic may contain only letters
            topics:/\u00a0\u00a0a:                             | f.yaml:2:1: unknown section '<U+00A0><U+00A0>a'
            topics:/  a\u001a:                                 | f.yaml:2: the line contains the control character U+001A
            topics: &t/  <<: *t                                | the mapping merges itself
            topics:/  a: *nowhere                              | f.yaml:2:6: not valid YAML: found undefined alias nowhere
            groups:/  g: {attempts: 1001}                      | from 1 to 1000, or default
            users:/  u:/    permissions:                       | f.yaml:3:5: user u: permissions: the value is missing
            users:/  u: {permissions: [publish group:g]}       | publish does not apply to consumer groups
            users:/  u: {permissions: [subscribe transaction:t]} | to use a transactional ID is publish
            users:/  u: {permissions: [publish topic: t]}      | must not be followed by a space
            users:/  u: {certificates-since: now}              | a fixed time with its time zone
            cluster: {access: true}                            | use one of log, off, on
            """)
    void errorNamesTheLineAndTheCause(String lines, String error) {
        assertThatThrownBy(() -> parse(lines.replace('/', '\n').replace("\\t", "\t"), false))
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining(error);
    }

    @Test
    void allErrorsAreReportedTogetherWithoutLeakingSecrets() {
        assertThatThrownBy(() -> parse("users:\n  u:\n    secret: hunter2\n    bytes-in: 0\n", false))
                .hasMessageContainingAll("f.yaml:3:5", "secret-from", "f.yaml:4:5")
                .hasMessageNotContaining("hunter2");
    }

    @Test
    void pruneRejectsAFileTruncatedAtAnyPosition() {
        for (int length = 0; length < SAMPLE.strip().length(); length++) {
            String cut = SAMPLE.substring(0, length);

            assertThatThrownBy(() -> parse(cut, true), "%s", cut)
                    .isInstanceOf(CommandFailure.class)
                    .hasMessageContaining("f.yaml:");
        }
    }

    @Test
    void pruneAcceptsAnEmptySectionOnlyAsAnExplicitEmptyMap() throws IOException {
        String commentedOut = "topics:\n#  orders:\n...\n";

        assertThatThrownBy(() -> parse(commentedOut, true)).hasMessageContaining("f.yaml:1:1: section topics is empty");
        assertThat(parse(commentedOut, false)).isEmpty();
        assertThat(parse("topics: {}\n...\n", true)).isEmpty();
    }

    @Test
    void thousandsOfTopicsCanShareOneAnchor() throws IOException {
        StringBuilder text = new StringBuilder("x-base: &base {queues: 2}\ntopics:\n");
        for (int i = 0; i < 2000; i++) {
            text.append("  t").append(i).append(": *base\n");
        }

        assertThat(parse(text.toString(), false)).hasSize(4000);
    }

    @Test
    void exportedKafkaGroupNamesAndTheirPermissionsAreReadBack() throws IOException {
        for (String name : List.of("a b", "a: b", "a #b", "my::consumer", "dc/订单", "${it's}", "<<", "x-y z")) {
            var sections = JsonDocuments.newObject();
            sections.putObject("groups").putObject(name);
            sections.putObject("users").putObject("u").putArray("permissions").add("subscribe group:" + name);

            assertThat(parse(ConfigYamlWriter.write(sections), false))
                    .contains("group " + name, "permissions=[subscribe group:" + name + "]");
        }
    }

    @Test
    void commaInAnExportedNameDoesNotBeginAnotherPermission() throws IOException {
        for (String group : List.of("my group, #1: x", "x, manage cluster", "a\\,b")) {
            List<String> granted = List.of("kafka-read group:" + group);
            var sections = JsonDocuments.newObject();
            sections.putObject("users")
                    .putObject("u")
                    .set("permissions", ValueType.PERMISSIONS.formatter().apply(granted));

            assertThat(parse(ConfigYamlWriter.write(sections), false)).contains("permissions=" + granted);
        }
        assertThat(ValueType.PERMISSIONS.parser().apply(List.of("publish topic:a, manage cluster")))
                .containsExactly("manage cluster", "publish topic:a");
    }

    @Test
    void sizeNestingAndAliasExpansionAreBounded() {
        StringBuilder aliases = new StringBuilder("x-0: &a0 {}\n");
        for (int i = 1; i <= 12; i++) {
            aliases.append(
                    String.format(Locale.ROOT, "x-%d: &a%d {<<: [%s]}\n", i, i, ("*a" + (i - 1) + ", ").repeat(10)));
        }

        assertThatThrownBy(() -> parse(aliases + "topics: *a12", false)).hasMessageContaining("aliases are expanded");
        assertThatThrownBy(() -> parse("- ".repeat(50_000), false)).hasMessageContaining("nested too deeply");
        assertThatThrownBy(() -> parse(new byte[ConfigFile.BYTES_MAX + 1], false))
                .hasMessageContaining("larger than 16 MiB");
    }
}
