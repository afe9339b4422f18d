package io.argosy.admin.format;

import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/** Formats times in the local time zone, with the date only if it is not today. */
public final class LocalTimeFormat {

    private static final DateTimeFormatter TODAY_FORMATTER = DateTimeFormatter.ofPattern("HH:mm", Locale.ROOT);
    private static final DateTimeFormatter OTHER_DAY_FORMATTER =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm", Locale.ROOT);

    private LocalTimeFormat() {}

    public static String format(Instant time) {
        return format(time, LocalDate.now(ZoneId.systemDefault()), ZoneId.systemDefault());
    }

    public static String format(Instant time, LocalDate today, ZoneId zone) {
        LocalDateTime local = LocalDateTime.ofInstant(time, zone);
        return (local.toLocalDate().equals(today) ? TODAY_FORMATTER : OTHER_DAY_FORMATTER).format(local);
    }
}
