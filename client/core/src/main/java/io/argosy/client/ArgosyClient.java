package io.argosy.client;

import io.argosy.client.internal.AdminCalls;
import io.argosy.client.internal.CallbackDeadlockGuard;
import io.argosy.client.internal.ClientEnvironment;
import io.argosy.client.internal.ClientSettings;
import io.argosy.client.internal.ClientSettings.AccessKey;
import io.argosy.client.internal.ClusterLink;
import io.argosy.client.internal.HostName;
import io.argosy.client.internal.HostPort;
import io.argosy.client.internal.RequestHeaderSigner;
import io.argosy.client.internal.TokenRefresher;
import io.argosy.client.internal.TopicRoute;
import io.argosy.client.internal.send.Partitioner;
import io.argosy.wire.access.BearerTokens;
import io.argosy.wire.access.UserSecretFile;
import io.argosy.wire.tls.PemFiles;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The entry point of the Java client. Holds the connections to one cluster, which all producers and consumers created
 * from it share.
 *
 * <p>The client is thread-safe, and one instance per process and cluster is enough. Building it does not block on the
 * network; the first operation does. Close the client to release its connections and threads.
 */
public final class ArgosyClient implements AutoCloseable {

    private final ClientSettings settings;
    private final Optional<TokenRefresher> tokens;
    private final ClusterLink link;
    private final String clientIdPrefix;
    private final java.util.concurrent.atomic.AtomicInteger clientIdSequence =
            new java.util.concurrent.atomic.AtomicInteger();
    private final int firstQueueSeed;
    private final RandomGenerator random;
    private final Set<AutoCloseable> openResources = ConcurrentHashMap.newKeySet();
    private final MetricsObservers observers = new MetricsObservers();

    private ArgosyClient(ClientSettings settings, Optional<TokenRefresher> tokens, ClientEnvironment environment) {
        this.tokens = tokens;
        this.settings = settings;
        this.random = environment.random();
        this.firstQueueSeed = random.nextInt(1 << 16);
        this.clientIdPrefix = HostName.LOCAL + "@" + ProcessHandle.current().pid() + "@"
                + Long.toString(random.nextLong() >>> 1, 36) + "@";
        this.link = new ClusterLink(settings, newSigner(), environment);
        tokens.ifPresent(refresher -> link.schedulePeriodic(TokenRefresher.INTERVAL, refresher::refresh));
    }

    /** Returns a builder for a client. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Reads the secret for {@link Builder#accessKey} from a file in the format of {@code argosy --user-secret-file}:
     * either the secret alone, or the complete output of {@code argosy user create}.
     *
     * @throws IllegalArgumentException if the file cannot be read or is empty
     */
    public static String readSecret(Path file) {
        try {
            String secret = UserSecretFile.read(file);
            if (secret.isEmpty()) {
                throw new IllegalArgumentException("the file with the user's secret is empty: " + file);
            }
            return secret;
        } catch (IOException e) {
            String reason = e instanceof NoSuchFileException ? "there is no such file" : e.toString();
            throw new IllegalArgumentException("cannot read the user's secret in " + file + ": " + reason, e);
        }
    }

    /**
     * Reads a token for {@link Builder#token} from a file in the format of {@code argosy --token-file}.
     *
     * @throws IllegalArgumentException if the file cannot be read or holds no token
     */
    public static String readToken(Path file) {
        return BearerTokens.read(file);
    }

    /** Returns a builder for a producer that uses this client's connections. */
    public Producer.Builder producer() {
        return new Producer.Builder(this);
    }

    /** Returns a builder for a consumer that calls a listener for each message of the given consumer group. */
    public PushConsumer.Builder pushConsumer(String group) {
        return new PushConsumer.Builder(this, group);
    }

    /** Returns a builder for a consumer with which the application receives and acknowledges messages explicitly. */
    public SimpleConsumer.Builder simpleConsumer(String group) {
        return new SimpleConsumer.Builder(this, group);
    }

