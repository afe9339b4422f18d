import io.argosy.chaos.failover.ClientAdapter;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The adapter for Kafka's Java client, which uses a share consumer for unordered messages. scripts/bench-failover.sh compiles it. */
public final class KafkaAdapter implements ClientAdapter {

    private static Map<String, Object> configuration(Settings settings, Map<String, Object> additional) {
        Map<String, Object> configuration = new HashMap<>(additional);
        configuration.put("bootstrap.servers", settings.endpoints());
        if (settings.tuned()) {
            configuration.put("request.timeout.ms", 3000);
        }
        return configuration;
    }

    private static KafkaProducer<byte[], byte[]> connect(Settings settings, Map<String, Object> additional) {
        return new KafkaProducer<>(
                configuration(settings, additional), new ByteArraySerializer(), new ByteArraySerializer());
    }

    @Override
    public Sender producer(Settings settings) {
        var producer = connect(settings, Map.of());
        return (key, body) -> producer.send(new ProducerRecord<>(settings.topic(), key, null, body))
                .get();
    }

    @Override
    public AsyncSender asyncProducer(Settings settings) {
        var producer = connect(settings, Map.of("buffer.memory", BUFFER_BYTES, "max.block.ms", 0));
        return body -> {
            CompletableFuture<Void> sent = new CompletableFuture<>();
            producer.send(new ProducerRecord<>(settings.topic(), body), (metadata, failure) -> {
                if (failure == null) {
                    sent.complete(null);
                } else {
                    sent.completeExceptionally(failure);
                }
            });
            return sent;
        };
    }

    @Override
    public void startConsumer(Settings settings, Consumer<ByteBuffer> listener) throws Exception {
        if (settings.ordering() == Ordering.NONE) {
            startShareConsumer(settings, listener);
            return;
        }
        var consumer = new KafkaConsumer<>(
                configuration(settings, Map.of("group.id", settings.topic(), "auto.offset.reset", "earliest")),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
        consumer.subscribe(List.of(settings.topic()));
        startPolling(settings, consumer::poll, listener);
    }

    /** A new share group would skip the messages that are sent before it has started, so its offsets are set first. */
    private static void startShareConsumer(Settings settings, Consumer<ByteBuffer> listener) throws Exception {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        for (int key = 0; key < KEYS; key++) {
            offsets.put(new TopicPartition(settings.topic(), key), 0L);
        }
        try (Admin admin = Admin.create(configuration(settings, Map.of()))) {
            admin.alterShareGroupOffsets(settings.topic(), offsets).all().get();
        }
        var consumer = new KafkaShareConsumer<>(
                configuration(settings, Map.of("group.id", settings.topic())),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
        consumer.subscribe(List.of(settings.topic()));
        startPolling(settings, consumer::poll, listener);
    }

    private static void startPolling(
            Settings settings,
            Function<Duration, ConsumerRecords<byte[], byte[]>> poll,
            Consumer<ByteBuffer> listener) {
        Runnable polling = () -> {
            while (true) {
                poll.apply(Duration.ofSeconds(1)).forEach(record -> listener.accept(ByteBuffer.wrap(record.value())));
            }
        };
        new Thread(polling, "poll-" + settings.topic()).start();
    }
}
