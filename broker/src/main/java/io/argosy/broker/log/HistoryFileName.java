package io.argosy.broker.log;

import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a history file. It includes the size and the checksum, so that a copy can be verified by its name alone, and so
 * that a file of a discarded log cannot pass for a later one with the same ID.
 *
 * @param id the log index of the command that added the file
 * @param checksum the CRC-32C of the whole file
 */
public record HistoryFileName(long id, int sizeBytes, int checksum) {

    private static final Pattern PATTERN = Pattern.compile("([0-8]\\d{18})-(\\d{1,9})-([0-9a-f]{8})");

    public static Optional<HistoryFileName> parse(String text) {
        Matcher parts = PATTERN.matcher(text);
        return parts.matches()
                ? Optional.of(new HistoryFileName(
                        Long.parseLong(parts.group(1)),
                        Integer.parseInt(parts.group(2)),
                        HexFormat.fromHexDigits(parts.group(3))))
                : Optional.empty();
    }

    /** Returns the name on the disk. Names sort by ID. */
    @Override
    public String toString() {
        String digits = Long.toString(id);
        return "0".repeat(19 - digits.length()) + digits + "-" + sizeBytes + "-"
                + HexFormat.of().toHexDigits(checksum);
    }
}
