package io.argosy.wire.auth;

import com.google.protobuf.ByteString;
import io.argosy.wire.text.TextFileDecoder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.crypto.spec.SecretKeySpec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The secret with which the processes of a cluster authenticate each other. It holds two values during a rotation, and
 * two processes accept each other if they have one value in common. The secret is never logged or transmitted.
 * Thread-safe.
 */
public final class ClusterSecret {

    private static final Logger log = LoggerFactory.getLogger(ClusterSecret.class);

    public static final int BYTES_MIN = 16;

    /**
     * The maximum number of secrets in the secret file: the old and the new one during a rotation. More would mean that
     * a rotation began before the previous one ended.
     */
    static final int SECRETS_MAX = 2;

    /** The separator line between two secrets. A single secret can span several lines. */
    private static final Pattern SEPARATOR = Pattern.compile("\\r?\\n---[ \\t]*\\r?\\n");

    private static final String ALGORITHM = "HmacSHA256";

    private final Optional<Path> file;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile List<SecretKeySpec> keys;

    /** The error from the last reload of the file, or empty if the reload succeeded. Guarded by {@code this}. */
    private String lastReloadError = "";

    private ClusterSecret(Optional<Path> file, List<SecretKeySpec> keys) {
        this.file = file;
        this.keys = keys;
    }

    /**
     * Creates a cluster secret from the given bytes, without a file to reload.
     *
     * @throws IllegalArgumentException if the secret has fewer than {@link #BYTES_MIN} bytes
     */
    public static ClusterSecret of(byte[] bytes) {
        return new ClusterSecret(Optional.empty(), List.of(toSecretKey(bytes, "cluster secret")));
    }

    /**
     * Reads the secret from a file. Trailing whitespace is ignored, because editors and {@code echo} add it. A line of
     * three hyphens separates two secrets, with the newer secret last.
     *
     * @throws IllegalArgumentException if a secret has fewer than {@link #BYTES_MIN} bytes, or the file has more than
     *     two secrets
     */
    public static ClusterSecret load(Path file) throws IOException {
        return new ClusterSecret(Optional.of(file), read(file));
    }

