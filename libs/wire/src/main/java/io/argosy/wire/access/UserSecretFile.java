package io.argosy.wire.access;

import io.argosy.wire.text.TextFileDecoder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads a file that holds either a user's secret alone or the full output of {@code argosy user create}. */
public final class UserSecretFile {

    private static final Pattern SECRET_IN_CLI_OUTPUT_PATTERN =
            Pattern.compile("(?m)^secret key {2}(\\S+) {3}\\(shown only now\\)$|^\\{[^}]*\"secret\" ?: ?\"([^\"]+)\"");

    private UserSecretFile() {}

    /** Returns the secret without trailing whitespace, or an empty string if the file is empty. */
    public static String read(Path file) throws IOException {
        String text = TextFileDecoder.read(file).stripTrailing();
        Matcher printed = SECRET_IN_CLI_OUTPUT_PATTERN.matcher(text);
        if (!printed.find()) {
            return text;
        }
        return printed.group(1) != null ? printed.group(1) : printed.group(2);
    }
}
