package io.argosy.cli.config;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileErrorText;
import io.argosy.admin.format.TextFormatting;
import io.argosy.wire.text.TextFileDecoder;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The text of one configuration file, with Unix line ends and without byte order marks.
 *
 * @param displayName the name of the file in error messages
 * @param directory the directory against which relative file names in the text are resolved
 */
record ConfigFile(String displayName, Path directory, String text) {

    static final int BYTES_MAX = 16 << 20;

    private static final Pattern CONTROL_CHARACTER = Pattern.compile("[\\p{Cc}&&[^\\t\\n]]");

    /** Reads a file, or standard input if the name is {@code -}. */
    static ConfigFile read(Path file) {
        boolean standardInput = file.toString().equals("-");
        String label = standardInput ? "standard input" : file.toString();
        try {
            if (standardInput) {
                return read(label, Path.of(""), System.in);
            }
            CommandFailure.throwUsageErrorIf(
                    Files.isDirectory(file), label + " is a directory; pass each of its files with its own -f");
            try (InputStream in = Files.newInputStream(file)) {
                return read(label, file.resolveSibling(""), in);
            }
        } catch (IOException e) {
            throw CommandFailure.usage("cannot read " + label + ": " + FileErrorText.describe(e));
        }
    }

    static ConfigFile read(String label, Path directory, InputStream in) throws IOException {
        byte[] bytes = in.readNBytes(BYTES_MAX + 1);
        CommandFailure.throwUsageErrorIf(
                bytes.length > BYTES_MAX,
                label + " is larger than " + (BYTES_MAX >> 20) + " MiB; split it into several files");
        // Concatenated files have byte order marks at the start of later lines too.
        String text = decode(bytes).replaceAll("\\r\\n?", "\n").replaceAll("(?m)^\\uFEFF+", "");
        Matcher control = CONTROL_CHARACTER.matcher(text);
        if (control.find()) {
            throw CommandFailure.usage(TextFormatting.format(
                    "%s:%d: the line contains the control character U+%04X; save the file as UTF-8 text",
                    label, text.substring(0, control.end()).lines().count(), text.codePointAt(control.start())));
        }
        return new ConfigFile(label, directory, text);
    }

    /**
     * Decodes UTF-16 or UTF-8. Bytes of any other encoding become the replacement character U+FFFD. That is harmless in
     * a YAML comment, and is later reported as an error in a name or a value.
     */
    private static String decode(byte[] bytes) {
        int start = bytes.length < 2 ? 0 : (bytes[0] & 0xff) << 8 | (bytes[1] & 0xff);
        return start == 0xfeff || start == 0xfffe
                ? new String(bytes, UTF_16)
                : new String(TextFileDecoder.toUtf8(bytes), UTF_8);
    }

    /** Returns whether the last line that is neither blank nor a comment is YAML's document end marker. */
    boolean hasEndMarker() {
        return text.lines()
                .filter(line -> !line.isBlank() && !line.strip().startsWith("#"))
                .reduce((earlier, later) -> later)
                .filter(line -> line.matches("\\.\\.\\.(\\s.*)?"))
                .isPresent();
    }
}
