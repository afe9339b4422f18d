package io.argosy.wire.protocol;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.argosy.proto.v2.ChangeInvisibleDurationRequest;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Formats the reason for a consumer's negative acknowledgment: the exception's class and message, as one line of
 * bounded length. The text is sent in an Argosy extension field of the ChangeInvisibleDuration request, which Apache
 * RocketMQ servers ignore.
 */
public final class ConsumerFailureText {

    public static final int CHARS_MAX = 300;

    /**
     * The maximum length of the result of {@link #failureKindOf}, which masks numbers so that similar errors get equal texts.
     * The input was already truncated at {@link #CHARS_MAX}. Two similar errors with numbers of different lengths
     * therefore end at different words. Truncating again at this much shorter length removes that difference.
     */
    private static final int FAILURE_KIND_CHARS_MAX = 200;

    /**
     * The protobuf field number under which the failure text is added to a ChangeInvisibleDuration request. It is far
     * from the numbers that RocketMQ's protocol uses.
     */
    private static final int PROTO_FIELD_NUMBER = 7001;

    /** The maximum number of causes to follow, because a cause chain can be cyclic. */
    private static final int CAUSES_MAX = 16;

    private static final String ELLIPSIS = "...";

    private static final Pattern CONTROL_CHARACTERS = Pattern.compile("\\p{Cc}+");

    /**
     * The pattern of a number or ID to mask in a failure text: a UUID, or any word that contains a digit. UUIDs need
     * their own alternative because some of their parts may consist only of letters.
     */
    private static final String NUMBER_REGEX =
            "(?:\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12}|[A-Za-z]*+\\d\\p{Alnum}*+)";

    /** Matches a path up to whitespace, a closing quote or bracket, a comma or a semicolon. */
    private static final String PATH_REGEX = "[^\\s)\\]>'\",;]++";

    /**
     * Matches the numbers to mask in an error text, including their sign and separators, as in dates and amounts.
     * Capture group 1 matches exception names, which stay unmasked even if they contain digits.
     */
    private static final Pattern NUMBERS_TO_MASK =
            Pattern.compile("(?<!\\p{Alnum})(?:([A-Za-z][\\w.$]*(?:Exception|Error)\\b)|-?" + NUMBER_REGEX
                    + "(?:[-.,:/_]" + NUMBER_REGEX + ")*)");

    /**
     * Matches the addresses to mask in an error text: an email address, the path of a URL, or an absolute file path.
     * Capture group 1 holds the URL up to the end of its host.
     */
    private static final Pattern EMAILS_AND_PATHS_TO_MASK =
            Pattern.compile("[\\p{IsLatin}\\d._%+-]++@[\\w-]++(?:\\.[\\w-]++)++" + "|(://[^\\s/]*+/)" + PATH_REGEX
                    + "|(?<![^\\s(\\['\"=])(?:/|[A-Za-z]:\\\\)" + PATH_REGEX);

    private ConsumerFailureText() {}

    /** Describes an exception, and appends its root cause unless the message already includes it. */
    public static String of(Throwable thrown) {
        Throwable root = thrown;
        for (int i = 0; i < CAUSES_MAX && root.getCause() != null; i++) {
            root = root.getCause();
        }
        String text = describe(thrown);
        String cause = describe(root);
        return toSingleLine(text.contains(cause) ? text : text + "; caused by " + cause);
    }

    private static String describe(Throwable thrown) {
        String message = thrown.getMessage();
        return thrown.getClass().getName() + (message == null || message.isBlank() ? "" : ": " + message);
    }

    /** Adds the failure text to the request, unless the text is empty. */
    public static void addTo(ChangeInvisibleDurationRequest.Builder request, String failure) {
        if (!failure.isEmpty()) {
            request.setUnknownFields(UnknownFieldSet.newBuilder()
                    .addField(
                            PROTO_FIELD_NUMBER,
                            UnknownFieldSet.Field.newBuilder()
                                    .addLengthDelimited(ByteString.copyFromUtf8(failure))
                                    .build())
                    .build());
        }
    }

    /** Returns the request's failure text, sanitized and truncated, or an empty string if it has none. */
    public static String readFrom(ChangeInvisibleDurationRequest request) {
        List<ByteString> sent =
                request.getUnknownFields().getField(PROTO_FIELD_NUMBER).getLengthDelimitedList();
        if (sent.isEmpty()) {
            return "";
        }
        ByteString bytes = sent.get(0);
        // Decode only as many bytes as the truncated text can need. A character takes at most four bytes in UTF-8.
        return toSingleLine(
                bytes.substring(0, Math.min(bytes.size(), 4 * (CHARS_MAX + 1))).toStringUtf8());
    }

    /** Replaces numbers, IDs and addresses by {@code #}, so that similar failures compare equal. */
    public static String failureKindOf(String failure) {
        String general = EMAILS_AND_PATHS_TO_MASK.matcher(failure).replaceAll("$1#");
        return truncate(
                NUMBERS_TO_MASK.matcher(general).replaceAll(ConsumerFailureText::maskUnlessExceptionName),
                FAILURE_KIND_CHARS_MAX);
    }

    private static String maskUnlessExceptionName(MatchResult found) {
        return found.group(1) == null ? "#" : Matcher.quoteReplacement(found.group());
    }

    /** Truncates the text and replaces control characters, which message properties must not contain. */
    private static String toSingleLine(String text) {
        return CONTROL_CHARACTERS
                .matcher(truncate(text, CHARS_MAX))
                .replaceAll(" ")
                .strip();
    }

    private static String truncate(String text, int charsMax) {
        if (text.length() <= charsMax) {
            return text;
        }
        int end = charsMax - ELLIPSIS.length();
        return text.substring(0, Character.isHighSurrogate(text.charAt(end - 1)) ? end - 1 : end) + ELLIPSIS;
    }
}
