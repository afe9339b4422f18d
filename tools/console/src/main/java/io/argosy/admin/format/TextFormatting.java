package io.argosy.admin.format;

import com.google.errorprone.annotations.FormatMethod;
import io.argosy.wire.name.ShellQuoting;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Formats numbers, time spans and names for use in command output and in descriptions of health issues. */
public final class TextFormatting {

    private TextFormatting() {}

    /** Formats a count with its noun, such as "1 message" or "5,000 messages". */
    public static String formatCount(long value, String noun) {
        return formatNumber(value) + " " + noun + (value == 1 ? "" : "s");
    }

    /** Formats a count as the subject of a passive sentence, such as "1 message was" or "5,000 messages were". */
    public static String formatCountWithWasOrWere(long value, String noun) {
        return formatCount(value, noun) + (value == 1 ? " was" : " were");
    }

    /** Like {@code String.format}, but independent of the user's locale. */
    @FormatMethod
    public static String format(String format, @Nullable Object... values) {
        return String.format(Locale.ROOT, format, values);
    }

    public static String formatNumber(long value) {
        return format("%,d", value);
    }

    /** Formats a number of bytes with a binary unit, such as "412GiB" or "1.5MiB". */
    public static String formatSize(long bytes) {
        int power = Math.min(4, (63 - Long.numberOfLeadingZeros(Math.max(1, bytes))) / 10);
        double value = (double) bytes / (1L << (10 * power));
        return format(power > 0 && value < 10 ? "%.1f" : "%.0f", value)
                + List.of("B", "KiB", "MiB", "GiB", "TiB").get(power);
    }

    /** Formats a time span, rounded to seconds, minutes or hours. */
    public static String formatTimeSpan(double seconds) {
        if (seconds >= 7_200) {
            return formatCount(Math.round(seconds / 3_600), "hour");
        }
        return seconds >= 120
                ? formatCount(Math.round(seconds / 60), "minute")
                : formatCount(Math.round(seconds), "second");
    }

    /** Formats a rate, such as "30 messages per second" or "one message every 20 seconds". */
    public static String formatMessageRate(double perSecond) {
        return perSecond > 0 && perSecond <= 0.5
                ? "one message every " + formatTimeSpan(1 / perSecond)
                : formatRate(perSecond) + " messages per second";
    }

    public static String formatRate(double perSecond) {
        return perSecond > 0 && perSecond < 10 ? format("%.1f", perSecond) : formatNumber(Math.round(perSecond));
    }

    /** Quotes names as the last arguments of a shell command, after {@code --} if a name starts with a dash. */
    public static String quoteTrailingShellArgs(String... names) {
        StringBuilder words = new StringBuilder();
        boolean dash = false;
        for (String name : names) {
            dash |= name.startsWith("-");
            words.append(' ').append(ShellQuoting.quote(name));
        }
        return dash ? "--" + words : words.substring(1);
    }
}
