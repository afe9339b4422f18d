package io.argosy.wire.auth;

import com.google.protobuf.ByteString;
import io.argosy.wire.text.SavedText;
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
import java.util.stream.Stream;
import javax.crypto.spec.SecretKeySpec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What all processes of one cluster share, and no others: one secret, or two while it is being changed. Two processes
 * know each other as long as they have one secret in common. Never printed, never sent. Any thread.
 */
public final class ClusterSecret {

    private static final Logger log = LoggerFactory.getLogger(ClusterSecret.class);

    public static final int BYTES_MIN = 16;

    /** More would mean that a change was begun before the last one was over. */
    static final int SECRETS_MAX = 2;

    /** Stands on a line of its own between two secrets. One secret may have several lines. */
    private static final String BETWEEN = "\\r?\\n---[ \\t]*\\r?\\n";

    private static final String ALGORITHM = "HmacSHA256";

    private final Optional<Path> file;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile List<SecretKeySpec> keys;

    /** Why the file could not be used when it was last looked at; empty if there was nothing wrong. Guarded by this. */
    private String problem = "";

    private ClusterSecret(Optional<Path> file, List<SecretKeySpec> keys) {
        this.file = file;
        this.keys = keys;
    }

    /** @throws IllegalArgumentException if there are fewer than {@link #BYTES_MIN} bytes */
    public static ClusterSecret of(byte[] bytes) {
        return new ClusterSecret(Optional.empty(), List.of(key(bytes, "cluster secret")));
    }

    /**
     * Reads the secret from a file; white space at its end is no part of it, because editors and {@code echo} add it. A
     * line with three hyphens stands between two secrets, the newer one last.
     *
     * @throws IllegalArgumentException if a secret has fewer than {@link #BYTES_MIN} bytes, or there are more than two
     */
    public static ClusterSecret load(Path file) throws IOException {
        return new ClusterSecret(Optional.of(file), read(file));
    }

    /**
     * Writes a new one, which only this user can read from the first moment on.
     *
     * @throws FileAlreadyExistsException if there is a file
     */
    public static void writeNew(Path file, SecureRandom random) throws IOException {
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
     * A file with a byte order mark, or in UTF-16, has the secret that people see in it. Its very bytes count too, as
     * the oldest secret: older programs know only those, and may have locked the secrets of users with them.
     */
    private static List<SecretKeySpec> read(Path file) throws IOException {
        String saved = Files.readString(file, StandardCharsets.ISO_8859_1);
        List<SecretKeySpec> asSaved = parse(file, saved);
        // A second secret that a shell has appended to UTF-16 is not in that encoding.
        byte[] first = saved.split(BETWEEN, -1)[0].getBytes(StandardCharsets.ISO_8859_1);
        byte[] plain = SavedText.plain(first);
        if (plain.length == first.length || withoutSpaceAtEnd(plain).length < BYTES_MIN) {
            return asSaved;
        }
        String seen = new String(plain, StandardCharsets.ISO_8859_1) + saved.substring(first.length);
        return Stream.concat(Stream.of(asSaved.get(0)), parse(file, seen).stream())
                .toList();
    }

    private static List<SecretKeySpec> parse(Path file, String content) {
        String[] secrets = content.split(BETWEEN, -1);
        if (secrets.length > SECRETS_MAX) {
            throw new IllegalArgumentException(file + " has " + secrets.length + " cluster secrets, at most "
                    + SECRETS_MAX + " can be in use: the old one, a line with ---, and the new one");
        }
        List<SecretKeySpec> keys = new ArrayList<>();
        for (String secret : secrets) {
            keys.add(key(
                    withoutSpaceAtEnd(secret.getBytes(StandardCharsets.ISO_8859_1)),
                    (keys.isEmpty() ? "cluster secret in " : "second cluster secret in ") + file));
        }
        return List.copyOf(keys);
    }

    private static byte[] withoutSpaceAtEnd(byte[] bytes) {
        int length = bytes.length;
        while (length > 0 && Character.isWhitespace(bytes[length - 1])) {
            length--;
        }
        return Arrays.copyOf(bytes, length);
    }

    private static SecretKeySpec key(byte[] bytes, String what) {
        if (bytes.length < BYTES_MIN) {
            throw new IllegalArgumentException(
                    what + " has " + bytes.length + " bytes, at least " + BYTES_MIN + " are needed");
        }
        return new SecretKeySpec(bytes, ALGORITHM);
    }

    /**
     * Takes a file that has changed. If it cannot be used, what it held before still counts. To be called every second
     * or so.
     */
    public synchronized void look() {
        if (file.isEmpty()) {
            return;
        }
        try {
            List<SecretKeySpec> now = read(file.get());
            problem = "";
            if (!now.equals(keys)) {
                keys = now;
                log.info("loaded the changed cluster secret file={} secrets={}", file.get(), now.size());
                listeners.forEach(Runnable::run);
            }
        } catch (IOException | IllegalArgumentException e) {
            if (!problem.equals(e.toString())) {
                problem = e.toString();
                log.warn(
                        "the changed cluster secret cannot be used, the previous one stays in effect reason={}",
                        problem);
            }
        }
    }

    /** Runs the action after each change, in the order in which the actions came here. */
    public void onChange(Runnable action) {
        listeners.add(action);
    }

    /** As it is at this moment, for steps that belong together. */
    ClusterSecret now() {
        return new ClusterSecret(Optional.empty(), keys);
    }

    /** The newest alone: what is left once the one before has gone. */
    public ClusterSecret newest() {
        List<SecretKeySpec> now = keys;
        return new ClusterSecret(Optional.empty(), List.of(now.get(now.size() - 1)));
    }

    /** How many there are: two while it is being changed, and one more if its file has a byte order mark. */
    public int count() {
        return keys.size();
    }

    /**
     * HMAC-SHA256 over the role and what both sides contributed, by each secret; the role keeps a proof from being sent
     * back.
     */
    List<ByteString> proofs(ProofRole role, ByteString clientNonce, ByteString serverNonce, String principal) {
        return macs(
                role.label.getBytes(StandardCharsets.US_ASCII),
                clientNonce.toByteArray(),
                serverNonce.toByteArray(),
                principal.getBytes(StandardCharsets.UTF_8));
    }

    /** A key for this purpose alone, of 32 bytes, from each secret. No proof begins in the same way. */
    public List<byte[]> derive(String purpose) {
        return macs(("key for " + purpose).getBytes(StandardCharsets.UTF_8)).stream()
                .map(ByteString::toByteArray)
                .toList();
    }

    private List<ByteString> macs(byte[]... parts) {
        return keys.stream()
                .map(key -> ByteString.copyFrom(Hmac.SHA256.sign(key.getEncoded(), parts)))
                .toList();
    }

    /** In constant time, so that a wrong proof does not tell how wrong it is. */
    static boolean same(ByteString expected, ByteString given) {
        return MessageDigest.isEqual(expected.toByteArray(), given.toByteArray());
    }

    @Override
    public String toString() {
        return "ClusterSecret(not shown)";
    }

    /** Whose proof it is. */
    enum ProofRole {
        CLIENT("argosy-client"),
        SERVER("argosy-server");

        private final String label;

        ProofRole(String label) {
            this.label = label;
        }
    }
}
