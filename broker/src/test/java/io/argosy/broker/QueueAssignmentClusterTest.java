package io.argosy.broker;

import static io.argosy.broker.TestProtos.assertOk;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.RebalanceListener;
import io.argosy.client.ReceivedMessage;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v1.ShareQueuesRequest;
import io.argosy.proto.v1.ShareQueuesResponse;
import io.argosy.wire.testing.LongRun;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Consumers of one group share a topic of a real group of brokers, while messages come in. */
final class QueueAssignmentClusterTest {

    private static final String TOPIC = "shared";
    /** Of a topic that appears with its first message. */
    private static final int QUEUES = 8;

    private static final int MESSAGES_PER_SECOND = 200;

    @TempDir
    private Path directory;

    private final List<String> problems = new CopyOnWriteArrayList<>();
    private final Map<QueueRef, Member> ownersByQueue = new ConcurrentHashMap<>();
    private final Set<String> receivedMessages = ConcurrentHashMap.newKeySet();
    private final List<String> sentMessages = new CopyOnWriteArrayList<>();

    /** Polls on a thread of its own until it is closed. */
    private final class Member implements RebalanceListener, AutoCloseable {

        private final String name;
        private final PullConsumer consumer;
        private final Thread thread;
        private final AtomicInteger revokedCount = new AtomicInteger();
        private volatile boolean closing;

        Member(ArgosyClient client, String name) {
            this.name = name;
            this.consumer = client.pullConsumer("group").rebalanceListener(this).build();
            consumer.subscribe(TOPIC);
            this.thread = new Thread(this::run, name);
            thread.start();
        }

        private void run() {
            try (consumer) {
                while (!closing) {
                    for (ReceivedMessage message : consumer.poll(Duration.ofMillis(50))) {
                        if (!equals(ownersByQueue.get(message.queue()))) {
                            problems.add(name + " got a message of " + message.queue() + ", which is not its own");
                        }
                        receivedMessages.add(new String(message.body(), UTF_8));
                    }
                }
            } catch (ArgosyException e) {
                problems.add(name + ": " + e);
            }
        }

        @Override
        public void assigned(Set<QueueRef> queues) {
            for (QueueRef queue : queues) {
                Member other = ownersByQueue.putIfAbsent(queue, this);
                if (other != null) {
                    problems.add(name + " got " + queue + " while " + other.name + " reads it");
                }
            }
        }

        @Override
        public void revoked(Set<QueueRef> queues) {
            revokedCount.addAndGet(queues.size());
            queues.forEach(queue -> ownersByQueue.remove(queue, this));
        }

        long assignedQueueCount() {
            return ownersByQueue.values().stream().filter(this::equals).count();
        }

        @Override
        public void close() {
            closing = true;
            join(thread);
        }
    }

