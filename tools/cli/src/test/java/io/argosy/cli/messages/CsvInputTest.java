package io.argosy.cli.messages;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.admin.CommandFailure;
import io.argosy.cli.messages.InputLineReader.Line;
import io.argosy.client.Message;
import io.argosy.wire.testing.LongRun;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** CSV cells are sent as a spreadsheet shows them, or the line is rejected with a reason. */
final class CsvInputTest {

    private static final String COLUMN_MAPPING = "key=id,body=what";

    /** Returns {@code key|body} for each row, or its line number and error. */
    private static List<String> read(String how, long skipLines, byte[] file) throws IOException {
        InputLineReader lines =
                InputLineReader.of(new ByteArrayInputStream(file), "test", InputLineReader.LINE_BYTES_MAX);
        LineToMessageParser format = how.contains("=")
                ? CsvColumnMapping.detectFromHeaderRow(lines, CsvColumnMapping.parseMapping(how))
                : LineToMessageParser.of(how, false, true);
        BulkMessageSender.BodySource rows = format.openSource(lines, skipLines);
        List<String> read = new ArrayList<>();
        for (Optional<Line> row = rows.next(); row.isPresent(); row = rows.next()) {
            try {
                Message message = format.parseLine("t", row.get().bytes()).build();
                read.add(String.join(" ", message.keys()) + "|" + UTF_8.decode(message.body())
                        + (format.hasExtraCells(row.get().bytes()) ? " (several)" : ""));
            } catch (CommandFailure e) {
                read.add(row.get().number() + ": " + e.getMessage());
            }
        }
        return read;
    }

    private static List<String> read(String how, long skipLines, String file) throws IOException {
        return read(how, skipLines, file.getBytes(UTF_8));
    }

    @ParameterizedTest
    @ValueSource(strings = {",", ";", "\t"})
    void randomCellsSurviveACsvRoundTrip(String separator) throws IOException {
        Random random = new Random(1);
        for (int i = 0; i < (LongRun.ENABLED ? 500 : 100); i++) {
            boolean quotesAll = random.nextBoolean();
            String end = List.of("\n", "\r\n", "\r").get(random.nextInt(3));
            StringBuilder file = new StringBuilder(random.nextBoolean() ? "\uFEFF" : "");
            file.append(toCsvRow(List.of("Id", "What"), separator, quotesAll));
            List<String> seen = new ArrayList<>();
            for (int row = 0; row < 3; row++) {
                List<String> cells = List.of(randomText(random, "a, ;\"ü") + row, randomText(random, "a, ;\t\"\n订"));
                file.append(end).append(toCsvRow(cells, separator, quotesAll));
                seen.add(String.join("|", cells));
            }
            String text = file + (random.nextBoolean() ? end : "");

            assertThat(read("%k" + separator + "%v", 1, text)).as(text).isEqualTo(seen);
            assertThat(read(COLUMN_MAPPING, 0, text)).as(text).isEqualTo(seen);
        }
    }

    private static String randomText(Random random, String characters) {
        return random.ints(random.nextInt(6), 0, characters.length())
                .mapToObj(at -> characters.substring(at, at + 1))
                .collect(Collectors.joining());
    }

    private static String toCsvRow(List<String> cells, String separator, boolean quotesAll) {
        return cells.stream()
                .map(cell -> quotesAll || cell.contains(separator) || cell.contains("\"") || cell.contains("\n")
                        ? '"' + cell.replace("\"", "\"\"") + '"'
                        : cell)
                .collect(Collectors.joining(separator));
    }

    @Test
    void unquotedLastFieldExtendsToTheEndOfTheLine() throws IOException {
        assertThat(read("%k,%v", 0, """
                        1,{"a":"x","b":["y",","]}
                        2,"Hello" she said
                        3,a 5" nail
                        4,a lamp,9.90
                        5, "a lamp" ,
                        ,,
                        6,"a lamp",9.90
                        "7" x,a lamp
                        """))
                .containsExactly(
                        "1|{\"a\":\"x\",\"b\":[\"y\",\",\"]}",
                        "2|\"Hello\" she said",
                        "3|a 5\" nail",
                        "4|a lamp,9.90 (several)",
                        "5|a lamp",
                        "7: the line has 3 cells, but the format has 2 fields; use --columns to select columns by header",
                        "8: cell 1 has text after its closing quote; write a quote inside a quoted cell as two quotes");
        assertThat(read("%k %v", 0, "1 \"no table\n2 \"a\"")).containsExactly("1|\"no table", "2|\"a\"");
    }

    @Test
    void extraCellWithALineBreakIsReported() throws IOException {
        assertThat(read("%k,%v", 0, "1,a lamp,\"red\nnew, boxed\"\n2,{\"a\":\"x,\"}"))
                .containsExactly("1|a lamp,\"red (several)", "new| boxed\"", "2|{\"a\":\"x,\"}");
    }

