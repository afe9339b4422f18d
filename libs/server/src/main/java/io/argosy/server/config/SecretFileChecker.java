package io.argosy.server.config;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.zip.Deflater;

/**
 * Checks the file with the cluster secret for weaknesses that do not prevent its use, such as being world-readable or
 * containing a guessable secret.
 *
 * @param environment the process environment
 */
public record SecretFileChecker(Path file, Map<String, String> environment) {

    /** The files that Docker and Podman create inside a container. */
    private static final List<Path> CONTAINER_MARKER_FILES =
            List.of(Path.of("/.dockerenv"), Path.of("/run/.containerenv"));

    private static final String KUBERNETES_ENV_VARIABLE = "KUBERNETES_SERVICE_HOST";

    /**
     * The minimum size of the cluster secret after Deflate compression. A secret that compresses to fewer bytes is
     * repetitive, and causes a warning that it is easy to guess.
     */
    private static final int SECRET_BYTES_MIN = 16;

    /** Matches a UTF-8 byte order mark, or a UTF-16 byte order mark followed by ASCII text. */
    private static final Pattern BYTE_ORDER_MARK =
            Pattern.compile("\\xEF\\xBB\\xBF|\\xFF\\xFE(.\\x00){4}|\\xFE\\xFF(\\x00.){4}");

    /**
     * Returns an error if the secret file is world-readable. Inside a container the check is skipped: there are no
     * other users, and the container engine chooses the file's permissions.
     */
    public Optional<String> permissionError() {
        boolean inContainer = environment.containsKey(KUBERNETES_ENV_VARIABLE)
                || CONTAINER_MARKER_FILES.stream().anyMatch(Files::exists);
        return inContainer ? Optional.empty() : worldReadableError();
    }

    /** Returns an error if the file is world-readable. Empty on a file system without POSIX permissions. */
    Optional<String> worldReadableError() {
        try {
            Path real = file.toRealPath();
            boolean open = hasPermission(real, PosixFilePermission.OTHERS_READ);
            for (Path directory = real.getParent(); directory != null; directory = directory.getParent()) {
                open &= hasPermission(directory, PosixFilePermission.OTHERS_EXECUTE);
            }
            return open
                    ? Optional.of(
                            "all users of this machine can read the cluster secret, which grants full access: restrict"
                                    + " it with 'chmod o= " + file + "'")
                    : Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
    }

    private static boolean hasPermission(Path path, PosixFilePermission what) throws IOException {
        PosixFileAttributeView view = Files.getFileAttributeView(path, PosixFileAttributeView.class);
        return view != null && view.readAttributes().permissions().contains(what);
    }

    /**
     * Returns a warning if the cluster secret is easy to guess. Also warns if the secret file starts with a byte order
     * mark, because older Argosy versions treat that mark as part of the secret.
     */
    public Optional<String> weakSecretWarning() {
        byte[] secret;
        try {
            secret = Files.readAllBytes(file);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
        if (BYTE_ORDER_MARK
                .matcher(new String(secret, StandardCharsets.ISO_8859_1))
                .lookingAt()) {
            return Optional.of(
                    file + " begins with a byte order mark, and so holds two cluster secrets: one with the mark,"
                            + " which older programs read, and one without. Run 'argosy cluster rekey --end' with it, then save it as"
                            + " plain text");
        }
        Deflater shortener = new Deflater(Deflater.BEST_COMPRESSION, true);
        try {
            shortener.setInput(secret);
            shortener.finish();
            return shortener.deflate(new byte[SECRET_BYTES_MIN]) < SECRET_BYTES_MIN
                    ? Optional.of("the cluster secret in " + file + " repeats itself and is easy to guess:"
                            + " 'argosy cluster secret --new FILE' generates a strong secret")
                    : Optional.empty();
        } finally {
            shortener.end();
        }
    }
}
