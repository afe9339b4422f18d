package io.argosy.wire.access;

import io.argosy.wire.text.SavedText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A file with the secret of a user: the secret alone, or all that {@code argosy user create} has printed. */
public final class UserSecretFile {

    private static final Pattern PRINTED =
            Pattern.compile("(?m)^secret key {2}(\\S+) {3}\\(shown only now\\)$|^\\{[^}]*\"secret\" ?: ?\"([^\"]+)\"");

    private UserSecretFile() {}

    /** Without white space at its end; empty if there is nothing in the file. */
    public static String read(Path file) throws IOException {
        String text = SavedText.read(file).stripTrailing();
        Matcher printed = PRINTED.matcher(text);
        if (!printed.find()) {
            return text;
        }
        return printed.group(1) != null ? printed.group(1) : printed.group(2);
    }
}
