package io.argosy.cli.messages;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ControlCharacters;
import io.argosy.admin.query.ShownMessage;
import java.util.Map;
import java.util.function.Function;

/** What is printed of each message, such as {@code %k %v}: the fields of {@code produce --format}, and some more. */
final class PrintFormat {

    /** For help, where a percent sign stands twice. */
    static final String HELP =
            "%%k key, %%g message group, %%v body, %%t time, %%i id, %%b broker group, %%q queue, %%o offset; \\t and \\n";

    private static final Map<Character, Function<ShownMessage, String>> BY_LETTER = Map.of(
            'k', ShownMessage::keys,
            'g', message -> message.content().messageGroup().orElse(""),
            'v', message -> message.content().text().orElseGet(message::bodyInLine),
            't', message -> message.storedAt().toString(),
            'i', ShownMessage::id,
            'b', ShownMessage::brokerGroup,
            'q', message -> Integer.toString(message.queueId()),
            'o', message -> Long.toString(message.offset().orElse(0L)));

    private final String format;

    private PrintFormat(String format) {
        this.format = format;
    }

    /** @throws CommandFailure if it is none */
    static PrintFormat of(String format) {
        for (int at = format.indexOf('%'); at >= 0; at = format.indexOf('%', at + 2)) {
            if (at + 1 == format.length()
                    || (format.charAt(at + 1) != '%' && !BY_LETTER.containsKey(format.charAt(at + 1)))) {
                throw CommandFailure.usage(
                        "invalid --format '" + format + "': " + format.substring(at, Math.min(format.length(), at + 2))
                                + " is not a field. The fields are " + HELP.replace("%%", "%"));
            }
        }
        return new PrintFormat(format);
    }

    /** @param safe whether control characters of the message must not reach the terminal */
    String text(ShownMessage message, boolean safe) {
        StringBuilder text = new StringBuilder();
        for (int at = 0; at < format.length(); at++) {
            char first = format.charAt(at);
            char second = at + 1 < format.length() ? format.charAt(at + 1) : ' ';
            if (first == '\\' && (second == 't' || second == 'n')) {
                text.append(second == 't' ? '\t' : '\n');
                at++;
            } else if (first == '%') {
                Function<ShownMessage, String> field = BY_LETTER.get(second);
                String value = field == null ? "%" : field.apply(message);
                text.append(safe ? ControlCharacters.shown(value) : value);
                at++;
            } else {
                text.append(first);
            }
        }
        return text.toString();
    }
}
