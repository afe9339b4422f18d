package io.argosy.wire.access;

import static io.argosy.wire.auth.Hmac.SHA1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;

/**
 * The signature that a RocketMQ gRPC client sends with each call: the HMAC-SHA1 of the date header, keyed with the
 * user's secret. The clients of different languages differ in the case of the hex digits and in the text after the
 * access key.
 *
 * @param signatureHex the HMAC in lowercase hex digits
 */
record RequestSignature(String accessKey, String signatureHex) {

    /**
     * Parses an authorization header. Returns empty if the header has no access key, which happens because RocketMQ's
     * Python client sends the header even without a key.
     */
    static Optional<RequestSignature> parse(String authorization) {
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
        return accessKey.isEmpty() ? Optional.empty() : Optional.of(new RequestSignature(accessKey, hex));
    }

    boolean matches(byte[] secret, String signed) {
        String expected = HexFormat.of().formatHex(SHA1.sign(secret, signed.getBytes(UTF_8)));
        return MessageDigest.isEqual(expected.getBytes(US_ASCII), signatureHex.getBytes(UTF_8));
    }

    /** Verifies the Base64-encoded signature of a remoting request. */
    static boolean matches(byte[] secret, byte[] signed, String base64) {
        return MessageDigest.isEqual(Base64.getEncoder().encode(SHA1.sign(secret, signed)), base64.getBytes(UTF_8));
    }
}
