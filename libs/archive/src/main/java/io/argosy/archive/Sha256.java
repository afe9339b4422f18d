package io.argosy.archive;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;

/** A SHA-256 hash, as 64 hexadecimal digits in lower case. */
public record Sha256(String hex) {

    static final int BYTES = 32;
    static final Sha256 ZERO = fromBytes(new byte[BYTES]);

    static Sha256 of(List<ByteBuffer> parts) {
        MessageDigest digest = newDigest();
        parts.forEach(part -> digest.update(part.duplicate()));
        return fromBytes(digest.digest());
    }

    static MessageDigest newDigest() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM lacks SHA-256", e);
        }
    }

    static Sha256 fromBytes(byte[] bytes) {
        return new Sha256(HexFormat.of().formatHex(bytes));
    }

    byte[] bytes() {
        return HexFormat.of().parseHex(hex);
    }
}
