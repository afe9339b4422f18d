package io.argosy.wire.protocol;

import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Status;
import io.grpc.Metadata;
import java.util.Optional;

/**
 * The metadata headers of a RocketMQ gRPC call (docs/internals/protocol.md, section 4). A header that the client did
 * not send is an empty string.
 *
 * @param clientId an opaque ID, unique per client instance
 * @param language JAVA, GO, CPP, DOTNET, PYTHON or RUST; the Node.js client sends HTTP
 * @param userAgent the user agent that gRPC sets
 * @param requestId the request ID, for logging
 * @param authorization the client's signature or token, or empty if it has neither
 * @param tokenUser the user as whom a token is to log in, or empty if the client leaves that to the login rules
 * @param dateTime the date that the client signed
 * @param certificateUser the user named by the client's certificate, or empty if it presented none
 * @param certIssuedMillis the issue time of that certificate
 * @param arrivalMillis the time at which the call or stream reached this server; 0 on ports without client authentication
 * @param forwarded whether another server of the cluster forwarded the call
 * @param plaintext whether the client of a forwarded call connected without TLS, or a token has traveled without TLS
 * @param fromRemoteHost whether the client, or a server that forwarded its call, is on another machine
 */
public record ClientHeaders(
        String clientId,
        String language,
        String clientVersion,
        String namespace,
        String userAgent,
        String requestId,
        String authorization,
        String tokenUser,
        String dateTime,
        String certificateUser,
        long certIssuedMillis,
        long arrivalMillis,
        boolean forwarded,
        boolean plaintext,
        boolean fromRemoteHost) {

    /** Clients build their ID from a host name of up to 253 characters and a few numbers. */
    public static final int CLIENT_ID_CHARS_MAX = 512;

    public static final Metadata.Key<String> CLIENT_ID = headerKey("x-mq-client-id");
    public static final Metadata.Key<String> LANGUAGE = headerKey("x-mq-language");
    public static final Metadata.Key<String> CLIENT_VERSION = headerKey("x-mq-client-version");
    public static final Metadata.Key<String> NAMESPACE = headerKey("x-mq-namespace");
    private static final Metadata.Key<String> USER_AGENT = headerKey("user-agent");
    private static final Metadata.Key<String> REQUEST_ID = headerKey("x-mq-request-id");
    public static final Metadata.Key<String> AUTHORIZATION = headerKey("authorization");
    public static final Metadata.Key<String> TOKEN_USER = headerKey("x-argosy-user");

    /** The header that a server adds to a call whose token has arrived without TLS. */
    public static final Metadata.Key<String> EXPOSED_TOKEN = headerKey("x-argosy-exposed-token");

    public static final Metadata.Key<String> DATE_TIME = headerKey("x-mq-date-time");
    /**
     * The header with the user named in the client's TLS certificate. The server sets it when a call arrives, and
     * discards any value that a client sent.
     */
    public static final Metadata.Key<String> CERTIFICATE_USER = headerKey("x-argosy-certified-user");

    /** The header with the issue time of the client's TLS certificate. Only servers set it, never clients. */
    public static final Metadata.Key<Long> CERT_ISSUED_MILLIS =
            Metadata.Key.of("x-argosy-certified-since", new MillisMarshaller());

    /** When the call arrived at this server. The server replaces any value that the client sent. */
    public static final Metadata.Key<Long> ARRIVAL_MILLIS = Metadata.Key.of("x-argosy-began", new MillisMarshaller());

    /** Encodes a timestamp header. A malformed value, which a client may have sent, is read as 0. */
    private static final class MillisMarshaller implements Metadata.AsciiMarshaller<Long> {

        private static final int DIGITS_MAX = 18;

        @Override
        public String toAsciiString(Long value) {
            return Long.toString(value);
        }

        @Override
        public Long parseAsciiString(String text) {
            for (int i = 0; i < text.length(); i++) {
                if (text.charAt(i) < '0' || text.charAt(i) > '9') {
                    return 0L;
                }
            }
            return text.isEmpty() || text.length() > DIGITS_MAX ? 0L : Long.parseLong(text);
        }
    }

    /**
     * The header that marks a call as forwarded by another server of the cluster. The receiving server removes it if it
     * knows that the caller is not a server.
     */
    public static final Metadata.Key<String> FORWARDED = headerKey("x-argosy-passed-on");

    /**
     * The header that is "true" if the client is on another machine; if it occurs several times, the last value
     * applies. A server adds it when such a call arrives, and never removes it.
     */
    public static final Metadata.Key<String> REMOTE = headerKey("x-argosy-elsewhere");

    /**
     * The value of the {@link #FORWARDED} header if the original client of a forwarded call connected without TLS.
     * Older servers never send this value.
     */
    private static final String FORWARDED_WITHOUT_TLS_VALUE = "plaintext";

    /**
     * The header of an admin request on a client port that names the replica that must respond. Behind a load balancer
     * the request can arrive at another replica, which then forwards it.
     */
    public static final Metadata.Key<String> TARGET_REPLICA = headerKey("x-argosy-replica");

    /** The user agent of the original client of a forwarded call. */
    private static final Metadata.Key<String> ORIGINAL_USER_AGENT = headerKey("x-argosy-user-agent");

    public static ClientHeaders of(Metadata metadata) {
        return new ClientHeaders(
                stringHeader(metadata, CLIENT_ID),
                stringHeader(metadata, LANGUAGE),
                stringHeader(metadata, CLIENT_VERSION),
                stringHeader(metadata, NAMESPACE),
                stringHeader(metadata, metadata.containsKey(ORIGINAL_USER_AGENT) ? ORIGINAL_USER_AGENT : USER_AGENT),
                stringHeader(metadata, REQUEST_ID),
                stringHeader(metadata, AUTHORIZATION),
                stringHeader(metadata, TOKEN_USER),
                stringHeader(metadata, DATE_TIME),
                stringHeader(metadata, CERTIFICATE_USER),
                millisHeader(metadata, CERT_ISSUED_MILLIS),
                millisHeader(metadata, ARRIVAL_MILLIS),
                metadata.containsKey(FORWARDED),
                stringHeader(metadata, FORWARDED).equals(FORWARDED_WITHOUT_TLS_VALUE)
                        || metadata.containsKey(EXPOSED_TOKEN),
                Boolean.parseBoolean(stringHeader(metadata, REMOTE)));
    }

    /**
     * Returns the gRPC headers with which this server forwards the client's call to another server.
     *
     * @param encrypted whether the client uses TLS
     */
    public Metadata toMetadata(boolean encrypted) {
        Metadata metadata = new Metadata();
        metadata.put(CLIENT_ID, clientId);
        metadata.put(LANGUAGE, language);
        metadata.put(CLIENT_VERSION, clientVersion);
        metadata.put(NAMESPACE, namespace);
        metadata.put(REQUEST_ID, requestId);
        if (!authorization.isEmpty()) {
            metadata.put(AUTHORIZATION, authorization);
            metadata.put(DATE_TIME, dateTime);
        }
        if (!tokenUser.isEmpty()) {
            metadata.put(TOKEN_USER, tokenUser);
        }
        if (!certificateUser.isEmpty()) {
            metadata.put(CERTIFICATE_USER, certificateUser);
            metadata.put(CERT_ISSUED_MILLIS, certIssuedMillis);
        }
        // Forward the client's user agent in a separate header, because gRPC overwrites the standard user-agent header.
        metadata.put(ORIGINAL_USER_AGENT, userAgent);
        metadata.put(FORWARDED, encrypted && !plaintext ? "true" : FORWARDED_WITHOUT_TLS_VALUE);
        metadata.put(REMOTE, Boolean.toString(fromRemoteHost));
        return metadata;
    }

    /** Returns the error status for a missing or overlong client ID, or empty if the ID is valid. */
    public Optional<Status> clientIdProblem() {
        if (clientId.isEmpty()) {
            return Optional.of(Statuses.of(Code.CLIENT_ID_REQUIRED, "the header x-mq-client-id is missing"));
        }
        return clientId.length() <= CLIENT_ID_CHARS_MAX
                ? Optional.empty()
                : Optional.of(Statuses.of(
                        Code.BAD_REQUEST,
                        "the client id has " + clientId.length() + " characters, and the maximum is "
                                + CLIENT_ID_CHARS_MAX));
    }

    public KnownClient client() {
        return KnownClient.of(language, clientVersion, userAgent);
    }

    /** Omits the credentials, so that they cannot appear in logs. */
    @Override
    public String toString() {
        return "ClientHeaders[" + clientId + "]";
    }

    private static String stringHeader(Metadata metadata, Metadata.Key<String> key) {
        String value = metadata.get(key);
        return value == null ? "" : value;
    }

    private static long millisHeader(Metadata metadata, Metadata.Key<Long> key) {
        Long value = metadata.get(key);
        return value == null ? 0 : value;
    }

    /** Returns the key of a header whose value is ASCII text. */
    public static Metadata.Key<String> headerKey(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }
}