    @Test
    void headerIsFoundAfterPreambleLines() throws IOException {
        String file = "sep=;\nGoods, December\n\n\"Price\nin EUR\"; WHAT ;id;\n9,90;a lamp;17;\n;;;\n5;a chair;\n";

        assertThat(read(COLUMN_MAPPING, 0, file)).containsExactly("17|a lamp", "|a chair");
        assertThat(read(COLUMN_MAPPING, 6, file)).as("going on").containsExactly("|a chair");
        assertThat(read("body=price in eur", 1, file)).containsExactly("|9,90", "|5");
    }

    @Test
    void rowThatDoesNotMatchTheHeaderIsRejected() throws IOException {
        assertThat(read(COLUMN_MAPPING, 0, "id,what\n1\n2,a lamp, red\n\uFEFFid,what\n3,a chair,\n"))
                .containsExactly(
                        "2: the line has 1 cell, but line 1 has 2 headers",
                        "3: the line has 3 cells, but line 1 has 2 headers; a cell that contains the separator must be quoted",
                        "4: the line repeats the header row",
                        "3|a chair");
    }

    @Test
    void missingOrAmbiguousHeadersAreRejectedBeforeSending() {
        assertThatThrownBy(() -> read(COLUMN_MAPPING, 0, "nr,what\n1,a"))
                .hasMessageContainingAll("'id', 'what'", "line 1 is: nr,what");
        assertThatThrownBy(() -> read(COLUMN_MAPPING, 0, "id,what,What\n")).hasMessageContaining("'what' twice");
        for (long skipped : new long[] {0, 1}) {
            assertThatThrownBy(() -> read("%k,%v", skipped, "sep=,\nid,what\n1,a"))
                    .hasMessageContaining("--skip-lines 2");
        }
        for (String wrong : List.of("", "key=id", "body", "body=", "body=a,body=b", "body=a,price=b")) {
            assertThatThrownBy(() -> CsvColumnMapping.parseMapping(wrong))
                    .as(wrong)
                    .hasMessageContaining("key=id,body=item");
        }
        assertThat(CsvColumnMapping.parseMapping("body=Price, net,tag=b").values())
                .containsExactly("b", "price, net");
    }

    @Test
    void spaceAfterASeparatorIsSkipped() throws IOException {
        assertThat(read(COLUMN_MAPPING, 0, "nr, id, what\n1, 17, a lamp\n2,18,\" a chair\""))
                .containsExactly("17|a lamp", "18| a chair");
        assertThat(read(COLUMN_MAPPING, 0, "id,what\n17, a lamp")).containsExactly("17| a lamp");
    }

    /** The rows would be split at a decimal comma. */
    @Test
    void csvWithAnotherSeparatorIsRejectedBeforeSending() throws IOException {
        assertThatThrownBy(() -> read("%k,%v", 1, "id;price\n17;9,90"))
                .hasMessageContainingAll("line 1 separates its cells with ';'", "--format '%k;%v'");
        assertThatThrownBy(() -> read("%k,%v", 1, "id\tprice\n17\t9,90")).hasMessageContaining("--format '%k\\t%v'");
        assertThat(read("%k;%v", 1, "Goods, December\n17;9,90")).containsExactly("17|9,90");
    }

    @Test
    void whitespaceOnlyLinesInJsonLinesCountAsEmpty() throws IOException {
        assertThat(read("json", 0, "{\"body\":\"a\"}\n \t \n{\"body\":\"b\"}")).containsExactly("|a", "|b");
    }

    @Test
    void invalidJsonIsRejectedWithItsPositionOrAHint() throws IOException {
        List<String> read = read("json", 0, "[\n{\"body\":\"a\",}\n[{\"body\":\"a\"}]");

        assertThat(read.get(1)).isEqualTo("2: the line is not valid JSON at column 13");
        assertThat(List.of(read.get(0), read.get(2))).allMatch(line -> line.contains("jq -c '.[]'"));
    }

    /** The following lines would become part of the quoted cell. */
    @Test
    void unclosedQuoteAbortsReading() {
        for (String how : List.of("%k,%v", COLUMN_MAPPING)) {
            assertThatThrownBy(() -> read(how, 1, "id,what\n1,\"a lamp\n2,a chair\n"))
                    .hasMessage("line 2 cannot be read: the opening quote of cell 2 is not closed (read up to line 3)");
            assertThatThrownBy(() -> read(how, 1, "id,what\n1,\"a lamp\n2,\"a chair\"\n3,a bed"))
                    .hasMessageStartingWith("line 2 cannot be read: cell 2 has text after its closing quote");
            assertThatThrownBy(() -> read(how, 1, "id,what\n1,\"" + ("x".repeat(1 << 20) + "\n").repeat(9)))
                    .hasMessageEndingWith("(read up to line 5)");
        }
    }

    @Test
    void charactersOfAnotherEncodingAreNotLost() throws IOException {
        byte[] file = "id,what\nMüller,a\n1,grün".getBytes(ISO_8859_1);

        assertThat(read("%k,%v", 1, file).get(0)).startsWith("2: the key is not UTF-8");
        assertThat(read("%g %v", 0, "Müller a".getBytes(ISO_8859_1)).get(0))
                .startsWith("1: the message group is not UTF-8");
        assertThat(read(COLUMN_MAPPING, 0, file).get(1)).startsWith("3: the body is not UTF-8");
    }
}
