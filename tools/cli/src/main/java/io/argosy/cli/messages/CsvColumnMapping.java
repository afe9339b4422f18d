package io.argosy.cli.messages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.cli.messages.InputLineReader.Line;
import io.argosy.client.Message;
import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The input format of {@code produce --columns}: a CSV file whose header row maps columns to message fields. */
final class CsvColumnMapping implements LineToMessageParser {

    /** The maximum number of lines before the header row, such as a title or a spreadsheet directive. */
    private static final int PREAMBLE_LINES_MAX = 20;

    private static final int SHOWN_CHARACTERS_MAX = 200;

    private static final Pattern BLANKS = Pattern.compile("[\\s\\p{Z}\\uFEFF]+");

    /** The message fields that {@code --columns} can map to a column. */
    enum MessageField {
        KEY,
        GROUP,
        TAG,
        ID,
        PRIORITY,
        BODY;

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final char separator;
    private final boolean blankAfterSeparator;
    private final long headerLine;
    private final List<String> headers;
    private final Map<MessageField, Integer> columnByField = new EnumMap<>(MessageField.class);

    private CsvColumnMapping(char separator, Line headerRow, List<String> headers, Map<MessageField, String> mapping) {
        String text = new String(headerRow.bytes(), UTF_8);
        this.separator = separator;
        this.blankAfterSeparator =
                headers.size() > 1 && text.split(separator + " ", -1).length == text.split(separator + "", -1).length;
        this.headerLine = headerRow.number();
        this.headers = headers;
        mapping.forEach((part, title) -> {
            CommandFailure.throwUsageErrorIf(
                    headers.indexOf(title) != headers.lastIndexOf(title),
                    "line " + headerLine + " has the header '" + title + "' twice: rename one of the columns");
            columnByField.put(part, headers.indexOf(title));
        });
    }

    /**
     * Parses the value of {@code --columns}, such as {@code key=id,body=item}, into a map from message field to column
     * header.
     *
     * @throws CommandFailure if the value is invalid
     */
    static Map<MessageField, String> parseMapping(String option) {
        Map<MessageField, String> mapping = new EnumMap<>(MessageField.class);
        String wrong = "invalid --columns '" + option
                + "': use FIELD=HEADER pairs, such as key=id,body=item. The field 'body' is required. The"
                + " fields 'key', 'tag', 'id', 'priority' and 'group' (the message group) are optional. Each field may appear"
                + " at most once";
        // Split only at commas that precede "field=", because a column header may itself contain commas.
        for (String pair : option.split(",(?= *\\w+ *=)", -1)) {
            String[] sides = pair.split("=", 2);
            Optional<MessageField> part = Stream.of(MessageField.values())
                    .filter(field -> field.label().equals(sides[0].strip()))
                    .findFirst();
            CommandFailure.throwUsageErrorIf(
                    part.isEmpty() || sides.length < 2 || sides[1].isBlank() || mapping.containsKey(part.get()), wrong);
            mapping.put(part.orElseThrow(), normalizeHeader(sides[1]));
        }
        CommandFailure.throwUsageErrorIf(!mapping.containsKey(MessageField.BODY), wrong);
        return mapping;
    }

    /** Normalizes a header for comparison: ignores case and extra whitespace. */
    private static String normalizeHeader(String text) {
        return BLANKS.matcher(text).replaceAll(" ").strip().toLowerCase(Locale.ROOT);
    }

    private static List<String> headerNames(List<byte[]> cells) {
        return cells.stream()
                .map(cell -> normalizeHeader(new String(cell, UTF_8)))
                .toList();
    }

