package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.testing.Background;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * A Kafka consumer group whose members have the default settings, and report to a {@link KafkaOutageChecker}. With
 * {@code auto.offset.reset=latest}, a lookup that misses a committed offset shows as skipped records.
 */
final class KafkaOutageGroup implements AutoCloseable {
    private static final Duration POLL = Duration.ofMillis(200);

    /** A commit can wait for 60 seconds, and the close for 30 more. */
    private static final Duration STOP_TIMEOUT = Duration.ofMinutes(2);

    enum Client {
        JAVA_COMMIT_SYNC,
        JAVA_AUTO_COMMIT,
        LIBRDKAFKA
    }

    final String name;
    final KafkaOutageChecker checker;

    private final String topic;
    private final Client client;
    private final String protocol;
    private final List<Member> members = new ArrayList<>();
    private final Queue<Process> processes = new ConcurrentLinkedQueue<>();

    KafkaOutageGroup(String topic, Client client, GroupProtocol protocol, KafkaOutageChecker checker) {
        this.topic = topic;
        this.client = client;
        this.protocol = protocol.name.toLowerCase(Locale.ROOT);
        this.checker = checker;
        name = client.name().toLowerCase(Locale.ROOT).replace('_', '-') + "-" + this.protocol;
    }

    void addMember(String servers) {
        members.add(new Member(servers, CompletableFuture.completedFuture(null)));
    }

    /** Stops all members, and starts a new one when they have closed. It does not wait for either. */
    void restart(String servers) {
        members.add(new Member(servers, stopMembers()));
    }

    boolean newestMemberHasReceived() {
        return checker.hasReceivedNewRecords(members.get(members.size() - 1).id);
    }

    /** Asks all members to stop. The future completes when they have closed. */
    CompletableFuture<Void> stopMembers() {
        members.forEach(member -> member.stopping = true);
        return CompletableFuture.allOf(
                members.stream().map(member -> member.running).toArray(CompletableFuture<?>[]::new));
    }

    @Override
    public void close() {
        try {
            assertThat(stopMembers()).as("the end of the members of %s", name).succeedsWithin(STOP_TIMEOUT);
        } finally {
            processes.forEach(Process::destroyForcibly);
        }
    }

    private final class Member {
        private final String id = name + "-" + members.size();
        private final String servers;
        private final CompletableFuture<Void> running;
        private volatile boolean stopping;

        Member(String servers, CompletableFuture<Void> predecessors) {
            this.servers = servers;
            running = predecessors.thenRunAsync(this::run, Background.THREADS);
        }

        private void run() {
            try {
                if (client == Client.LIBRDKAFKA) {
                    consumeWithLibrdkafka();
                } else {
                    consumeWithJava();
                }
            } catch (IOException | RuntimeException e) {
                checker.onFailure(id + " failed: " + e);
            }
        }

        private void consumeWithJava() {
            boolean autoCommit = client == Client.JAVA_AUTO_COMMIT;
            Map<String, Object> settings = Map.of(
                    "bootstrap.servers", servers,
                    "client.id", id,
                    "group.id", name,
                    "group.protocol", protocol,
                    "enable.auto.commit", autoCommit);
            try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(List.of(topic));
                while (!stopping) {
                    ConsumerRecords<String, String> records = consumer.poll(POLL);
                    records.forEach(record -> checker.onReceived(
                            id, record.partition(), record.offset(), Long.parseLong(record.value())));
                    if (!autoCommit && !records.isEmpty()) {
                        commit(consumer);
                    }
                }
            }
        }

        /** An application continues after these errors, and its next commit includes the same records. */
        private void commit(KafkaConsumer<String, String> consumer) {
            try {
                consumer.commitSync();
            } catch (RebalanceInProgressException | CommitFailedException | TimeoutException e) {
                System.out.println(id + " could not commit: " + e);
            }
        }

        private void consumeWithLibrdkafka() throws IOException {
            Path log = KafkaPrograms.logDirectory("programs").resolve(id + ".log");
            ProcessBuilder program = KafkaPrograms.python("member.py").redirectError(log.toFile());
            program.command().addAll(List.of(servers, topic, name, protocol));
            Process process = program.start();
            processes.add(process);
            try (BufferedReader polls = process.inputReader(UTF_8);
                    Writer replies = process.outputWriter(UTF_8)) {
                for (String line = polls.readLine(); line != null; line = polls.readLine()) {
                    report(line);
                    if (stopping) {
                        break;
                    }
                    replies.write('\n');
                    replies.flush();
                }
            }
            int exitCode = process.onExit().join().exitValue();
            if (exitCode != 0) {
                checker.onFailure(id + " exited with " + exitCode + "; see " + log);
            }
        }

        private void report(String line) {
            if (!line.isEmpty()) {
                String[] fields = line.split(" ", -1);
                checker.onReceived(
                        id, Integer.parseInt(fields[0]), Long.parseLong(fields[1]), Long.parseLong(fields[2]));
            }
        }
    }
}
