package io.argosy.broker;

import static io.argosy.broker.OffloadingCluster.DISK_BYTES;
import static io.argosy.broker.OffloadingCluster.TIMEOUT;
import static io.argosy.broker.OffloadingCluster.assertOk;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.SimpleConsumer;
import io.argosy.proto.v1.ChangeBackupRequest.Action;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.TopicType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A message that the store cannot supply costs no other message its dead letter. */
final class OffloadedDeadLettersTest {
    private static final long HOUR_MILLIS = Duration.ofHours(1).toMillis();

    @TempDir
    private Path directory;

    private UnmountableStore store;
    private OffloadingCluster group;
    private Producer producer;
    private ReplicatedState state;

    @BeforeEach
    void start() throws Exception {
        store = new UnmountableStore(directory);
        group = new OffloadingCluster(directory, 1);
        assertOk(group.withBackup().change(Action.OFFLOAD_ON));
        producer = group.client.producer().build();
        state = group.leader().state();
    }

    @AfterEach
    void stop() {
        producer.close();
        group.close();
    }

    private int createBriefTopic(String name, TopicType type) throws Exception {
        return group.createTopic(
                CreateTopicRequest.newBuilder().setName(name).setType(type).setRetentionMillis(HOUR_MILLIS));
    }

    private void offload() {
        group.send(DISK_BYTES / 2);
        group.awaitOffloaded();
    }

    private SimpleConsumer consumer(String consumerGroup, String topic) {
        return group.client
                .simpleConsumer(consumerGroup)
                .subscribe(topic)
                .awaitDuration(Duration.ofSeconds(1))
                .build();
    }

    private static void receive(SimpleConsumer consumer, int count) {
        var received = new AtomicInteger();
        await().atMost(TIMEOUT)
                .until(() -> received.addAndGet(
                                consumer.receive(32, Duration.ofMinutes(10)).size())
                        >= count);
    }

    private HistoryFileName fileOf(int topicId, long offset) {
        return state.history()
                .extentAtOrAfter(topicId, 0, offset)
                .orElseThrow()
                .file()
                .name();
    }

    private long countDeadLetters(String consumerGroup) {
        int topicId =
                state.topics().topic("%DLQ%" + consumerGroup).orElseThrow().topicId();
        return state.queues().maxOffset(topicId, 0);
    }

    @Test
    void deliveredMessageBehindAnUndeliveredOneOutlastsAnOutage() throws Exception {
        int stepsId = createBriefTopic("steps", TopicType.TOPIC_TYPE_FIFO);
        int unreadId = createBriefTopic("unread", TopicType.TOPIC_TYPE_NORMAL);
        producer.send(Message.of("unread", new byte[1]));
        try (SimpleConsumer consumer = consumer("billing", "steps")) {
            producer.send(
                    Message.builder("steps", new byte[1]).messageGroup("a").build());
            receive(consumer, 1);
            producer.send(
                    Message.builder("steps", new byte[1]).messageGroup("a").build());
            offload();
            producer.send(
                    Message.builder("steps", new byte[1]).messageGroup("b").build());
            receive(consumer, 1);
        }
        offload();
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(state.queues().historyReader().read(stepsId, 0, 1, 2, 0))
                        .isNotNull());
        store.unmount();
        state.localHistory().directory().cache().delete(fileOf(stepsId, 2));
        state.queues().historyReader().setCache(group.leader().historyCache());

        group.cluster.broker(1).advanceTime(Duration.ofHours(2));
        group.awaitRetention(() -> state.queues().minOffset(unreadId, 0) == 1);
        assertThat(state.queues().minOffset(stepsId, 0)).isLessThan(3);

        store.mount();
        group.awaitRetention(() -> state.queues().minOffset(stepsId, 0) == 3);
        assertThat(countDeadLetters("billing")).isEqualTo(2);
    }

    @Test
    void deadLettersExpireWithoutADownload() throws Exception {
        int topicId = createBriefTopic("%DLQ%billing", TopicType.TOPIC_TYPE_NORMAL);
        producer.send(Message.of("%DLQ%billing", new byte[1]));
        try (SimpleConsumer consumer = consumer("inspector", "%DLQ%billing")) {
            receive(consumer, 1);
        }
        offload();
        store.unmount();
        group.emptyCache();
        assertThat(state.queues().hasOffloaded(topicId)).isTrue();

        group.cluster.broker(1).advanceTime(Duration.ofHours(2));

        group.awaitRetention(() -> state.queues().minOffset(topicId, 0) == 1);
    }

    @Test
    void intactMessagesBehindAMissingObjectAreDeadLettered() throws Exception {
        int topicId = createBriefTopic("jobs", TopicType.TOPIC_TYPE_NORMAL);
        IntStream.range(0, 100).forEach(_ -> producer.send(Message.of("jobs", new byte[1])));
        offload();
        IntStream.range(0, 5).forEach(_ -> producer.send(Message.of("jobs", new byte[1])));
        try (SimpleConsumer consumer = consumer("billing", "jobs")) {
            receive(consumer, 105);
        }
        String name = fileOf(topicId, 0).toString();
        try (var files = Files.walk(store.volume())) {
            Files.delete(files.filter(file -> file.getFileName().toString().startsWith(name))
                    .findFirst()
                    .orElseThrow());
        }
        group.emptyCache();

        group.cluster.broker(1).advanceTime(Duration.ofHours(2));
        group.awaitRetention(() -> state.queues().minOffset(topicId, 0) == 105);

        assertThat(countDeadLetters("billing")).isGreaterThanOrEqualTo(5);
    }

    @Test
    void expiredMessagesThatWaitForTheStoreDelayNoOtherTopic() throws Exception {
        var old =
                CreateTopicRequest.newBuilder().setName("old").setQueueCount(8).setTtlMillis(HOUR_MILLIS);
        int oldId = group.admin().createTopic(old.build()).getTopic().getTopicId();
        group.createTopic(CreateTopicRequest.newBuilder().setName("tail"));
        IntStream.range(0, 8)
                .forEach(queue -> producer.send(
                        Message.builder("old", new byte[1]).queueIndex(queue).build()));
        offload();
        try (SimpleConsumer slow = consumer("slow", "old");
                SimpleConsumer fast = consumer("fast", "tail")) {
            receive(slow, 8);
            store.unmount();
            // The index pages stay in memory, as after an eviction.
            state.localHistory().directory().cache().delete(fileOf(oldId, 0));
            group.cluster.broker(1).advanceTime(Duration.ofHours(2));
            assertThat(slow.receive(1, Duration.ofMinutes(10))).isEmpty();

            IntStream.range(0, 5000)
                    .mapToObj(_ -> producer.sendAsync(Message.builder("tail", new byte[1])
                            .ttl(Duration.ofMillis(1))
                            .build()))
                    .toList()
                    .forEach(CompletableFuture::join);
            group.cluster.broker(1).advanceTime(Duration.ofSeconds(1));
            producer.send(Message.of("tail", new byte[1]));

            receive(fast, 1);
        }
    }
}
