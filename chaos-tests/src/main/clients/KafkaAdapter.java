import io.argosy.chaos.failover.ClientAdapter;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The adapter for Kafka's Java client, which always orders by partition. scripts/bench-failover.sh compiles it. */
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
    public void startConsumer(Settings settings, Consumer<ByteBuffer> listener) {
        var consumer = new KafkaConsumer<>(
                configuration(settings, Map.of("group.id", settings.topic(), "auto.offset.reset", "earliest")),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
        consumer.subscribe(List.of(settings.topic()));
        Runnable polling = () -> {
            while (true) {
                consumer.poll(Duration.ofSeconds(1))
                        .forEach(record -> listener.accept(ByteBuffer.wrap(record.value())));
            }
        };
        new Thread(polling, "poll-" + settings.topic()).start();
    }
}