    /**
     * Writes a new random secret to a file that is created with owner-only permissions.
     *
     * @throws FileAlreadyExistsException if the file exists
     */
    public static void generateFile(Path file, SecureRandom random) throws IOException {
        byte[] secret = new byte[2 * BYTES_MIN];
        random.nextBytes(secret);
        FileAttribute<?>[] closed =
                FileSystems.getDefault().supportedFileAttributeViews().contains("posix")
                        ? new FileAttribute<?>[] {
                            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))
                        }
                        : new FileAttribute<?>[0];
        Files.createFile(file, closed);
        try {
            Files.writeString(file, HexFormat.of().formatHex(secret));
        } catch (IOException e) {
            Files.delete(file);
            throw e;
        }
    }

    /**
     * Reads the cluster secrets from a file, and decodes it first if it is in UTF-16 or has a byte order mark. Older
     * Argosy versions used the undecoded bytes of such a file as the secret. For compatibility, those bytes are
     * accepted too, as the oldest secret.
     */
    private static List<SecretKeySpec> read(Path file) throws IOException {
        String saved = Files.readString(file, StandardCharsets.ISO_8859_1);
        List<SecretKeySpec> asSaved = parse(file, saved);
        // Decode the text encoding of the first secret only. If a shell appended a second secret to a UTF-16 file, that
        // secret is not in UTF-16.
        byte[] first = SEPARATOR.split(saved, -1)[0].getBytes(StandardCharsets.ISO_8859_1);
        byte[] plain = TextFileDecoder.toUtf8(first);
        if (plain.length == first.length || stripTrailingWhitespace(plain).length < BYTES_MIN) {
            return asSaved;
        }
        String seen = new String(plain, StandardCharsets.ISO_8859_1) + saved.substring(first.length);
        return Stream.concat(Stream.of(asSaved.get(0)), parse(file, seen).stream())
                .toList();
    }

    private static List<SecretKeySpec> parse(Path file, String content) {
        String[] secrets = SEPARATOR.split(content, -1);
        if (secrets.length > SECRETS_MAX) {
            throw new IllegalArgumentException(file + " has " + secrets.length + " cluster secrets, at most "
                    + SECRETS_MAX + " can be in use: the old one, a line with ---, and the new one");
        }
        List<SecretKeySpec> keys = new ArrayList<>();
        for (String secret : secrets) {
            keys.add(toSecretKey(
                    stripTrailingWhitespace(secret.getBytes(StandardCharsets.ISO_8859_1)),
                    (keys.isEmpty() ? "cluster secret in " : "second cluster secret in ") + file));
        }
        return List.copyOf(keys);
    }

    private static byte[] stripTrailingWhitespace(byte[] bytes) {
        int length = bytes.length;
        while (length > 0 && Character.isWhitespace(bytes[length - 1])) {
            length--;
        }
        return Arrays.copyOf(bytes, length);
    }

    private static SecretKeySpec toSecretKey(byte[] bytes, String what) {
        if (bytes.length < BYTES_MIN) {
            throw new IllegalArgumentException(
                    what + " has " + bytes.length + " bytes, at least " + BYTES_MIN + " are needed");
        }
        return new SecretKeySpec(bytes, ALGORITHM);
    }

    /**
     * Reloads the file if it has changed, and keeps the previous secrets if the file is invalid. Call this about once a
     * second.
     */
    public synchronized void reload() {
        if (file.isEmpty()) {
            return;
        }
        try {
            List<SecretKeySpec> now = read(file.get());
            lastReloadError = "";
            if (!now.equals(keys)) {
                keys = now;
                log.info("loaded the changed cluster secret file={} secrets={}", file.get(), now.size());
                listeners.forEach(Runnable::run);
            }
        } catch (IOException | IllegalArgumentException e) {
            if (!lastReloadError.equals(e.toString())) {
                lastReloadError = e.toString();
                log.warn(
                        "the changed cluster secret cannot be used, the previous one stays in effect reason={}",
                        lastReloadError);
            }
        }
    }

    /** Registers an action to run after each change of the secret. Actions run in registration order. */
    public void onChange(Runnable action) {
        listeners.add(action);
    }

    /** Returns a copy that is never reloaded, for a handshake that must use the same secrets in all its steps. */
    ClusterSecret snapshot() {
        return new ClusterSecret(Optional.empty(), keys);
    }

    /** Returns a copy with only the newest secret, which is the one that remains after a rotation. */
    public ClusterSecret withOnlyNewestSecret() {
        List<SecretKeySpec> now = keys;
        return new ClusterSecret(Optional.empty(), List.of(now.get(now.size() - 1)));
    }

    /**
     * Returns the number of accepted cluster secrets: normally one, and two during a rotation. A file with a byte order
     * mark adds one more, because its secret is accepted with and without that mark.
     */
    public int secretCount() {
        return keys.size();
    }

    /**
     * Computes the proofs that this side of a connection knows the cluster secret, one for each accepted secret. A
     * proof is the HMAC-SHA256 of the scope, the role (client or server), both nonces and the caller's name. The role keeps an
     * attacker from sending the server's own proof back as a client proof.
     */
    List<ByteString> computeHandshakeProofs(
            ProofScope scope, ProofRole role, ByteString clientNonce, ByteString serverNonce, String principal) {
        return computeMacs(
                scope.prefix().getBytes(StandardCharsets.UTF_8),
                role.label.getBytes(StandardCharsets.US_ASCII),
                clientNonce.toByteArray(),
                serverNonce.toByteArray(),
                principal.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Derives one 32-byte key for the given purpose from each accepted cluster secret, using HMAC-SHA256. The HMAC
     * input has a prefix that the authentication handshake never uses, so a handshake cannot reveal a derived key.
     */
    public List<byte[]> deriveKeys(String purpose) {
        return computeMacs(("key for " + purpose).getBytes(StandardCharsets.UTF_8)).stream()
                .map(ByteString::toByteArray)
                .toList();
    }

    private List<ByteString> computeMacs(byte[]... parts) {
        return keys.stream()
                .map(key -> ByteString.copyFrom(Hmac.SHA256.sign(key.getEncoded(), parts)))
                .toList();
    }

    /** Compares two proofs in constant time, to prevent timing attacks. */
    static boolean constantTimeEquals(ByteString expected, ByteString given) {
        return MessageDigest.isEqual(expected.toByteArray(), given.toByteArray());
    }

    @Override
    public String toString() {
        return "ClusterSecret(not shown)";
    }

    /** The side of the connection, client or server, that proves its knowledge of the cluster secret. */
    enum ProofRole {
        CLIENT("argosy-client"),
        SERVER("argosy-server");

        private final String label;

        ProofRole(String label) {
            this.label = label;
        }
    }
}
