package io.argosy.server.remoting;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.proto.v2.TransactionResolution;
import io.argosy.wire.protocol.ClientHeaders;
import io.grpc.Metadata;
import java.util.Base64;
import java.util.Optional;

/**
 * The signature of a remoting request. A name server, which knows no users, forwards it to a broker in gRPC headers.
 *
 * @param signature the Base64 form of the HMAC-SHA1 of the signed bytes
 */
@SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
public record RemotingSignature(String accessKey, byte[] signed, String signature) {

    private static final String KIND = "Classic";

    void putInto(Metadata headers) {
        Base64.Encoder text = Base64.getEncoder();
        headers.put(
                ClientHeaders.AUTHORIZATION,
                KIND
                        + ' '
                        + text.encodeToString(accessKey.getBytes(UTF_8))
                        + ' '
                        + text.encodeToString(signature.getBytes(UTF_8)));
        headers.put(ClientHeaders.DATE_TIME, text.encodeToString(signed));
    }

    /** Whether the signed bytes are those of a request that ends this transaction with this outcome. */
    public boolean coversEnd(String brokerGroup, long ticket, TransactionResolution outcome) {
        return EndTransactionHandler.signedPart(brokerGroup, ticket, outcome)
                .matcher(new String(signed, UTF_8))
                .find();
    }

    /** Returns the signature in the headers; empty if they have no remoting signature. */
    public static Optional<RemotingSignature> of(ClientHeaders headers) {
        String[] parts = headers.authorization().split(" ", -1);
        if (parts.length != 3 || !parts[0].equals(KIND)) {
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
