package io.argosy.archive;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.random.RandomGenerator;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The encryption keys of an archive. The first key encrypts new objects, and every key decrypts.
 *
 * <p>A key file has one key per line: 32 bytes in Base64 or hexadecimal. Blank lines and lines that start with
 * {@code #} are ignored. The line {@code unencrypted} stands for "no encryption". Without that line an unencrypted
 * object is rejected, because anybody with write access to the store could have forged it.
 */
public final class ArchiveKeys {

    /** Writes and reads only unencrypted objects. */
    public static final ArchiveKeys NONE = new ArchiveKeys(List.of(Key.UNENCRYPTED));

    private static final String ALLOW_UNENCRYPTED_LINE = "unencrypted";
    private static final int KEY_BYTES = 32;
    private static final int FILE_BYTES_MAX = 64 << 10;

    private final List<Key> keys;

    private ArchiveKeys(List<Key> keys) {
        this.keys = List.copyOf(keys);
    }

    /**
     * Reads a key file.
     *
     * @throws ArchiveException if the file is missing, unreadable or malformed
     */
    public static ArchiveKeys load(Path file) throws IOException {
        return parse(readKeyFile(file), file.toString());
    }

    /** Returns a new key as a line of a key file, without a line break. The generator must be secure. */
    public static String generate(RandomGenerator random) {
        byte[] secret = new byte[KEY_BYTES];
        random.nextBytes(secret);
        return Base64.getEncoder().encodeToString(secret);
    }

    /**
     * Parses the text of a key file.
     *
     * @param source the name of the file, for error messages
     */
    public static ArchiveKeys parse(String text, String source) throws ArchiveException {
        List<Key> keys = new ArrayList<>();
        List<String> lines =
                text.replace("\uFEFF", "").lines().map(String::strip).toList();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.equals(ALLOW_UNENCRYPTED_LINE)) {
                keys.add(Key.UNENCRYPTED);
            } else if (line.matches("\\p{XDigit}{64}")) {
                keys.add(new Key(HexFormat.of().parseHex(line)));
            } else if (line.matches("[A-Za-z0-9+/]{43}=?")) {
                keys.add(new Key(Base64.getDecoder().decode(line)));
            } else if (!line.isEmpty() && !line.startsWith("#")) {
                // The message does not repeat the line, because it may be a mistyped secret.
                throw new ArchiveException("Line " + (i + 1) + " of the backup key file " + source
                        + " is not a key. A key is 32 bytes in Base64 or hexadecimal; 'argosy backup keygen' creates"
                        + " one.");
            }
        }
        if (keys.isEmpty()) {
            throw new ArchiveException("The backup key file " + source + " contains no key.");
        }
        return new ArchiveKeys(keys);
    }

    /** Returns the public ID of the key that encrypts new objects, as error messages print it. */
    public String newestKeyId() {
        return HexFormat.of().toHexDigits(newestKey().id);
    }

    Key newestKey() {
        return keys.get(0);
    }

    Key find(long id, String objectKey) throws MissingKeyException {
        for (Key key : keys) {
            if (key.id == id) {
                return key;
            }
        }
        String object = "The backup object " + objectKey;
        if (id == Key.UNENCRYPTED.id) {
            throw new MissingKeyException(object + " is not encrypted, but a key file is configured. If the backup"
                    + " began without encryption, add the line '" + ALLOW_UNENCRYPTED_LINE
                    + "' to the end of the key file.");
        }
        throw new MissingKeyException(object + " is encrypted with the key "
                + HexFormat.of().toHexDigits(id)
                + (keys.equals(NONE.keys) ? ", but no key file is configured." : ", which is not in the key file."));
    }

    private static String readKeyFile(Path file) throws IOException {
        if (Files.isDirectory(file)) {
            throw new ArchiveException("The backup key file " + file + " is a directory.");
        }
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) {
            bytes = in.readNBytes(FILE_BYTES_MAX + 1);
        } catch (NoSuchFileException e) {
            throw new ArchiveException("The backup key file " + file + " does not exist.");
        } catch (AccessDeniedException e) {
            throw new ArchiveException("The backup key file " + file + " cannot be read: permission denied.");
        }
        if (bytes.length > FILE_BYTES_MAX) {
            throw new ArchiveException("The backup key file " + file + " is larger than 64 KiB.");
        }
        boolean utf16 = bytes.length >= 2 && ((bytes[0] == -1 && bytes[1] == -2) || (bytes[0] == -2 && bytes[1] == -1));
        return new String(bytes, utf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8);
    }

    /** One master key. It never encrypts data directly: a separate value is derived from it for each purpose. */
    static final class Key {
        /**
         * The placeholder key for unencrypted objects. Its ID is 0. Its secret is all zeros, so that object names can
         * be derived in the same way as with a real key.
         */
        static final Key UNENCRYPTED = new Key(new byte[KEY_BYTES], 0);

        private final byte[] secret;
        final long id;

        private Key(byte[] secret) {
            this(secret, ByteBuffer.wrap(hmac(secret, "id", new byte[0])).getLong() | 1);
        }

        private Key(byte[] secret, long id) {
            this.secret = secret;
            this.id = id;
        }

        boolean isEncryptionEnabled() {
            return id != 0;
        }

        byte[] derive(String label, byte[] input) {
            return hmac(secret, label, input);
        }

        private static byte[] hmac(byte[] secret, String label, byte[] input) {
            try {
                Mac mac = Mac.getInstance("HmacSHA256");
                mac.init(new SecretKeySpec(secret, "HmacSHA256"));
                mac.update((label + "\0").getBytes(StandardCharsets.UTF_8));
                return mac.doFinal(input);
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("this JVM lacks HMAC-SHA256", e);
            }
        }
    }
}
