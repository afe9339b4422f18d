package io.argosy.wire.access;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Optional;

/**
 * Validates the date that a client signs with each call, so that an intercepted signature expires.
 *
 * <p>Most RocketMQ clients sign their local time without a time zone, so the check must allow for every possible zone.
 * The Java, Go, C# and Python clients write local time as {@code 20260131T120000Z}, despite the Z. The C++ and Node.js
 * clients write UTC in that format. The Rust client writes {@code 2026-01-31T13:00:00+01:00}.
 */
final class SignatureDateValidator {

    /**
     * How far the date in a request signature may differ from the server's clock, apart from time zones. It allows for
     * clock skew and slow requests.
     */
    static final Duration TOLERANCE = Duration.ofMinutes(15);

    private static final Duration TIME_ZONE_AHEAD_MAX = Duration.ofHours(14);
    private static final Duration TIME_ZONE_BEHIND_MAX = Duration.ofHours(12);

    private static final int COMPACT_DATE_LENGTH = "20260131T120000Z".length();

    /**
     * The number of years by which the Thai Buddhist calendar is ahead of the Gregorian one. RocketMQ's Java and C#
     * clients sign their dates in that calendar in a Thai locale.
     */
    private static final int BUDDHIST_YEAR_OFFSET = 543;

    /**
     * If a signed date differs from the current date by more than this many days, the client is assumed to use a
     * non-Gregorian calendar rather than to have a wrong clock.
     */
    private static final long NON_GREGORIAN_DATE_THRESHOLD_DAYS = 100 * 365L;

    /**
     * The date of a request signature. {@code millis} is its value when read as UTC, and {@code isLocalTime} says whether the
     * client may have written it in its local time zone instead.
     */
    private record ParsedDate(long millis, boolean isLocalTime) {}

    private SignatureDateValidator() {}

    /**
     * Returns whether the client wrote its signed date in non-ASCII digits. A gRPC header cannot carry such digits, so
     * the received date differs from the signed one and the signature cannot be verified.
     */
    static boolean hasNonAsciiDigits(String signed) {
        return signed.chars().anyMatch(one -> one == '?' || one > 0x7e);
    }

    /** The error message for a date in non-ASCII digits. */
    static final String NON_ASCII_DATE_TEXT =
            "it signs a date in the digits of its language, which servers cannot read: start it with"
                    + " -Duser.language=en, or with another language that writes 0 to 9";

    /**
     * Checks that the date in a request signature is close enough to the current time. Returns the reason for rejecting
     * it, or empty if it is acceptable.
     *
     * @param inUtc whether the client is known to write UTC, so that no allowance is made for time zones
     */
    static Optional<String> validationError(String signed, long nowMillis, boolean inUtc) {
        Optional<ParsedDate> read = parseDate(signed, nowMillis);
        if (read.isEmpty()) {
            return Optional.of("it signs '" + truncate(signed) + "', which is not a date");
        }
        long ahead = read.get().millis - nowMillis;
        boolean anywhere = read.get().isLocalTime && !inUtc;
        long early =
                TOLERANCE.plus(anywhere ? TIME_ZONE_BEHIND_MAX : Duration.ZERO).toMillis();
        long late =
                TOLERANCE.plus(anywhere ? TIME_ZONE_AHEAD_MAX : Duration.ZERO).toMillis();
        if (-early <= ahead && ahead <= late) {
            return Optional.empty();
        }
        Duration off = Duration.ofMillis(Math.abs(ahead));
        return Optional.of("your clock differs by " + formatClockSkew(off)
                + " from the broker's: correct it, because signatures expire"
                + (off.toDays() > NON_GREGORIAN_DATE_THRESHOLD_DAYS
                        ? ". If it is right, the client writes the years of another calendar: start it with -Duser.language=en"
                        : ""));
    }

    private static Optional<ParsedDate> parseDate(String signed, long nowMillis) {
        try {
            if (signed.length() != COMPACT_DATE_LENGTH || signed.charAt(8) != 'T' || !signed.endsWith("Z")) {
                return Optional.of(
                        new ParsedDate(OffsetDateTime.parse(signed).toInstant().toEpochMilli(), false));
            }
            LocalDateTime date = LocalDateTime.of(
                    parseDigits(signed, 0, 4),
                    parseDigits(signed, 4, 6),
                    parseDigits(signed, 6, 8),
                    parseDigits(signed, 9, 11),
                    parseDigits(signed, 11, 13),
                    parseDigits(signed, 13, 15));
            long millis = millis(date);
            boolean buddhist = Duration.ofMillis(millis - nowMillis).toDays() > NON_GREGORIAN_DATE_THRESHOLD_DAYS;
            return Optional.of(new ParsedDate(buddhist ? millis(date.minusYears(BUDDHIST_YEAR_OFFSET)) : millis, true));
        } catch (DateTimeException e) {
            return Optional.empty();
        }
    }

    private static int parseDigits(String text, int from, int to) {
        int number = 0;
        for (int i = from; i < to; i++) {
            int digit = text.charAt(i) - '0';
            if (digit < 0 || digit > 9) {
                throw new DateTimeException("no digit: " + text.charAt(i));
            }
            number = 10 * number + digit;
        }
        return number;
    }

    private static long millis(LocalDateTime date) {
        return date.toInstant(ZoneOffset.UTC).toEpochMilli();
    }

    private static String truncate(String text) {
        return text.length() <= 40 ? text : text.substring(0, 40) + "...";
    }

    private static String formatClockSkew(Duration off) {
        if (off.toDays() >= 2 * 365) {
            return off.toDays() / 365 + " years";
        }
        if (off.toDays() >= 2) {
            return off.toDays() + " days";
        }
        return off.toHours() >= 2 ? off.toHours() + " hours" : off.toMinutes() + " minutes";
    }
}