    /** Returns a builder for a consumer that reads queues from offsets that the application controls. */
    public PullConsumer.Builder pullConsumer(String group) {
        return new PullConsumer.Builder(this, group);
    }

    /** Returns the API that manages topics, consumer groups and dead-letter queues with this client's credentials. */
    public ArgosyAdmin admin() {
        return new ArgosyAdmin(new AdminCalls(link, newSigner(), ArgosyAdmin.TIMEOUT_DEFAULT));
    }

    /**
     * Returns the queues of a topic, in the order that {@link Message.Builder#queueIndex} refers to. Blocks if the
     * topic's route is not cached.
     */
    public List<QueueRef> queues(String topic) {
        return route(topic).queues().stream().map(Partitioner::toQueueRef).toList();
    }

    /** Returns whether the topic is compacted. Blocks if the topic's route is not cached. */
    public boolean isCompacted(String topic) {
        return route(topic).compacted();
    }

    /**
     * Returns the queue of each Kafka partition, if the topic is pinned to several broker groups; otherwise an empty list.
     * Blocks if the topic's route is not cached.
     */
    public List<QueueRef> partitionMap(String topic) {
        return route(topic).partitioned() ? queues(topic) : List.of();
    }

    /**
     * Returns the cluster's replicas and leaders, as known to the first server that responds. The timeout is the
     * request timeout times the number of endpoints.
     */
    public ClusterDescription describeCluster() {
        return describeCluster(
                settings.requestTimeout().multipliedBy(settings.accessPoints().size()));
    }

    /**
     * Returns the cluster's replicas and leaders, like {@link #describeCluster()}. The timeout covers the whole call,
     * and is divided among the servers that the client tries.
     */
    public ClusterDescription describeCluster(Duration timeout) {
        return ClusterDescription.of(await(link.describeCluster(timeout)));
    }

    /**
     * Closes the producers and consumers created from this client, and then the connections. Push consumers close
     * first, so that their running listener calls can still send.
     */
    @Override
    public void close() {
        for (AutoCloseable closeable : openResources) {
            if (closeable instanceof PushConsumer consumer) {
                closeQuietly(consumer::closeAndAwait);
            }
        }
        for (AutoCloseable closeable : openResources) {
            closeQuietly(closeable);
        }
        link.close();
        tokens.ifPresent(TokenRefresher::close);
    }

    private static void closeQuietly(AutoCloseable closeable) {
        try {
            closeable.close();
        } catch (Exception e) {
            org.slf4j.LoggerFactory.getLogger(ArgosyClient.class).warn("closing {} failed", closeable, e);
        }
    }

    ClusterLink link() {
        return link;
    }

    MetricsObservers observers() {
        return observers;
    }

    /** Returns the bytes buffered by all producers of this client. */
    long bufferedBytes() {
        return openResources.stream()
                .mapToLong(closeable -> closeable instanceof Producer producer ? producer.bufferedBytes() : 0)
                .sum();
    }

    /** Returns the number of messages that this client's push consumers have received and not finished processing. */
    long cachedMessages() {
        return openResources.stream()
                .mapToLong(closeable -> closeable instanceof PushConsumer consumer ? consumer.cachedMessages() : 0)
                .sum();
    }

    /** Returns a random, nonzero producer ID. */
    long newProducerId() {
        long id = random.nextLong();
        return id == 0 ? 1 : id;
    }

    /** Returns a random initial value for a producer's message ID counter. */
    int initialMessageIdCounter() {
        return random.nextInt();
    }

    /**
     * Returns a random, non-negative number that selects the first queue to which this client sends in each topic. The
     * number is fixed for the life of the client.
     */
    int firstQueueSeed() {
        return firstQueueSeed;
    }

    /**
     * Returns a request signer with a new client ID. Each producer and consumer gets its own ID, so servers see each as
     * a separate client.
     */
    RequestHeaderSigner newSigner() {
        return new RequestHeaderSigner(clientIdPrefix + clientIdSequence.incrementAndGet(), settings);
    }

