package io.argosy.benchmarks;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.ClusterDescription;
import io.argosy.client.Compression;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.PushConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SendListener;
import io.argosy.client.SendReceipt;
import io.argosy.client.Transaction;
import io.argosy.proto.v1.TopicType;
import io.argosy.wire.access.UserSecretFile;
import io.argosy.wire.tls.PeerFiles;
import io.argosy.wire.tls.PemFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * The benchmark driver for the Argosy Java client. Options, with their defaults: {@code lingerMillis} (5),
 * {@code batchBytes}, {@code batchMessages}, {@code requestsInFlight} and {@code bytesInFlight} (the client's
 * defaults), {@code bufferBytes} (64 MiB), {@code maxBlockMillis} (30,000), {@code compression} (none), {@code kind}
 * (normal, fifo, delay for one minute, or transaction, which is counted when it commits), {@code consumer} (pull or
 * push), {@code messageGroups} (1,000, which FIFO messages use in turn)
 * and {@code opsPorts} (comma-separated, in replica order). Connection options such as {@code secretFile},
 * {@code user} and {@code tls} come from the command line.
 */
public final class ArgosyDriver implements Driver {

    private static final Set<String> SUPPORTED_OPTIONS = Set.of(
            "lingerMillis",
            "batchBytes",
            "batchMessages",
            "requestsInFlight",
            "bytesInFlight",
            "bufferBytes",
            "maxBlockMillis",
            "compression",
            "kind",
            "messageGroups",
            "consumer",
            "opsPorts",
            "secretFile",
            "user",
            "userSecretFile",
            "tokenFile",
            "tls",
            "tlsInsecure",
            "tlsAuthority",
            "tlsCertificate",
            "tlsKey");

    private static final Duration METADATA_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(20);

    private final Setup setup;
    private final ArgosyClient client;
    private final Optional<BenchmarkTopicAdmin> admin;

    public ArgosyDriver(Setup setup) {
        for (String option : setup.options().keySet()) {
            if (!SUPPORTED_OPTIONS.contains(option)) {
                throw new IllegalArgumentException("no option " + option + "; there are " + SUPPORTED_OPTIONS);
            }
        }
        this.setup = setup;
        // This client makes only metadata requests, so it can have a long timeout.
        this.client = client(setup).requestTimeout(METADATA_TIMEOUT).build();
        this.admin = fileOption(setup, "secretFile")
                .map(secret -> new BenchmarkTopicAdmin(client, secret, peerCertificateFiles(setup)));
    }

    private enum Kind {
        NORMAL,
        FIFO,
        DELAY,
        TRANSACTION
    }

    private Kind kind() {
        return Kind.valueOf(setup.option("kind", "normal").toUpperCase(Locale.ROOT));
    }

    private ArgosyClient connect() {
        return client(setup).build();
    }

    /** Returns a client builder with the same endpoints, TLS settings and user as other CLI commands. */
    static ArgosyClient.Builder client(Setup setup) {
        ArgosyClient.Builder builder =
                ArgosyClient.builder().endpoints(setup.endpoints()).tls(isOptionEnabled(setup, "tls"));
        if (isOptionEnabled(setup, "tlsInsecure")) {
            builder.tlsInsecure();
        }
        fileOption(setup, "tlsAuthority").ifPresent(builder::trustedCertificates);
        certificate(setup).ifPresent(files -> builder.certificate(files.certificateChain(), files.key()));
        String user = setup.option("user", "");
        Optional<Path> secretFile = fileOption(setup, "userSecretFile");
        if (user.isEmpty() || secretFile.isEmpty()) {
            fileOption(setup, "tokenFile")
                    .ifPresent(file -> builder.tokenFile(file).tokenUser(user));
            return builder;
        }
        try {
            return builder.accessKey(user, UserSecretFile.read(secretFile.get()));
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot read the user's secret in " + secretFile.get(), e);
        }
    }

    private static boolean isOptionEnabled(Setup setup, String option) {
        return Boolean.parseBoolean(setup.option(option, "false"));
    }

    private static Optional<Path> fileOption(Setup setup, String option) {
        return Optional.ofNullable(setup.options().get(option)).map(Path::of);
    }

    private static Optional<PemFiles> certificate(Setup setup) {
        return fileOption(setup, "tlsCertificate")
                .flatMap(chain -> fileOption(setup, "tlsKey").map(key -> new PemFiles(chain, key)));
    }

