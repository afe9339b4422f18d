package io.argosy.wire.access;

import io.argosy.wire.text.TextFileDecoder;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** The transport of tokens in authorization headers (RFC 6750) and files. No error message quotes a token. */
public final class BearerTokens {

    public static final int TOKEN_CHARS_MAX = 16 << 10;

    /** The size limit for the headers of a gRPC call: gRPC's default, plus a token. */
    public static final int HEADERS_BYTES_MAX = (8 << 10) + TOKEN_CHARS_MAX;

    /** The requested user that stands for the first user whose login rule matches the token. */
    public static final String ANY_USER = "*";

    private static final String SCHEME = "Bearer ";

    private BearerTokens() {}

    public static boolean isBearer(String authorization) {
        return authorization.regionMatches(true, 0, SCHEME, 0, SCHEME.length());
    }

    public static String toAuthorization(String token) {
        return SCHEME + token;
    }

    /** Returns the token of a header for which {@link #isBearer} holds. */
    public static String tokenOf(String authorization) {
        return authorization.substring(SCHEME.length()).strip();
    }

    /**
     * Returns the token without surrounding white space, and without a leading "Bearer".
     *
     * @throws IllegalArgumentException if the text cannot be a token
     */
    public static String normalize(String text) {
        String token = isBearer(text.strip()) ? tokenOf(text.strip()) : text.strip();
        if (token.isEmpty()) {
            throw new IllegalArgumentException("the token is empty");
        }
        if (token.length() > TOKEN_CHARS_MAX) {
            throw new IllegalArgumentException("the token is longer than " + TOKEN_CHARS_MAX
                    + " characters; make the identity provider include fewer claims");
        }
        if (token.chars().anyMatch(c -> c <= ' ' || c > '~' || c == '"')) {
            throw new IllegalArgumentException(
                    "the token contains white space, quotes or non-ASCII characters; give only"
                            + " the value of access_token, on one line");
        }
        return token;
    }

    /** @throws IllegalArgumentException if the file cannot be read or holds no token */
    public static String read(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            // UTF-16 needs two bytes per character.
            byte[] text = TextFileDecoder.toUtf8(in.readNBytes(4 * TOKEN_CHARS_MAX));
            return normalize(new String(text, StandardCharsets.UTF_8));
        } catch (IOException | IllegalArgumentException e) {
            String reason = e instanceof NoSuchFileException
                    ? "there is no such file"
                    : e instanceof IOException ? e.toString() : e.getMessage();
            throw new IllegalArgumentException("cannot read a token from " + file + ": " + reason, e);
        }
    }
}
