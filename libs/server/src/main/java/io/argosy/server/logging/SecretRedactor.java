package io.argosy.server.logging;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Removes secrets from text that leaves the cluster in a support bundle. It replaces the given secrets wherever they
 * occur, and anything that has the form of a credential. Servers do not log secrets; this covers those that a person or
 * a client has put in the wrong place.
 */
public final class SecretRedactor {

    /** The last line of a truncated text. */
    public static final String TRUNCATED = "[truncated]\n";

    private static final String MASK = "[redacted]";

    /** The length of the shortest secret that is searched for. Shorter ones would match ordinary words and numbers. */
    private static final int SECRET_CHARS_MIN = 6;

    /** Text that looks like a credential. Capture group 1 is kept, and the rest of the match is masked. */
    private static final List<Pattern> CREDENTIAL_PATTERNS = List.of(
            Pattern.compile("(?s)(-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----).*?(?:-----END [A-Z ]{0,40}-----|\\z)"),
            Pattern.compile("(://)[^/\\s@\"]{1,1000}(?=@)"),
            Pattern.compile("(?i)((?:secret|password|token|signature|(?:secret|private|api|access)[._-]?key)"
                    + "(?:=[\"']?|\": ?\"))[^\\s\"',&\\\\]+"));

    /** Indexed by prefix so that the search stays fast with many secrets. Each list has the longest first. */
    private final Map<String, List<String>> secretsByPrefix;

    public SecretRedactor(Collection<String> secrets) {
        secretsByPrefix = secrets.stream()
                .map(String::strip)
                .filter(secret -> secret.length() >= SECRET_CHARS_MIN)
                .sorted(Comparator.comparingInt(String::length).reversed())
                .collect(Collectors.groupingBy(secret -> secret.substring(0, SECRET_CHARS_MIN)));
    }

    public String redact(String text) {
        StringBuilder kept = new StringBuilder(text.length());
        int at = 0;
        while (at < text.length()) {
            int length = lengthOfSecretAt(text, at);
            if (length == 0) {
                kept.append(text.charAt(at++));
            } else {
                kept.append(MASK);
                at += length;
            }
        }
        String result = kept.toString();
        for (Pattern credential : CREDENTIAL_PATTERNS) {
            result = credential.matcher(result).replaceAll("$1" + MASK);
        }
        return result;
    }

    /** Returns the length of the secret that starts at the given position, or 0 if none does. */
    private int lengthOfSecretAt(String text, int at) {
        String prefix = text.substring(at, Math.min(text.length(), at + SECRET_CHARS_MIN));
        for (String secret : secretsByPrefix.getOrDefault(prefix, List.of())) {
            if (text.startsWith(secret, at)) {
                return secret.length();
            }
        }
        return 0;
    }

    /**
     * Removes the secrets, and then truncates the text to the whole lines that fit into {@code charsMax}. A truncated
     * text ends with a note that says so. Truncating first could cut a secret in two, and its first part would go
     * unrecognized.
     */
    public String redact(String text, int charsMax) {
        String redacted = redact(text);
        return redacted.length() <= charsMax
                ? redacted
                : redacted.substring(0, redacted.lastIndexOf('\n', charsMax - 1) + 1) + TRUNCATED;
    }
}