    /** Returns the certificate files for admin ports that require a CA-issued certificate. */
    private static Optional<PeerFiles> peerCertificateFiles(Setup setup) {
        return certificate(setup)
                .flatMap(own -> fileOption(setup, "tlsAuthority").map(authority -> new PeerFiles(own, authority)));
    }

    public static final class Found implements Provider {

        /** Creates the provider. The service loader calls this constructor. */
        public Found() {}

        @Override
        public String name() {
            return "argosy";
        }

        @Override
        public Driver open(Setup setup) {
            return new ArgosyDriver(setup);
        }
    }

    /**
     * Creates the topic if the benchmark was given the cluster secret, which authorizes admin requests. Otherwise does
     * nothing, and the broker auto-creates the topic with the default queue count on the first send.
     */
    @Override
    public void createTopic(String topic, int queues) throws Exception {
        if (admin.isPresent()) {
            TopicType type = kind() == Kind.FIFO ? TopicType.TOPIC_TYPE_FIFO : TopicType.TOPIC_TYPE_UNSPECIFIED;
            admin.get().createTopic(topic, queues, type);
        }
    }

    @Override
    public void deleteTopic(String topic) throws Exception {
        if (admin.isPresent()) {
            admin.get().deleteTopic(topic);
        }
    }

    @Override
    public Sender sender() {
        ArgosyClient own = connect();
        Producer producer = own.producer()
                .linger(Duration.ofMillis(setup.option("lingerMillis", 5)))
                .batch(setup.option("batchBytes", 1 << 20), setup.option("batchMessages", 32_768))
                .buffer(
                        setup.option("bufferBytes", 64 << 20),
                        Duration.ofMillis(setup.option("maxBlockMillis", 30_000)))
                .inFlight(setup.option("requestsInFlight", 16), setup.option("bytesInFlight", 8 << 20))
                .compression(
                        Compression.valueOf(setup.option("compression", "none").toUpperCase(Locale.ROOT)))
                .build();
        ProducerSender sender =
                new ProducerSender(own, producer, kind(), setup.option("messageGroups", 1000), new AtomicInteger());
        return setup.option("maxBlockMillis", 30_000) == 0 ? sender.withRoutePrefetch() : sender;
    }

    private record CompletionAdapter(Completion completion) implements SendListener {

        @Override
        public void stored(SendReceipt receipt) {
            completion.done(1, null);
        }

        @Override
        public void failed(ArgosyException failure) {
            completion.done(1, failure);
        }
    }

    private record ProducerSender(
            ArgosyClient client, Producer producer, Kind kind, int messageGroups, AtomicInteger sentCount)
            implements Sender {

        private static final Duration DELAY = Duration.ofMinutes(1);

        @Override
        public void send(String topic, int queue, byte[] body, Completion completion) {
            Message message = queue == ANY_QUEUE || kind != Kind.NORMAL
                    ? message(topic, body)
                    : Message.builder(topic, body).queueIndex(queue).build();
            if (kind == Kind.TRANSACTION) {
                CompletableFuture<Void> _ = producer.sendInTransactionAsync(message)
                        .thenCompose(Transaction::commitAsync)
                        .whenComplete((done, failure) -> completion.done(1, failure));
            } else {
                producer.sendAsync(message, new CompletionAdapter(completion));
            }
        }

        private Message message(String topic, byte[] body) {
            return switch (kind) {
                case NORMAL, TRANSACTION -> Message.of(topic, body);
                case FIFO ->
                    Message.builder(topic, body)
                            .messageGroup("group-" + Math.floorMod(sentCount.getAndIncrement(), messageGroups))
                            .build();
                case DELAY -> Message.builder(topic, body).deliverAfter(DELAY).build();
            };
        }

        /**
         * Returns a sender that looks up a topic's queues before its first send to that topic. A producer that is
         * configured never to block would not wait for this metadata by itself.
         */
        Sender withRoutePrefetch() {
            Set<String> known = ConcurrentHashMap.newKeySet();
            ProducerSender inner = this;
            return new Sender() {
                @Override
                public void send(String topic, int queue, byte[] body, Completion completion) {
                    if (!known.contains(topic)) {
                        client.queues(topic);
                        known.add(topic);
                    }
                    inner.send(topic, queue, body, completion);
                }

                @Override
                public void sendAndWait(String topic, byte[] body) {
                    inner.sendAndWait(topic, body);
                }

                @Override
                public void flush() {
                    inner.flush();
                }

                @Override
                public void close() {
                    inner.close();
                }
            };
        }

        @Override
        public void sendAndWait(String topic, byte[] body) {
            if (kind == Kind.TRANSACTION) {
                producer.sendInTransaction(message(topic, body)).commit();
            } else {
                producer.send(message(topic, body));
            }
        }

        @Override
        public void flush() {
            producer.flush();
        }

        @Override
        public void close() {
            client.close();
        }
    }

