package io.argosy.broker.protocol.remoting;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.wire.auth.Hmac;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Creates and verifies reply addresses for request-reply messaging. A request message carries its sender's address in
 * {@code REPLY_TO_CLIENT}.
 *
 * <p>The address of a client with a user is {@code argosy-user=USER;token=TOKEN;CLIENT}. The token is a signature of
 * the user, the client ID and the request's correlation ID, so only a consumer that has read the request can reply. The
 * address of a client without a user is its client ID.
 *
 * <p>During a rolling upgrade, addresses have no token, because older replicas would treat it as part of the client ID.
 */
final class ReplyAddressSigner {

    private static final String USER_PREFIX = "argosy-user=";
    private static final Pattern USER_PATTERN =
            Pattern.compile(USER_PREFIX + "([^;]*);(?:token=([0-9a-f]+);)?(.*)", Pattern.DOTALL);

    private static final String CORRELATION_ID = "CORRELATION_ID";
    private static final int TOKEN_BYTES = 16;

    private final Supplier<List<byte[]>> signingKeys;
    private final BooleanSupplier signingEnabled;

    /**
     * Creates the signer.
     *
     * @param signingKeys the signing keys, oldest first; there are two while the cluster secret is rotated
     * @param signingEnabled whether reply addresses are signed and their signatures are required
     */
    ReplyAddressSigner(Supplier<List<byte[]>> signingKeys, BooleanSupplier signingEnabled) {
        this.signingKeys = signingKeys;
        this.signingEnabled = signingEnabled;
    }

    /** Replaces the reply-to client ID with a signed address, unless a republished message already has one. */
    void sign(String user, Map<String, String> properties) {
        String client = properties.get(RemotingProperties.REPLY_TO);
        if (client != null && !user.isEmpty() && !client.startsWith(USER_PREFIX)) {
            // Sign with the oldest key, because some brokers do not have the newer one yet while the cluster secret is
            // rotated.
            String token = signingEnabled.getAsBoolean()
                    ? "token="
                            + computeSignatureToken(
                                    signingKeys.get().get(0), new RemotingClientIdentity(user, client), properties)
                            + ';'
                    : "";
            properties.put(RemotingProperties.REPLY_TO, USER_PREFIX + user + ';' + token + client);
        }
    }

    /**
     * Returns the client to which a reply is addressed.
     *
     * @throws RemotingResponseCode.RejectedException if the address is missing, or was not issued for the reply's correlation ID
     */
    RemotingClientIdentity verify(Map<String, String> properties) {
        String address = properties.get(RemotingProperties.REPLY_TO);
        if (address == null) {
            throw RemotingResponseCode.invalidRequestError(
                    "the property " + RemotingProperties.REPLY_TO + " does not identify the requesting client");
        }
        Matcher parts = USER_PATTERN.matcher(address);
        if (!parts.matches()) {
            return new RemotingClientIdentity("", address);
        }
        RemotingClientIdentity client = new RemotingClientIdentity(parts.group(1), parts.group(3));
        if (!signingEnabled.getAsBoolean()) {
            return client;
        }
        byte[] given = String.valueOf(parts.group(2)).getBytes(UTF_8);
        if (signingKeys.get().stream()
                .noneMatch(key -> MessageDigest.isEqual(
                        computeSignatureToken(key, client, properties).getBytes(UTF_8), given))) {
            throw new RemotingResponseCode.RejectedException(
                    RemotingResponseCode.NO_PERMISSION,
                    "the reply address is not valid: copy the properties " + RemotingProperties.REPLY_TO + " and "
                            + CORRELATION_ID + " from the request, as MessageUtil.createReplyMessage does");
        }
        return client;
    }

    private static String computeSignatureToken(
            byte[] key, RemotingClientIdentity client, Map<String, String> properties) {
        // Join the signed fields with a character that no property value can contain, so that the result is
        // unambiguous.
        String signed = String.join("\2", client.user(), client.name(), properties.getOrDefault(CORRELATION_ID, ""));
        return HexFormat.of().formatHex(Hmac.SHA256.sign(key, signed.getBytes(UTF_8)), 0, TOKEN_BYTES);
    }
}
