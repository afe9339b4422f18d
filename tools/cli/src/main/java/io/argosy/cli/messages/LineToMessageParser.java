package io.argosy.cli.messages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.admin.CommandFailure;
import io.argosy.cli.messages.InputLineReader.Line;
import io.argosy.client.Message;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Converts the lines of an input file into messages, for {@code argosy produce --file}. */
interface LineToMessageParser {

    /**
     * Parses a line into a message for the topic.
     *
     * @throws CommandFailure if the line does not match the format
     */
    Message.Builder parseLine(String topic, byte[] line);

    /** Skips the given number of input lines, and returns the remaining lines for {@link #parseLine}. */
    default BulkMessageSender.BodySource openSource(InputLineReader lines, long skipLines) throws IOException {
        lines.skip(skipLines);
        return lines::next;
    }

    /**
     * Returns whether the line seems to have more CSV columns than the format has fields. The surplus columns then end
     * up in the last field, so the user is warned.
     */
    default boolean hasExtraCells(byte[] line) {
        return false;
    }

    /** Returns whether the format gives each message an ID. */
    default boolean hasIds() {
        return false;
    }

    /** @throws CommandFailure if the text is not a priority */
    static int parsePriority(String text) {
        try {
            return Integer.parseInt(text.strip());
        } catch (NumberFormatException e) {
            throw CommandFailure.usage("the line's priority must be a whole number from 0 to " + Integer.MAX_VALUE);
        }
    }

    /** Describes the content that {@link #parseLine} has ignored or may have misread so far, if any. */
    default Optional<String> warning() {
        return Optional.empty();
    }

    /** Returns the maximum length of a line that can hold a valid message in this format. */
    default int lineBytesMax() {
        return InputLineReader.LINE_BYTES_MAX;
    }

    /** The default format, in which the whole line is the message body. */
    final class PlainFormat implements LineToMessageParser {

        private static final List<byte[]> EXPORT_PREFIXES =
                List.of("{\"kind\":\"Message\",".getBytes(UTF_8), "{\"kind\":\"DeadLetter\",".getBytes(UTF_8));

        private boolean hasExportedLine;

        @Override
        public Message.Builder parseLine(String topic, byte[] line) {
            for (byte[] prefix : EXPORT_PREFIXES) {
                hasExportedLine |= Arrays.mismatch(line, prefix) == prefix.length;
            }
            return Message.builder(topic, line);
        }

        @Override
        public Optional<String> warning() {
            return hasExportedLine
                    ? Optional.of("the file contains exported messages, but each whole line was sent as a body."
                            + " To import the original messages, use --format json")
                    : Optional.empty();
        }
    }

    /**
     * Parses the value of {@code --format}. The flags apply only to {@link JsonLinesFormat}.
     *
     * @throws CommandFailure if the value is invalid
     */
    static LineToMessageParser of(String text, boolean keepsIds, boolean keepsQueues) {
        if (text.toLowerCase(Locale.ROOT).matches("jsonl?")) {
            return new JsonLinesFormat(keepsIds, keepsQueues);
        }
        CommandFailure.throwUsageErrorIf(
                text.toLowerCase(Locale.ROOT).matches("[ct]sv"),
                "invalid --format " + text
                        + ": to select columns by header, use --columns key=id,body=item. To select them by"
                        + " position, use a format such as --format '%k,%v'");
        return TemplateFormat.parse(text);
    }

    /**
     * A line format given as a template, such as {@code %k %v} for a key, a space and the body. Each field ends at the
     * literal text that follows it in the template.
     *
     * @param separator the comma, semicolon or tab, if that one character separates all fields; lines are then parsed
     *     as CSV
     */
    record TemplateFormat(List<Field> fields, Optional<Character> separator) implements LineToMessageParser {

        private enum MessageField {
            KEY,
            MESSAGE_GROUP,
            ID,
            PRIORITY,
            BODY;

            String label() {
                return name().toLowerCase(Locale.ROOT).replace('_', ' ');
            }
        }

        /** @param delimiter the text after the field; empty for the last field, which takes the rest of the line */
        @SuppressWarnings("ArrayRecordComponent") // The array is only read, and records are never compared.
        private record Field(MessageField messageField, byte[] delimiter) {}