    @Override
    public Closeable consumer(String topic, boolean fromStart, Consumer<ByteBuffer> receiver) {
        String group = "bench-" + UUID.randomUUID();
        return setup.option("consumer", "pull").equals("push")
                ? startPushConsumer(group, topic, receiver)
                : startPullConsumer(group, topic, fromStart, receiver);
    }

    private Closeable startPushConsumer(String group, String topic, Consumer<ByteBuffer> receiver) {
        ArgosyClient own = connect();
        PushConsumer consumer = own.pushConsumer(group)
                .subscribe(topic)
                .listener(message -> {
                    receiver.accept(message.bodyBuffer());
                    return ConsumeResult.SUCCESS;
                })
                .build();
        return () -> {
            consumer.close();
            own.close();
        };
    }

    private Closeable startPullConsumer(String group, String topic, boolean fromStart, Consumer<ByteBuffer> receiver) {
        ArgosyClient own = connect();
        PullConsumer consumer = own.pullConsumer(group).build();
        for (QueueRef queue : own.queues(topic)) {
            consumer.assign(queue, fromStart ? consumer.beginningOffset(queue) : consumer.endOffset(queue));
        }
        Thread thread = new Thread(() -> poll(consumer, receiver), "bench-consumer");
        thread.setDaemon(true);
        thread.start();
        return () -> {
            // Closing the consumer also ends its current poll. A separate thread closes it, so that the benchmark still
            // reports its result if closing hangs.
            Thread closing = new Thread(
                    () -> {
                        consumer.close();
                        own.close();
                    },
                    "bench-close");
            closing.setDaemon(true);
            closing.start();
            if (!tryJoin(closing)) {
                System.err.println("    WARNING: the consumer did not close within " + CLOSE_TIMEOUT.toSeconds()
                        + " s: " + List.of(closing.getStackTrace()));
            }
        };
    }

    private static boolean tryJoin(Thread thread) {
        try {
            thread.join(CLOSE_TIMEOUT.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return !thread.isAlive();
    }

    private static void poll(PullConsumer consumer, Consumer<ByteBuffer> receiver) {
        long commitNanos = System.nanoTime();
        while (true) {
            try {
                List<ReceivedMessage> messages = consumer.poll(Duration.ofMillis(200));
                for (ReceivedMessage message : messages) {
                    receiver.accept(message.bodyBuffer());
                }
                // Commit offsets every 5 seconds, which is the default auto-commit interval of Kafka's consumer.
                if (System.nanoTime() - commitNanos > Duration.ofSeconds(5).toNanos()) {
                    consumer.commit();
                    commitNanos = System.nanoTime();
                }
            } catch (ArgosyException.Closed e) {
                return;
            } catch (ArgosyException e) {
                if (!e.retryable()) {
                    throw e;
                }
            }
        }
    }

    @Override
    public int leader(String topic) {
        return leaderReplicaId();
    }

    private int leaderReplicaId() {
        for (ClusterDescription.Group group : client.describeCluster().groups()) {
            if (group.leaderId().isPresent()) {
                return group.leaderId().get();
            }
        }
        throw new IllegalStateException("no leader");
    }

    @Override
    public boolean retryable(Throwable failure) {
        return failure instanceof ArgosyException known && known.retryable();
    }

    @Override
    public Optional<LogWrites> logWriteStats() throws Exception {
        String ports = setup.option("opsPorts", "");
        if (ports.isEmpty()) {
            return Optional.empty();
        }
        Map<String, Double> metrics =
                ReplicaMetricsScraper.read(List.of(ports.split(",", -1)).get(leaderReplicaId() - 1));
        return Optional.of(new LogWrites(
                metrics.getOrDefault("argosy_publish_total", 0.0),
                metrics.getOrDefault("argosy_publish_bytes_total", 0.0),
                metrics.getOrDefault("argosy_log_fsync_seconds_count", 0.0)));
    }

    @Override
    public void close() {
        admin.ifPresent(BenchmarkTopicAdmin::close);
        client.close();
    }
}
