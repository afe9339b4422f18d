package io.argosy.broker.restore;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the time to which a broker group is restored, for {@code restore.to} and {@code argosy dev --restore-to}. */
public final class RestoreTimeParser {

    private static final Pattern TIME_PATTERN = Pattern.compile(
            "(\\d{4})[-/](\\d\\d)[-/](\\d\\d)(?:[Tt_]|\\s+)(\\d\\d?):(\\d\\d(?::\\d\\d(?:[.,]\\d{1,9})?)?)\\s*(\\S*)");

    private RestoreTimeParser() {}

    /** Returns whether the text has the form of a date with a time, even if that time is invalid. */
    public static boolean isDateWithTime(String text) {
        return TIME_PATTERN.matcher(text.strip()).matches();
    }

    /**
     * Parses a date and time with an optional time zone. A relative time is rejected, because it would mean a different
     * instant on each replica and after each restart.
     *
     * @param local the time zone to use if the text has none
     * @throws IllegalArgumentException if the time is invalid or ambiguous
     */
    public static Instant parse(String text, ZoneId local) {
        Matcher parts = TIME_PATTERN.matcher(text.strip());
        if (!parts.matches()) {
            throw new IllegalArgumentException("'" + text + "' is not a date with a time");
        }
        try {
            LocalDateTime time = LocalDateTime.parse(String.format(
                    Locale.ROOT,
                    "%s-%s-%sT%02d:%s",
                    parts.group(1),
                    parts.group(2),
                    parts.group(3),
                    Integer.parseInt(parts.group(4)),
                    parts.group(5).replace(',', '.')));
            String name = parts.group(6);
            ZoneId zone = name.isEmpty() ? local : ZoneId.of(name.contains("/") ? name : name.toUpperCase(Locale.ROOT));
            List<ZoneOffset> offsets = zone.getRules().getValidOffsets(time);
            if (offsets.size() != 1) {
                throw new IllegalArgumentException(
                        "'" + text + "' is ambiguous or does not exist, because the clocks in " + zone
                                + " were changed then: give the offset from UTC");
            }
            return time.toInstant(offsets.get(0));
        } catch (DateTimeException e) {
            throw new IllegalArgumentException("'" + text + "' is not a valid time: " + e.getMessage(), e);
        }
    }
}
