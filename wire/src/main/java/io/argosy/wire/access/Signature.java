package io.argosy.wire.access;

import io.argosy.wire.auth.Hmac;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;

/**
 * What official clients sign each call with: HMAC-SHA1 of the text of another header, under their secret. Languages
 * differ in the case of the hex digits, and in what follows the access key.
 *
 * @param hex in lower case
 */
record Signature(String accessKey, String hex) {

    /** Empty if the header names no access key: Python signs without one, too. */
    static Optional<Signature> parse(String authorization) {
        String accessKey = "";
        String hex = "";
        int parameters = authorization.indexOf(' ');
        for (String part : authorization.substring(parameters + 1).split(",", -1)) {
            int equals = part.indexOf('=');
            String value = part.substring(equals + 1).strip();
            switch (equals < 0 ? "" : part.substring(0, equals).strip()) {
                case "Credential" -> accessKey = value.split("/", 2)[0];
                case "Signature" -> hex = value.toLowerCase(Locale.ROOT);
                default -> {}
            }
        }
        return accessKey.isEmpty() ? Optional.empty() : Optional.of(new Signature(accessKey, hex));
    }

    boolean isBy(byte[] secret, String signed) {
        String expected = HexFormat.of().formatHex(Hmac.SHA1.sign(secret, signed.getBytes(StandardCharsets.UTF_8)));
        return MessageDigest.isEqual(
                expected.getBytes(StandardCharsets.US_ASCII), hex.getBytes(StandardCharsets.UTF_8));
    }

    /** The same for classic clients, which send it as base64. */
    static boolean isBy(byte[] secret, byte[] signed, String base64) {
        return MessageDigest.isEqual(
                Base64.getEncoder().encode(Hmac.SHA1.sign(secret, signed)), base64.getBytes(StandardCharsets.UTF_8));
    }
}