    @Test
    void everyMessageIsConsumedWhileAMemberJoinsAndLeaves() throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 1);
                ArgosyClient client = cluster.client();
                BackgroundSender sending = new BackgroundSender(client)) {
            await().until(() -> !sentMessages.isEmpty());
            try (Member first = new Member(client, "first")) {
                await().until(() -> first.assignedQueueCount() == QUEUES);
                try (Member second = new Member(client, "second")) {
                    awaitAssignedQueueCounts(first, 4, second, 4);
                }
                await().until(() -> first.assignedQueueCount() == QUEUES);
                sending.stop();
                await().until(() -> receivedMessages.containsAll(sentMessages));
                assertThat(first.revokedCount).hasValue(4);
            }
        }
        assertThat(problems).isEmpty();
    }

    @Test
    @LongRun
    void everyMessageIsConsumedDespiteRebalancesAndLeaderFailures() throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 3);
                ArgosyClient client = cluster.client();
                BackgroundSender sending = new BackgroundSender(client)) {
            await().until(() -> !sentMessages.isEmpty());
            try (Member first = new Member(client, "first")) {
                await().until(() -> first.assignedQueueCount() == QUEUES);
                try (Member second = new Member(client, "second")) {
                    awaitAssignedQueueCounts(first, 4, second, 4);
                    assertThat(first.revokedCount.get() + second.revokedCount.get())
                            .isEqualTo(4);

                    // They lose no more than the third gets, and get that back.
                    try (Member third = new Member(client, "third")) {
                        await().until(() -> third.assignedQueueCount() == 2 && ownersByQueue.size() == QUEUES);
                    }
                    awaitAssignedQueueCounts(first, 4, second, 4);
                    assertThat(first.revokedCount.get() + second.revokedCount.get())
                            .isEqualTo(6);

                    acquireQueuesAndStopResponding(cluster.broker(cluster.awaitLeader()));
                    awaitAssignedQueueCounts(first, 4, second, 4);
                    assertThat(first.revokedCount.get() + second.revokedCount.get())
                            .isEqualTo(8);

                    int sentBefore = sentMessages.size();
                    cluster.stopBroker(cluster.awaitLeader());
                    await().until(() -> sentMessages.size() > sentBefore + MESSAGES_PER_SECOND / 2
                            && receivedMessages.containsAll(sentMessages));
                    assertThat(first.revokedCount.get() + second.revokedCount.get())
                            .isEqualTo(8);
                }
                await().until(() -> first.assignedQueueCount() == QUEUES);
                sending.stop();
                await().until(() -> receivedMessages.containsAll(sentMessages));
            }
        }
        assertThat(problems).isEmpty();
    }

    private static void join(Thread thread) {
        await().until(() -> !thread.isAlive());
    }

    private void awaitAssignedQueueCounts(Member first, int queuesOfFirst, Member second, int queuesOfSecond) {
        await().until(() ->
                first.assignedQueueCount() == queuesOfFirst && second.assignedQueueCount() == queuesOfSecond);
    }

    /** Acts as a partitioned member: the others must release queues for it, and it sends nothing more. */
    private static void acquireQueuesAndStopResponding(Broker broker) throws InterruptedException {
        ManagedChannel channel = ManagedChannelBuilder.forAddress(
                        broker.clientAddress().host(), broker.clientAddress().port())
                .usePlaintext()
                .build();
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER), "silent");
        try {
            List<Integer> queues = new ArrayList<>();
            for (int sequence = 1; queues.isEmpty(); sequence++) {
                ShareQueuesResponse response = CallsGrpc.newBlockingStub(channel)
                        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                        .withDeadlineAfter(60, TimeUnit.SECONDS)
                        .shareQueues(ShareQueuesRequest.newBuilder()
                                .setGroup("group")
                                .setTopic(TOPIC)
                                .setMember("silent")
                                .setSequence(sequence)
                                .setWaitMillis(2_000)
                                .build());
                assertOk(response.getStatus());
                queues.addAll(response.getQueuesList());
            }
        } finally {
            channel.shutdownNow();
            assertThat(channel.awaitTermination(60, TimeUnit.SECONDS)).isTrue();
        }
    }

    /** Sends to all queues in turn until it is closed. */
    private final class BackgroundSender implements AutoCloseable {

        private final Producer producer;
        private final Thread thread = new Thread(this::run, "sending");
        private volatile boolean closed;

        BackgroundSender(ArgosyClient client) {
            producer = client.producer().build();
            thread.start();
        }

        private void run() {
            for (int i = 0; !closed; i++) {
                String body = Integer.toString(i);
                producer.send(Message.builder(TOPIC, body.getBytes(UTF_8))
                        .queueIndex(i % QUEUES)
                        .build());
                sentMessages.add(body);
                LockSupport.parkNanos(
                        TimeUnit.SECONDS.toNanos(1) / MESSAGES_PER_SECOND); // Others need the machine too.
            }
        }

        void stop() {
            closed = true;
            join(thread);
        }

        @Override
        public void close() {
            stop();
            producer.close();
        }
    }
}
