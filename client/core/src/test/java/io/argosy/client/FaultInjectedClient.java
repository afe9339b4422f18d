package io.argosy.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.client.sim.FaultInjector;
import io.argosy.client.sim.SimulatedCluster;
import io.argosy.client.sim.SimulatedExecutor;
import io.argosy.client.sim.SimulatedGroup;
import io.argosy.client.sim.SimulatedNetwork;
import io.argosy.client.sim.StoredLog.StoredMessage;
import io.argosy.client.sim.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** A simulated client with a producer and one consumer of each kind, all of which run continuously. */
@SuppressWarnings("FutureReturnValueIgnored") // whenComplete at the end of a chain takes both outcomes.
final class FaultInjectedClient {

    static final String TOPIC = "t";
    static final int QUEUE_COUNT = 4;
    private static final Duration SEND_INTERVAL = Duration.ofMillis(100);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    final VirtualTime time = new VirtualTime();
    final Random random;
    final SimulatedNetwork network;
    final SimulatedGroup group;
    final Duration deliveryTimeout;
    final List<SendRecord> sendRecords = new ArrayList<>();
    final Set<SendRecord> pendingSends = new LinkedHashSet<>();
    private final long[] newestStoredNanos = new long[QUEUE_COUNT];
    final List<List<String>> pulledBodies = new ArrayList<>();
    final List<List<String>> filteredBodies = new ArrayList<>();
    final Set<String> pushedBodies = new HashSet<>();
    final Set<String> receivedBodies = new HashSet<>();

    private final ArgosyClient client;
    private final Producer producer;
    private boolean sending = true;

    FaultInjectedClient(long seed) {
        this.random = new Random(seed);
        this.network = new SimulatedNetwork(time, random);
        SimulatedCluster cluster = new SimulatedCluster(network);
        this.group = cluster.createBrokerGroup("g1", 3);
        cluster.createTopic(TOPIC, QUEUE_COUNT);
        cluster.createTopic("idle", 1);
        this.deliveryTimeout = Duration.ofSeconds(5 + random.nextInt(25));
        this.client = SimulatedClients.connect(TOPIC, time, network, random);
        this.producer = client.producer()
                .deliveryTimeout(deliveryTimeout)
                .buffer(64 << 20, Duration.ZERO)
                .linger(Duration.ofMillis(random.nextInt(3)))
                .build();
        for (int queue = 0; queue < QUEUE_COUNT; queue++) {
            pulledBodies.add(new ArrayList<>());
            filteredBodies.add(new ArrayList<>());
            sendRepeatedly(queue, 0);
        }
        startPullConsumer(client.pullConsumer("pull"), pulledBodies);
        startPullConsumer(client.pullConsumer("filtered").filter(Filter.sql("a > 1")), filteredBodies);
        client.pushConsumer("push")
                .subscribe(TOPIC)
                .subscribe("idle")
                .cache(20 + random.nextInt(100), 100 + random.nextInt(1000))
                .threads(new SimulatedExecutor(time, () -> random.nextInt(3_000_000)))
                .listener(message -> {
                    pushedBodies.add(bodyText(message));
                    return ConsumeResult.SUCCESS;
                })
                .build();
        receive(client.simpleConsumer("simple")
                .subscribe(TOPIC)
                .awaitDuration(Duration.ofSeconds(5))
                .build());
    }

    private static String bodyText(ReceivedMessage message) {
        return new String(message.body(), UTF_8);
    }

    private void sendRepeatedly(int queue, int number) {
        if (sending) {
            send(queue, queue + "/" + number);
            time.schedule(SEND_INTERVAL.toNanos(), () -> sendRepeatedly(queue, number + 1));
        }
    }

    private void send(int queue, String body) {
        SendRecord message = new SendRecord(queue, body, time.nanoTime(), this::onOutcome);
        sendRecords.add(message);
        pendingSends.add(message);
        producer.sendAsync(
                Message.builder(TOPIC, body.getBytes(UTF_8)).queueIndex(queue).build(), message);
    }

    private void onOutcome(SendRecord message) {
        if (message.receipt != null) {
            newestStoredNanos[message.orderingKey] = message.sentAtNanos;
        }
        pendingSends.remove(message);
        // Some applications send the next message from the callback.
        if (sending && random.nextInt(20) == 0) {
            send(message.orderingKey, message.body + "+");
        }
    }

    private void startPullConsumer(PullConsumer.Builder builder, List<List<String>> into) {
        PullConsumer consumer = builder.longPolling(Duration.ofSeconds(2)).build();
        for (int queue = 0; queue < QUEUE_COUNT; queue++) {
            consumer.assign(new QueueRef(TOPIC, "g1", queue), 0);
        }
        time.schedulePeriodic(POLL_INTERVAL.toNanos(), () -> {
            List<ReceivedMessage> messages = consumer.poll(Duration.ZERO);
            while (!messages.isEmpty()) {
                messages.forEach(message -> into.get(message.queue().queueId()).add(bodyText(message)));
                messages = consumer.poll(Duration.ZERO);
            }
        });
    }

    private void receive(SimpleConsumer consumer) {
        consumer.startReceive(32, Duration.ofSeconds(30)).result.whenComplete((messages, failure) -> {
            if (failure == null) {
                messages.forEach(message -> receivedBodies.add(bodyText(message)));
                consumer.acknowledge(messages);
            }
            time.schedule(POLL_INTERVAL.toNanos(), () -> receive(consumer));
        });
    }

    void injectFaults() {
        FaultInjector.runWithFaults(group, Duration.ofSeconds(2 + random.nextInt(12)));
    }

    /** Whether every queue has taken a message that was sent after the time. */
    boolean everyQueueStoredMessageSince(long nanos) {
        return Arrays.stream(newestStoredNanos).allMatch(newest -> newest >= nanos);
    }

    boolean allConsumersReceived(int messages) {
        return pushedBodies.size() == messages
                && receivedBodies.size() == messages
                && pulledBodies.stream().mapToInt(List::size).sum() >= messages
                && filteredBodies.stream().mapToInt(List::size).sum() >= messages;
    }

    void stopSending() {
        sending = false;
    }

    List<StoredMessage> storedMessages(int queue) {
        return group.log().queueMessages(TOPIC, queue);
    }
}