        private static TemplateFormat parse(String text) {
            List<Field> fields = new ArrayList<>();
            StringBuilder between = new StringBuilder();
            MessageField part = null;
            // Ignore a trailing \n in the template. Other tools' templates need it, but here each line is always one
            // message.
            String format = text.endsWith("\\n") ? text.substring(0, text.length() - 2) : text;
            int at = 0;
            while (at < format.length()) {
                String two = format.substring(at, Math.min(format.length(), at + 2));
                MessageField next = switch (two) {
                    case "%k" -> MessageField.KEY;
                    case "%g" -> MessageField.MESSAGE_GROUP;
                    case "%i" -> MessageField.ID;
                    case "%p" -> MessageField.PRIORITY;
                    case "%v" -> MessageField.BODY;
                    default -> null;
                };
                if (next == null) {
                    boolean escaped = two.equals("%%") || two.equals("\\t");
                    if (format.charAt(at) == '%' && !escaped) {
                        throw invalidFormat(text, two + " is not a field");
                    }
                    between.append(two.equals("\\t") ? '\t' : format.charAt(at));
                    at += escaped ? 2 : 1;
                    continue;
                }
                if (part == null ? !between.isEmpty() : between.isEmpty()) {
                    throw invalidFormat(
                            text,
                            part == null
                                    ? "the format must begin with a field"
                                    : "fields must be separated by text, such as a space");
                }
                if (part != null) {
                    fields.add(new Field(part, between.toString().getBytes(UTF_8)));
                    between.setLength(0);
                }
                part = next;
                at += 2;
            }
            if (part == null || !between.isEmpty()) {
                throw invalidFormat(text, "the format must end with a field");
            }
            fields.add(new Field(part, new byte[0]));
            if (fields.stream()
                            .filter(field -> field.messageField == MessageField.BODY)
                            .count()
                    != 1) {
                throw invalidFormat(text, "the format must contain %v exactly once");
            }
            List<String> ends = fields.subList(0, fields.size() - 1).stream()
                    .map(field -> new String(field.delimiter, UTF_8))
                    .distinct()
                    .toList();
            return new TemplateFormat(
                    List.copyOf(fields),
                    ends.stream()
                            .filter(end ->
                                    ends.size() == 1 && end.length() == 1 && CsvRowParser.SEPARATORS.contains(end))
                            .map(end -> end.charAt(0))
                            .findFirst());
        }

        private static CommandFailure invalidFormat(String text, String rule) {
            return CommandFailure.usage(
                    "invalid --format '" + text + "': " + rule
                            + ". Use json, or the fields %k (key), %g (message group), %i (ID), %p (priority) and %v (body), such as '%k %v'");
        }

        @Override
        public BulkMessageSender.BodySource openSource(InputLineReader lines, long skipLines) throws IOException {
            Optional<Line> first = separator.isPresent() && skipLines < 2 ? lines.peekLine() : Optional.empty();
            first.ifPresent(CsvRowReader::rejectSeparatorDirective);
            lines.skip(skipLines);
            if (first.isPresent() && skipLines == 1) {
                lines.peekLine().ifPresent(row -> checkSeparator(first.get(), row));
            }
            return separator.isPresent() ? new CsvRowReader(lines, separator.get(), fields.size() - 1) : lines::next;
        }

        /**
         * Rejects a CSV file whose header row uses a different separator than the template. Otherwise a comma template
         * would silently split a semicolon-separated row at a decimal comma.
         */
        private void checkSeparator(Line header, Line row) {
            char own = separator.orElseThrow();
            String above = new String(header.bytes(), UTF_8);
            String firstField = new String(row.bytes(), UTF_8).split(String.valueOf(own), 2)[0];
            for (char other : CsvRowParser.SEPARATORS.toCharArray()) {
                if (above.indexOf(own) < 0 && above.indexOf(other) >= 0 && firstField.indexOf(other) >= 0) {
                    String typed = other == '\t' ? "\\t" : String.valueOf(other);
                    throw CommandFailure.usage("line 1 separates its cells with '" + typed
                            + "', but --format uses a different separator. Use a format such as --format '%k" + typed
                            + "%v', or select columns by header with --columns");
                }
            }
        }

