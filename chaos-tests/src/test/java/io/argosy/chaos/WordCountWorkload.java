package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Sends lines of two words to a Streams application with {@code exactly_once_v2}, and checks its counts. */
final class WordCountWorkload implements AutoCloseable {

    private final String servers;
    private final int partitions;
    private final Path stateDirectory;
    private final KafkaProducer<String, String> producer;
    private final CommittedRecords counts;
    private final Map<String, Integer> wordCounts = new ConcurrentHashMap<>();
    private BackgroundProgram streams;
    private int lineCount;
    private int starts;

    WordCountWorkload(String servers, int partitions, Path stateDirectory) throws Exception {
        this.servers = servers;
        this.partitions = partitions;
        this.stateDirectory = stateDirectory;
        KafkaTopics.create(servers, "lines", partitions);
        KafkaTopics.create(servers, "counts", partitions);
        counts = new CommittedRecords(servers, "counts");
        producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", servers, "delivery.timeout.ms", 600_000),
                new StringSerializer(),
                new StringSerializer());
        streams = launch();
    }

    private BackgroundProgram launch() throws IOException {
        ProcessBuilder program = KafkaPrograms.java("frameworks", "frameworks/ExactWordCount.java", "ExactWordCount");
        return new BackgroundProgram("exact-word-count-" + starts++, program, servers, stateDirectory.toString());
    }

    void killAndRestartStreams() throws IOException {
        streams.close();
        streams = launch();
    }

    synchronized void send(int lines) {
        for (int end = lineCount + lines; lineCount < end; lineCount++) {
            String first = "a" + lineCount % 97;
            String second = "b" + lineCount % 7;
            var _ = producer.send(new ProducerRecord<>("lines", lineCount % partitions, null, first + " " + second));
            wordCounts.merge(first, 1, Integer::sum);
            wordCounts.merge(second, 1, Integer::sum);
        }
    }

    int resultCount() {
        return counts.read().size();
    }

    void awaitMoreResultsThan(int count, Duration pollInterval) {
        streams.awaitAsserted(pollInterval, () -> assertThat(resultCount()).isGreaterThan(count));
    }

    /** Sends every word once more, because duplicates of earlier lines would be counted before these lines. */
    void awaitExactCounts() {
        send(100);
        streams.awaitAsserted(() -> {
            Map<String, Integer> newest = new HashMap<>();
            for (ConsumerRecord<String, String> record : counts.read()) {
                int count = Integer.parseInt(record.value());
                assertThat(count).as("the count in %s", record).isGreaterThan(newest.getOrDefault(record.key(), 0));
                newest.put(record.key(), count);
            }
            assertThat(newest).isEqualTo(wordCounts);
        });
    }

    @Override
    public void close() {
        try (counts) {
            streams.close();
            producer.close(Duration.ZERO);
        }
    }
}