    /**
     * Finds the header row: the first row of the input that contains all the wanted column headers. Also detects the
     * cell separator from that row.
     *
     * @throws CommandFailure if there is no such row
     */
    static CsvColumnMapping detectFromHeaderRow(InputLineReader lines, Map<MessageField, String> mapping) {
        Optional<String> first = Optional.empty();
        try {
            for (Optional<Line> line = lines.next();
                    line.isPresent() && line.get().number() <= PREAMBLE_LINES_MAX + 1;
                    line = lines.next()) {
                // A quoted header may contain line breaks.
                CsvRowParser cells = new CsvRowParser().addLine(line.get().bytes());
                Line row = cells.isInQuotes() ? CsvRowReader.readFullRow(lines, line.get(), cells) : line.get();
                Optional<CsvColumnMapping> found = fromHeaderRow(row, mapping);
                if (found.isPresent()) {
                    return found.get();
                }
                first = first.or(() -> Optional.of(preview(row)));
            }
        } catch (IOException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
        throw CommandFailure.usage("cannot find a header row with the columns '" + String.join("', '", mapping.values())
                + "' at the start of the input. The row must be UTF-8, separated by commas, semicolons or tabs; "
                + first.orElse("the input is empty"));
    }

    private static String preview(Line row) {
        String text = new String(row.bytes(), UTF_8);
        return "line " + row.number() + " is: "
                + ControlCharEscaper.escape(text.substring(0, Math.min(text.length(), SHOWN_CHARACTERS_MAX)));
    }

    private static Optional<CsvColumnMapping> fromHeaderRow(Line row, Map<MessageField, String> mapping) {
        for (char separator : CsvRowParser.SEPARATORS.toCharArray()) {
            CsvRowParser cells = new CsvRowParser(separator, CsvRowParser.NO_REST_OF_LINE_COLUMN).addLine(row.bytes());
            List<String> headers = cells.problem().isEmpty() ? headerNames(cells.values()) : List.of();
            if (headers.containsAll(mapping.values())) {
                int count = headers.size();
                while (headers.get(count - 1).isEmpty()) {
                    count--;
                }
                return Optional.of(new CsvColumnMapping(separator, row, headers.subList(0, count), mapping));
            }
        }
        return Optional.empty();
    }

    /** Returns the 1-based line number of the header row. */
    long headerLine() {
        return headerLine;
    }

    @Override
    public BulkMessageSender.BodySource openSource(InputLineReader lines, long skipLines) throws IOException {
        lines.skip(skipLines);
        return new CsvRowReader(lines, separator, CsvRowParser.NO_REST_OF_LINE_COLUMN);
    }

    @Override
    public Message.Builder parseLine(String topic, byte[] row) {
        List<byte[]> cells = new CsvRowParser(separator, CsvRowParser.NO_REST_OF_LINE_COLUMN)
                .skippingBlanks(blankAfterSeparator)
                .addLine(row)
                .values();
        int count = headers.size();
        if (cells.size() < count || !CsvRowParser.areEmpty(cells.subList(count, cells.size()))) {
            throw CommandFailure.usage("the line has " + cells.size() + (cells.size() == 1 ? " cell" : " cells")
                    + ", but line " + headerLine + " has " + count + (count == 1 ? " header" : " headers")
                    + (cells.size() > count ? "; a cell that contains the separator must be quoted" : ""));
        }
        // Reject a repeated header row, which results from concatenating CSV files. Skip this test for a file with one
        // column, where a value may well equal the header.
        if (count > 1
                && headerNames(cells.subList(0, 1)).equals(headers.subList(0, 1))
                && headerNames(cells.subList(0, count)).equals(headers)) {
            throw CommandFailure.usage("the line repeats the header row");
        }
        Message.Builder message =
                Message.builder(topic, cell(cells, MessageField.BODY).orElse("").getBytes(UTF_8));
        cell(cells, MessageField.KEY).ifPresent(message::keys);
        cell(cells, MessageField.TAG).ifPresent(message::tag);
        cell(cells, MessageField.GROUP).ifPresent(message::messageGroup);
        cell(cells, MessageField.ID).ifPresent(message::id);
        cell(cells, MessageField.PRIORITY)
                .map(LineToMessageParser::parsePriority)
                .ifPresent(message::priority);
        return message;
    }

    @Override
    public boolean hasIds() {
        return columnByField.containsKey(MessageField.ID);
    }

    /** Returns the field's value, or empty if the field has no column or its cell is empty. */
    private Optional<String> cell(List<byte[]> cells, MessageField part) {
        return Optional.ofNullable(columnByField.get(part))
                .map(place -> CsvRowParser.decodeCell(cells.get(place), part.label()))
                .filter(text -> !text.isEmpty());
    }
}