        @Override
        public Message.Builder parseLine(String topic, byte[] line) {
            List<byte[]> values = separator.isPresent() ? cells(line) : split(line);
            if (values.size() < fields.size()) {
                Field last = fields.get(values.size() - 1);
                throw CommandFailure.usage("the line has no '" + new String(last.delimiter, UTF_8) + "' after its "
                        + last.messageField.label());
            }
            byte[] body = {};
            List<String> keys = new ArrayList<>();
            String group = "";
            String id = "";
            String priority = "";
            for (int i = 0; i < fields.size(); i++) {
                MessageField part = fields.get(i).messageField;
                switch (part) {
                    case KEY -> keys.add(CsvRowParser.decodeCell(values.get(i), part.label()));
                    case MESSAGE_GROUP -> group = CsvRowParser.decodeCell(values.get(i), part.label());
                    case ID -> id = CsvRowParser.decodeCell(values.get(i), part.label());
                    case PRIORITY -> priority = CsvRowParser.decodeCell(values.get(i), part.label());
                    case BODY -> body = values.get(i);
                }
            }
            keys.removeIf(String::isEmpty);
            Message.Builder message = Message.builder(topic, body).keys(keys.toArray(String[]::new));
            if (!id.isEmpty()) {
                message.id(id);
            }
            if (!priority.isEmpty()) {
                message.priority(parsePriority(priority));
            }
            return group.isEmpty() ? message : message.messageGroup(group);
        }

        @Override
        public boolean hasIds() {
            return fields.stream().anyMatch(field -> field.messageField == MessageField.ID);
        }

        private List<byte[]> cells(byte[] row) {
            List<byte[]> cells = new CsvRowParser(separator.orElseThrow(), fields.size() - 1)
                    .addLine(row)
                    .values();
            if (cells.size() > fields.size() && !CsvRowParser.areEmpty(cells.subList(fields.size(), cells.size()))) {
                throw CommandFailure.usage("the line has " + cells.size() + " cells, but the format has "
                        + fields.size() + " fields; use --columns to select columns by header");
            }
            return cells;
        }

        /**
         * Returns whether the row has more CSV cells than the template has fields. Returns false if the last field is a
         * JSON object or array, whose commas are not separators.
         */
        @Override
        public boolean hasExtraCells(byte[] row) {
            if (separator.isEmpty()) {
                return false;
            }
            CsvRowParser all = new CsvRowParser(separator.get(), CsvRowParser.NO_REST_OF_LINE_COLUMN).addLine(row);
            // Check whether the CSV row has more cells than the template has fields. If a quoted cell continues on the
            // next line (isOpen), that unfinished cell counts too.
            boolean hasMore = all.isInQuotes()
                    ? all.completedCells().size() >= fields.size()
                    : all.problem().isEmpty() && all.completedCells().size() > fields.size();
            if (!hasMore) {
                return false;
            }
            byte[] last = all.completedCells().get(fields.size() - 1);
            boolean isJson = last.length > 0 && (last[0] == '{' || last[0] == '[');
            return !isJson && cells(row).size() == fields.size();
        }

        /** Splits the line at the fields' delimiters. Returns fewer values than fields if a delimiter is missing. */
        private List<byte[]> split(byte[] line) {
            List<byte[]> values = new ArrayList<>();
            int from = 0;
            for (Field field : fields) {
                int to = field.delimiter.length == 0 ? -1 : indexOf(line, field.delimiter, from);
                values.add(Arrays.copyOfRange(line, from, to < 0 ? line.length : to));
                if (to < 0) {
                    break;
                }
                from = to + field.delimiter.length;
            }
            return values;
        }

        private static int indexOf(byte[] line, byte[] text, int from) {
            for (int at = from; at + text.length <= line.length; at++) {
                if (Arrays.equals(line, at, at + text.length, text, 0, text.length)) {
                    return at;
                }
            }
            return -1;
        }
    }
}
