package io.argosy.spring;

import io.argosy.client.Compression;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.ConstructorBinding;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * The configuration properties under {@code argosy}. The build generates IDE hints from these comments.
 *
 * @param endpoints Comma-separated host:port addresses of name servers or brokers.
 * @param namespace Namespace of the application's topics and consumer groups.
 * @param user User that signs all requests.
 * @param userSecret Secret of the user.
 * @param userSecretFile File with the user's secret, in the CLI's format. Takes precedence over user-secret.
 * @param requestTimeout Timeout of one attempt on one server.
 */
@ConfigurationProperties("argosy")
public record ArgosyProperties(
        @DefaultValue("127.0.0.1:8081") List<String> endpoints,
        @Nullable String namespace,
        @Nullable String user,
        @Nullable String userSecret,
        @Nullable Path userSecretFile,
        @DefaultValue("3s") Duration requestTimeout,
        @DefaultValue Tls tls,
        @DefaultValue Producer producer,
        @DefaultValue Listener listener,
        @DefaultValue Token token) {

    /** Creates the properties of an application without a token. */
    public ArgosyProperties(
            List<String> endpoints,
            @Nullable String namespace,
            @Nullable String user,
            @Nullable String userSecret,
            @Nullable Path userSecretFile,
            Duration requestTimeout,
            Tls tls,
            Producer producer,
            Listener listener) {
        this(
                endpoints,
                namespace,
                user,
                userSecret,
                userSecretFile,
                requestTimeout,
                tls,
                producer,
                listener,
                new Token(null, null));
    }

    @ConstructorBinding
    public ArgosyProperties {
        endpoints = List.copyOf(endpoints);
        if (namespace != null && namespace.contains("${")) {
            // A broker accepts any namespace that it does not know, and would serve the shared topics.
            throw new IllegalArgumentException("argosy.namespace has the unresolved placeholder " + namespace
                    + ": define it, or give it a default");
        }
        if (user == null ? userSecret != null : userSecret == null && userSecretFile == null) {
            throw new IllegalArgumentException(
                    "argosy.user requires argosy.user-secret or argosy.user-secret-file: set both a user and"
                            + " its secret, or neither. With a token, set argosy.token.user instead");
        }
    }

    /** Returns a description that omits the secret. */
    @Override
    public String toString() {
        return "ArgosyProperties[endpoints=" + endpoints + ", namespace=" + namespace + ", user=" + user + "]";
    }

    /**
     * The properties of a login with the tokens of an OpenID Connect provider.
     *
     * @param file File with the current token, which another program keeps up to date.
     * @param user User as whom the token logs in, if the login rules of several users match it.
     */
    public record Token(@Nullable Path file, @Nullable String user) {}

    /**
     * The TLS properties. Setting any of them enables TLS.
     *
     * @param enabled Whether to use TLS, trusting the JVM's certificate authorities.
     * @param ca PEM file with the certificate authorities to trust instead of the JVM's.
     * @param insecure Whether to accept any server certificate. Use only in trusted networks.
     * @param certificate PEM file with a client certificate that identifies the user instead of a secret.
     * @param key PEM file with the private key of the client certificate.
     */
    public record Tls(
            boolean enabled,
            @Nullable Path ca,
            boolean insecure,
            @Nullable Path certificate,
            @Nullable Path key) {

        public Tls {
            if ((certificate == null) != (key == null)) {
                throw new IllegalArgumentException(
                        "argosy.tls.certificate and argosy.tls.key must be used together: set both, or neither");
            }
        }
    }

    /**
     * The properties of the producer bean.
     *
     * @param linger How long a message waits for others to form a batch while earlier requests are in flight.
     * @param compression Compression codec for message bodies.
     * @param deliveryTimeout How long an accepted message is retried before its send fails.
     * @param buffer Maximum total size of the messages that are accepted and not yet acknowledged.
     * @param maxBlock How long a send waits for space in the buffer.
     * @param transactionTopics Topics for which the TransactionChecker bean answers status checks from startup.
     * @param name Name under which the message IDs that the application chooses are deduplicated.
     */
    public record Producer(
            @DefaultValue("1ms") Duration linger,
            @DefaultValue("none") Compression compression,
            @DefaultValue("30s") Duration deliveryTimeout,
            @DefaultValue("64MB") DataSize buffer,
            @DefaultValue("30s") Duration maxBlock,
            @DefaultValue List<String> transactionTopics,
            @Nullable String name) {

        /** Creates the settings of a producer without a name. */
        public Producer(
                Duration linger,
                Compression compression,
                Duration deliveryTimeout,
                DataSize buffer,
                Duration maxBlock,
                List<String> transactionTopics) {
            this(linger, compression, deliveryTimeout, buffer, maxBlock, transactionTopics, null);
        }

        @ConstructorBinding
        public Producer {
            if (name != null && name.contains("${")) {
                // Applications with the same unresolved text would suppress each other's messages.
                throw new IllegalArgumentException("argosy.producer.name has the unresolved placeholder " + name
                        + ": define it, or give it a default");
            }
            transactionTopics =
                    transactionTopics.stream().filter(topic -> !topic.isBlank()).toList();
        }
    }

    /**
     * The properties of {@link ArgosyListener} methods.
     *
     * @param autoStartup Whether listeners start with the application.
     * @param concurrency Default number of threads per listener.
     * @param reportFailures Whether to send a listener exception's class and message to the cluster, for operators.
     * @param cacheMessages Maximum number of messages that each listener prefetches. A slow listener prefetches fewer.
     * @param cacheSize Maximum total body size of the messages that each listener prefetches.
     */
    public record Listener(
            boolean autoStartup, int concurrency, boolean reportFailures, int cacheMessages, DataSize cacheSize) {

        /** Also binds the former name of {@code report-failures}. Either name can turn the reports off. */
        @ConstructorBinding
        Listener(
                @DefaultValue("true") boolean autoStartup,
                @DefaultValue("16") int concurrency,
                @DefaultValue("true") boolean reportFailures,
                @DefaultValue("16384") int cacheMessages,
                @DefaultValue("64MB") DataSize cacheSize,
                @DefaultValue("true") boolean tellFailures) {
            this(autoStartup, concurrency, reportFailures && tellFailures, cacheMessages, cacheSize);
        }

        /** Creates settings with the default prefetch limits. */
        public Listener(boolean autoStartup, int concurrency, boolean reportFailures) {
            this(autoStartup, concurrency, reportFailures, 16_384, DataSize.ofMegabytes(64));
        }

        /** @deprecated Use {@link #reportFailures}. */
        @Deprecated
        public boolean tellFailures() {
            return reportFailures;
        }
    }
}
