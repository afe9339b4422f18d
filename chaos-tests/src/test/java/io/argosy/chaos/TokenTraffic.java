package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.wire.testing.Background;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/** Three clients that each send numbers to their own topic and consume them, with tokens from Keycloak. */
final class TokenTraffic implements AutoCloseable {

    static final String JAVA = "shop-java";
    static final String LIBRDKAFKA = "shop-librdkafka";
    static final String ARGOSY = "shop-argosy";
    static final List<String> TOPICS = List.of(JAVA, LIBRDKAFKA, ARGOSY);
    static final Duration INTERVAL = Duration.ofMillis(200);

    private final Map<List<String>, Queue<String>> reports = new ConcurrentHashMap<>();
    private final ScheduledExecutorService senders = Executors.newScheduledThreadPool(2);
    private final int count;
    private final KafkaProducer<String, String> kafkaProducer;
    private final CompletableFuture<Void> kafkaConsumer;
    private final ArgosyClient argosy;
    private final BackgroundProgram librdkafka;
    private volatile boolean closed;

    TokenTraffic(TestCluster cluster, Keycloak keycloak, Path ca, int count) throws IOException {
        this.count = count;
        String servers = KafkaTopics.bootstrapServers(cluster);
        System.setProperty("org.apache.kafka.sasl.oauthbearer.allowed.urls", keycloak.tokenEndpoint());
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                servers,
                "security.protocol",
                "SASL_SSL",
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                ca.toString(),
                "sasl.mechanism",
                "OAUTHBEARER",
                "sasl.oauthbearer.token.endpoint.url",
                keycloak.tokenEndpoint(),
                "sasl.login.callback.handler.class",
                "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
                "sasl.jaas.config",
                """
                        org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required clientId="%s" \
                        clientSecret="%s" ssl.truststore.type="PEM" ssl.truststore.location="%s";\
                        """.formatted(Keycloak.SERVICE, Keycloak.SERVICE_SECRET, ca),
                "group.id",
                JAVA,
                "auto.offset.reset",
                "earliest");
        kafkaProducer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        kafkaConsumer = CompletableFuture.runAsync(() -> consumeWithKafka(settings), Background.THREADS)
                .whenComplete((done, failure) -> report(JAVA, "stopped", "", failure));
        sendAtInterval(JAVA, number -> {
            var _ = kafkaProducer.send(
                    new ProducerRecord<>(JAVA, number), (stored, failure) -> report(JAVA, "sent", number, failure));
        });

        argosy = ProcessCluster.client(cluster.endpoints())
                .trustedCertificates(ca)
                .token(keycloak::serviceToken)
                .build();
        argosy.pushConsumer(ARGOSY)
                .subscribe(ARGOSY)
                .listener(message -> {
                    report(ARGOSY, "received", new String(message.body(), UTF_8), null);
                    return ConsumeResult.SUCCESS;
                })
                .build();
        Producer producer = argosy.producer().build();
        sendAtInterval(ARGOSY, number -> {
            var _ = producer.sendAsync(Message.of(ARGOSY, number.getBytes(UTF_8)))
                    .whenComplete((receipt, failure) -> report(ARGOSY, "sent", number, failure));
        });

        ProcessBuilder python = KafkaPrograms.python("oauth_librdkafka.py");
        python.environment()
                .putAll(Map.of(
                        "SERVERS",
                        servers,
                        "CA",
                        ca.toString(),
                        "TOKEN_ENDPOINT",
                        keycloak.tokenEndpoint(),
                        "CLIENT",
                        Keycloak.SERVICE,
                        "CLIENT_SECRET",
                        Keycloak.SERVICE_SECRET,
                        "TOPIC",
                        LIBRDKAFKA,
                        "COUNT",
                        Integer.toString(count),
                        "INTERVAL_MILLIS",
                        Long.toString(INTERVAL.toMillis())));
        librdkafka = new BackgroundProgram("oauth-librdkafka", python);
    }

    /** @param label "sent", "received" or "failed" */
    List<String> reported(String topic, String label) throws IOException {
        return topic.equals(LIBRDKAFKA) ? librdkafka.reported(label) : List.copyOf(reportsOf(topic, label));
    }

    private void consumeWithKafka(Map<String, Object> settings) {
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(JAVA));
            while (!closed) {
                consumer.poll(INTERVAL).forEach(record -> report(JAVA, "received", record.value(), null));
            }
        }
    }

    private void sendAtInterval(String topic, Consumer<String> send) {
        AtomicInteger next = new AtomicInteger();
        Runnable sendNext = () -> {
            int number = next.getAndIncrement();
            try {
                if (number < count) {
                    send.accept(Integer.toString(number));
                }
            } catch (RuntimeException e) {
                report(topic, "sent", Integer.toString(number), e);
            }
        };
        var _ = senders.scheduleAtFixedRate(sendNext, 0, INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void report(String topic, String label, String number, @Nullable Throwable failure) {
        reportsOf(topic, failure == null ? label : "failed").add(failure == null ? number : number + ": " + failure);
    }

    private Queue<String> reportsOf(String topic, String label) {
        return reports.computeIfAbsent(List.of(topic, label), key -> new ConcurrentLinkedQueue<>());
    }

    @Override
    public void close() {
        closed = true;
        senders.shutdownNow();
        try (librdkafka;
                argosy) {
            kafkaProducer.close(Duration.ZERO);
            kafkaConsumer.join();
        }
    }
}
