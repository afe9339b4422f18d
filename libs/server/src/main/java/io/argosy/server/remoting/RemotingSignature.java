package io.argosy.server.remoting;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.proto.v2.TransactionResolution;
import io.argosy.wire.protocol.ClientHeaders;
import io.grpc.Metadata;
import java.util.Base64;
import java.util.Optional;

/**
 * The signature of a remoting request. A name server has no user database and cannot verify a signature, so it forwards
 * the signature to a broker in gRPC headers.
 *
 * @param signature the Base64 form of the HMAC-SHA1 of the signed bytes
 */
@SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
public record RemotingSignature(String accessKey, byte[] signedBytes, String signature) {

    private static final String AUTH_SCHEME = "Classic";

    void putInto(Metadata headers) {
        Base64.Encoder text = Base64.getEncoder();
        headers.put(
                ClientHeaders.AUTHORIZATION,
                AUTH_SCHEME
                        + ' '
                        + text.encodeToString(accessKey.getBytes(UTF_8))
                        + ' '
                        + text.encodeToString(signature.getBytes(UTF_8)));
        headers.put(ClientHeaders.DATE_TIME, text.encodeToString(signedBytes));
    }

    /**
     * Returns whether the signed bytes belong to a request that ends the given transaction with the given outcome.
     * {@code ticket} is the broker's internal ID of the transactional message.
     */
    public boolean signsEndTransaction(String brokerGroup, long ticket, TransactionResolution outcome) {
        return EndTransactionHandler.signedFieldsPattern(brokerGroup, ticket, outcome)
                .matcher(new String(signedBytes, UTF_8))
                .find();
    }

    /** Returns the remoting signature that a name server forwarded in the gRPC headers, if any. */
    public static Optional<RemotingSignature> of(ClientHeaders headers) {
        String[] parts = headers.authorization().split(" ", -1);
        if (parts.length != 3 || !parts[0].equals(AUTH_SCHEME)) {
            return Optional.empty();
        }
        Base64.Decoder bytes = Base64.getDecoder();
        try {
            return Optional.of(new RemotingSignature(
                    new String(bytes.decode(parts[1]), UTF_8),
                    bytes.decode(headers.dateTime()),
                    new String(bytes.decode(parts[2]), UTF_8)));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