    /**
     * Returns a request signer with a new client ID, like {@link #newSigner}. The signer also adds a header that
     * tells the broker that this consumer processes received messages concurrently instead of in order.
     */
    RequestHeaderSigner newConcurrentConsumerSigner() {
        return RequestHeaderSigner.forConcurrentConsumer(clientIdPrefix + clientIdSequence.incrementAndGet(), settings);
    }

    void registerResource(AutoCloseable user) {
        openResources.add(user);
    }

    void unregisterResource(AutoCloseable user) {
        openResources.remove(user);
    }

    TopicRoute route(String topic) {
        return await(link.route(topic));
    }

    /** Blocks until the future completes. Must not be called on a network thread, which has to deliver the response. */
    static <T> T await(CompletableFuture<T> future) {
        CallbackDeadlockGuard.checkMayBlock();
        try {
            return future.get();
        } catch (ExecutionException e) {
            throw ArgosyException.of(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ArgosyException("the waiting thread was interrupted", 0, true);
        }
    }

    /** Configures the connection to a cluster. Only {@link #endpoints} is required. Not thread-safe. */
    public static final class Builder {
        private List<HostPort> endpoints = List.of();
        private String namespace = "";
        private Optional<AccessKey> accessKey = Optional.empty();
        private Optional<Supplier<String>> token = Optional.empty();
        private String tokenUser = "";
        private boolean tls;
        private Optional<Path> trustedCertificates = Optional.empty();
        private boolean trustAnyCertificate;
        private Optional<PemFiles> certificate = Optional.empty();
        private Duration requestTimeout = Duration.ofSeconds(3);
        private InstantSource clock = InstantSource.system();
        private Optional<ClientEnvironment> environment = Optional.empty();

        private Builder() {}

        /**
         * Sets the name servers or brokers to connect to, as {@code host:port} addresses separated by commas or
         * semicolons. The default port is 8081.
         *
         * @throws IllegalArgumentException if the text contains no valid address
         */
        public Builder endpoints(String hostPorts) {
            endpoints = HostPort.parseList(hostPorts);
            if (endpoints.stream().noneMatch(HostPort::hasValidHost)) {
                throw new IllegalArgumentException("'" + hostPorts + "' contains no valid host name or IP address;"
                        + " give host:port, without a scheme or path");
            }
            return this;
        }

        /**
         * Sets the RocketMQ resource namespace that is sent with topic and consumer group names. The default is empty.
         */
        public Builder namespace(String name) {
            namespace = name.isBlank() ? "" : ArgumentChecks.requireHeaderValue(name, "the namespace");
            return this;
        }

        /**
         * Sets the access key with which all requests are signed. By default, or if both values are blank, requests are
         * not signed.
         *
         * @throws IllegalArgumentException if only one value is blank
         */
        public Builder accessKey(String accessKeyId, String secretKey) {
            accessKey = ArgumentChecks.checkBothOrNeitherSet(accessKeyId, "the access key", secretKey, "the secret key")
                    ? Optional.of(
                            new AccessKey(ArgumentChecks.requireHeaderValue(accessKeyId, "the access key"), secretKey))
                    : Optional.empty();
            return this;
        }

        /**
         * Logs in with the access tokens of an OpenID Connect provider, instead of an access key. This needs TLS.
         *
         * @param source returns the current token, and a new one before that expires. {@link #build} calls it once, and
         *     a background thread then calls it every five seconds, so it should cache its token. It may block. If it
         *     throws later, the client keeps the previous token.
         */
        public Builder token(Supplier<String> source) {
            token = Optional.of(source);
            return this;
        }

        /**
         * Like {@link #token}, with a file that another program keeps current, such as the projected token of a
         * Kubernetes service account. An empty path sets no token.
         */
        public Builder tokenFile(Path file) {
            token = file.toString().isBlank() ? Optional.empty() : Optional.of(() -> readToken(file));
            return this;
        }

        /** Chooses the user as whom the token logs in. This is needed only if the login rules of several users match. */
        public Builder tokenUser(String user) {
            tokenUser = ArgumentChecks.requireHeaderValue(user.strip(), "the token's user");
            return this;
        }

        /** Enables or disables TLS. TLS is disabled by default. */
        public Builder tls(boolean on) {
            tls = on;
            return this;
        }

        /**
         * Enables TLS without verifying the server. The client accepts any certificate, such as the self-signed one
         * that a server generates at startup. This allows man-in-the-middle attacks, so use it only in trusted
         * networks.
         */
        public Builder tlsInsecure() {
            trustAnyCertificate = true;
            tls = true;
            return this;
        }

        /** @deprecated Use {@link #tlsInsecure}. */
        @Deprecated
        @SuppressWarnings("InlineMeSuggester") // The public API does not depend on Error Prone's annotations.
        public Builder tlsToAnybody() {
            return tlsInsecure();
        }

        /**
         * Enables TLS, and trusts the certificate authorities in the given PEM file instead of those of the JVM. An
         * empty path only enables TLS.
         */
        public Builder trustedCertificates(Path pem) {
            trustedCertificates =
                    Optional.of(pem).filter(path -> !path.toString().isBlank());
            tls = true;
            return this;
        }

        /**
         * Enables TLS with a client certificate, which servers may accept instead of an access key to identify the
         * user. Two empty paths only enable TLS.
         *
         * @param chain the PEM file with the certificate chain, client certificate first
         * @param key the PEM file with the unencrypted private key
         * @throws IllegalArgumentException if only one path is empty
         */
        public Builder certificate(Path chain, Path key) {
            certificate = ArgumentChecks.checkBothOrNeitherSet(
                            chain.toString(), "the certificate path", key.toString(), "the key path")
                    ? Optional.of(new PemFiles(chain, key))
                    : Optional.empty();
            tls = true;
            return this;
        }

        /**
         * Sets the timeout for a single request to a single server. The default is 3 s. During a leader election,
         * servers delay their responses for up to 2.5 s, so a shorter timeout makes requests fail during elections.
         * After a timeout, the next attempt gets twice this time, and later attempts three times.
         */
        public Builder requestTimeout(Duration timeout) {
            requestTimeout = ArgumentChecks.requirePositive(timeout, "requestTimeout");
            return this;
        }

        /**
         * Sets the wall clock used for delays, message IDs and signatures. The default is the system clock. This is
         * meant for tests that advance time; the clock must agree with the cluster's.
         */
        public Builder clock(InstantSource source) {
            clock = source;
            return this;
        }

        Builder environment(ClientEnvironment others) {
            environment = Optional.of(others);
            return this;
        }

        /**
         * Creates the client without waiting for a connection.
         *
         * @throws IllegalStateException if no endpoint was set, or the credentials contradict each other
         * @throws IllegalArgumentException if a certificate, the private key or the token cannot be read, or if the
         *     token would be sent to another machine without TLS
         */
        public ArgosyClient build() {
            if (endpoints.isEmpty()) {
                throw new IllegalStateException("no endpoints: give the address of a name server or broker");
            }
            if (token.isPresent() ? accessKey.isPresent() : !tokenUser.isEmpty()) {
                throw new IllegalStateException(
                        token.isPresent()
                                ? "give either an access key or a token, not both"
                                : "tokenUser needs a token");
            }
            Optional<TokenRefresher> tokens = token.map(TokenRefresher::new);
            ClientSettings settings = new ClientSettings(
                    endpoints,
                    namespace,
                    accessKey,
                    tokens.map(current -> new ClientSettings.Token(current, tokenUser)),
                    tls,
                    trustedCertificates,
                    trustAnyCertificate,
                    certificate,
                    requestTimeout,
                    clock);
            return new ArgosyClient(
                    settings, tokens, environment.orElseGet(() -> ClientEnvironment.createDefault(settings)));
        }
    }
}
