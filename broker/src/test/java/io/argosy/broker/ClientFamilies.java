package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.PullConsumer;
import io.argosy.raft.LogEntry;
import io.argosy.server.remoting.RemotingSocket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.java.message.MessageViewImpl;

/** Reads a whole topic, whose queues have equally many messages, with each of the four client families. */
record ClientFamilies(LocalCluster cluster, String topic, int queueCount, int messageCount) {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int PULL_MESSAGE = 11;

    /** A message as a consumer sees it, with the checksum of its body, which is unique. */
    record Seen(long offset, int bodyChecksum) {

        Seen(long offset, ByteBuffer body) {
            this(offset, LogEntry.crcOf(body));
        }
    }

    /** Returns the readers by name. */
    SortedMap<String, Callable<Set<Seen>>> readers(ArgosyClient client, String group) {
        return new TreeMap<>(Map.of(
                "Argosy",
                () -> readWithArgosy(client),
                "Kafka",
                this::readWithKafka,
                "RocketMQ remoting",
                this::readWithRemoting,
                "RocketMQ gRPC",
                () -> readWithGrpc(group)));
    }

    private Set<Seen> readAll(Callable<List<Seen>> poll) {
        Set<Seen> seen = new HashSet<>();
        await().atMost(TIMEOUT.plusMillis(messageCount))
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .until(() -> {
                    seen.addAll(poll.call());
                    return seen.size() >= messageCount;
                });
        return seen;
    }

    Set<Seen> readWithArgosy(ArgosyClient client) {
        try (PullConsumer consumer = client.pullConsumer("argosy").build()) {
            client.queues(topic).forEach(queue -> consumer.assign(queue, 0));
            return readAll(() -> consumer.poll(Duration.ofSeconds(1)).stream()
                    .map(message -> new Seen(message.queueOffset(), ByteBuffer.wrap(message.body())))
                    .toList());
        }
    }

    Set<Seen> readWithKafka() {
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                cluster.broker(1).clientAddress().toString(),
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                50,
                "metric.reporters",
                "",
                "enable.metrics.push",
                false);
        try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(IntStream.range(0, queueCount)
                    .mapToObj(queue -> new TopicPartition(topic, queue))
                    .toList());
            return readAll(() -> StreamSupport.stream(
                            consumer.poll(Duration.ofSeconds(1)).spliterator(), false)
                    .map(record -> new Seen(record.offset(), ByteBuffer.wrap(record.value())))
                    .toList());
        }
    }

    Set<Seen> readWithRemoting() throws IOException {
        Set<Seen> seen = new HashSet<>();
        int port = cluster.broker(cluster.awaitLeader()).clientAddress().port();
        try (RemotingSocket socket = new RemotingSocket(port, "app", "unchecked")) {
            for (int queueId = 0; queueId < queueCount; queueId++) {
                for (long offset = 0; offset < messageCount / queueCount; ) {
                    var fields = Map.of(
                            "consumerGroup",
                            "remoting",
                            "topic",
                            topic,
                            "queueId",
                            "" + queueId,
                            "queueOffset",
                            "" + offset);
                    var reply = socket.call(PULL_MESSAGE, fields, "");
                    assertThat(reply.messages()).as(reply.remark()).isNotEmpty();
                    for (RemotingSocket.Stored message : reply.messages()) {
                        seen.add(new Seen(offset++, StandardCharsets.US_ASCII.encode(message.body())));
                    }
                }
            }
        }
        return seen;
    }

    Set<Seen> readWithGrpc(String group) throws Exception {
        try (var consumer = ClientServiceProvider.loadService()
                .newSimpleConsumerBuilder()
                .setClientConfiguration(
                        RocketMqGrpcOrders.configuration(cluster.endpoints()).build())
                .setConsumerGroup(group)
                .setAwaitDuration(Duration.ofSeconds(1))
                .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL))
                .build()) {
            return readAll(() -> {
                List<Seen> seen = new ArrayList<>();
                for (var view : consumer.receive(32, Duration.ofMinutes(5))) {
                    MessageViewImpl message = (MessageViewImpl) view;
                    seen.add(new Seen(message.getOffset(), view.getBody()));
                    var _ = consumer.ackAsync(view);
                }
                return seen;
            });
        }
    }
}
