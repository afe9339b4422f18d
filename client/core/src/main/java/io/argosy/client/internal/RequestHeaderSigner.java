package io.argosy.client.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.argosy.client.internal.ClientSettings.AccessKey;
import io.argosy.client.internal.ClientSettings.Token;
import io.argosy.wire.access.BearerTokens;
import io.argosy.wire.auth.Hmac;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.route.GroupUuidInterceptor;
import io.grpc.Metadata;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Creates the request headers of one producer or consumer: its client ID, and its token or signature.
 * Thread-safe.
 */
public final class RequestHeaderSigner {

    /** The client version that is reported to servers. */
    public static final String VERSION = "0.1.0";

    private static final Metadata.Key<String> PROTOCOL = ClientHeaders.headerKey("x-mq-protocol");
    private static final DateTimeFormatter DATE_FORMAT =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
    /**
     * How long one request signature is reused for further requests. The signature covers only a timestamp, and servers
     * tolerate hours of clock skew, so signing each request gains nothing.
     */
    private static final long SIGNATURE_TTL_MILLIS = 60_000;

    /**
     * The default value of the client-language request header. Brokers infer client behavior from that header: "JAVA"
     * means that the client chooses queues itself and processes the messages of a response in order.
     */
    private static final String DEFAULT_LANGUAGE_HEADER = "JAVA";

    /**
     * The value of the client-language request header for a consumer that processes the messages of a response
     * concurrently. To preserve FIFO order, brokers then put at most one message of each message group into a response.
     */
    private static final String CONCURRENT_CONSUMER_LANGUAGE_HEADER = "ARGOSY";

    private final String clientId;
    private final String language;
    private final String namespace;
    private final Optional<AccessKey> accessKey;
    private final Optional<Token> token;
    private final InstantSource clock;
    private final Consumer<Metadata> extraHeaders;
    private volatile CachedSignature cachedSignature = new CachedSignature("", "", Long.MIN_VALUE / 2);

    public RequestHeaderSigner(String clientId, ClientSettings settings) {
        this(clientId, DEFAULT_LANGUAGE_HEADER, settings);
    }

    private RequestHeaderSigner(String clientId, String language, ClientSettings settings) {
        this.clientId = clientId;
        this.language = language;
        this.namespace = settings.namespace();
        this.accessKey = settings.accessKey();
        this.token = settings.token();
        this.clock = settings.clock();
        this.extraHeaders = headers -> {};
    }

    private RequestHeaderSigner(RequestHeaderSigner base, Consumer<Metadata> extraHeaders) {
        this.clientId = base.clientId;
        this.language = base.language;
        this.namespace = base.namespace;
        this.accessKey = base.accessKey;
        this.token = base.token;
        this.clock = base.clock;
        this.cachedSignature = base.cachedSignature;
        this.extraHeaders = extraHeaders;
    }

    /**
     * Returns a signer for calls that contain offsets. A broker rejects such a call if its broker group has been
     * restored or recreated, and therefore no longer has the given UUID.
     *
     * @param groupUuid the UUID for which the offsets are valid; empty if unknown, which turns off the check
     */
    public RequestHeaderSigner withExpectedBrokerGroup(String brokerGroup, ByteString groupUuid) {
        return new RequestHeaderSigner(
                this, headers -> GroupUuidInterceptor.setExpectedUuid(headers, brokerGroup, groupUuid));
    }

    /**
     * Returns a signer whose headers tell brokers that the consumer processes all messages of a response concurrently.
     */
    public static RequestHeaderSigner forConcurrentConsumer(String clientId, ClientSettings settings) {
        return new RequestHeaderSigner(clientId, CONCURRENT_CONSUMER_LANGUAGE_HEADER, settings);
    }

    public String clientId() {
        return clientId;
    }

    public String namespace() {
        return namespace;
    }

    /** Returns the token of the next call, or an empty string. */
    String currentToken() {
        return token.isPresent() ? token.get().current().get() : "";
    }

    /** Returns new headers for one call. They cannot be shared, because gRPC modifies them. */
    Metadata headers() {
        Metadata headers = new Metadata();
        headers.put(ClientHeaders.CLIENT_ID, clientId);
        headers.put(ClientHeaders.LANGUAGE, language);
        headers.put(ClientHeaders.CLIENT_VERSION, VERSION);
        headers.put(PROTOCOL, "v2");
        if (!namespace.isEmpty()) {
            headers.put(ClientHeaders.NAMESPACE, namespace);
        }
        accessKey.ifPresent(key -> sign(headers, key));
        token.ifPresent(login -> {
            headers.put(
                    ClientHeaders.AUTHORIZATION,
                    BearerTokens.toAuthorization(login.current().get()));
            if (!login.user().isEmpty()) {
                headers.put(ClientHeaders.TOKEN_USER, login.user());
            }
        });
        extraHeaders.accept(headers);
        return headers;
    }

    private void sign(Metadata headers, AccessKey key) {
        CachedSignature current = cachedSignature;
        Instant now = clock.instant();
        if (Math.abs(now.toEpochMilli() - current.signedAtMillis) > SIGNATURE_TTL_MILLIS) {
            String dateTime = DATE_FORMAT.format(now);
            current = new CachedSignature(dateTime, signature(key.secretKey(), dateTime), now.toEpochMilli());
            cachedSignature = current;
        }
        headers.put(ClientHeaders.DATE_TIME, current.dateTime);
        headers.put(
                ClientHeaders.AUTHORIZATION,
                "MQv2-HMAC-SHA1 Credential=" + key.accessKey() + ", SignedHeaders=x-mq-date-time, Signature="
                        + current.signature);
    }

    static String signature(String secretKey, String dateTime) {
        byte[] code = Hmac.SHA1.sign(secretKey.getBytes(UTF_8), dateTime.getBytes(UTF_8));
        return HexFormat.of().withUpperCase().formatHex(code);
    }

    private record CachedSignature(String dateTime, String signature, long signedAtMillis) {}
}
