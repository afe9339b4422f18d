package io.argosy.chaos;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The quick start demo: sends messages with the RocketMQ gRPC client, kills the leader with SIGKILL partway through,
 * and then receives all acknowledged messages. Exits with code 0 only if no send failed and no message was lost.
 */
@Command(name = "quickstart", mixinStandardHelpOptions = true)
public final class Quickstart implements Callable<Integer> {

    private static final String TOPIC = "quickstart";
    private static final List<Integer> REPLICAS = List.of(1, 2, 3);
    private static final int BATCH_SIZE = 32;
    private static final Duration RECEIVE_WAIT_MAX = Duration.ofMinutes(2);

    /**
     * Concurrent requests share network writes and fsyncs. Their number grows gradually, because servers that have just
     * started would reject the maximum as an overload.
     */
    private static final int IN_FLIGHT_MIN = 96;

    private static final int IN_FLIGHT_MAX = 256;
    private static final int SENDS_PER_INCREASE = 16;

    @Option(names = "--home", required = true, description = "Source checkout")
    private Path home = Path.of(".");

    @Option(names = "--dir", required = true, description = "Directory for the cluster")
    private Path folder = Path.of("data");

    @Option(
            names = "--base-port",
            description = "First port of the cluster; 0 uses the default ports",
            defaultValue = "0")
    private int basePort;

    @Option(names = "--messages", defaultValue = "10000")
    private int messages;

    private final Set<String> ackedMessages = ConcurrentHashMap.newKeySet();
    private final AtomicInteger failedSends = new AtomicInteger();
    private final AtomicInteger completedSends = new AtomicInteger();
    private final AckTimestampRecorder acks = new AckTimestampRecorder();
    private int duplicates;

    public static void main(String[] args) {
        System.exit(new CommandLine(new Quickstart()).execute(args));
    }

    @Override
    public Integer call() throws Exception {
        // The caller started the cluster, and the cluster keeps running after the demo.
        ProcessCluster cluster = new ProcessCluster(home, folder, basePort, REPLICAS.size(), Map.of());
        String run = Long.toString(System.currentTimeMillis(), 36);
        RocketMqClientFactory client = new RocketMqClientFactory(cluster.endpoints(), true);
        int leaderBefore = cluster.leader().orElseThrow(() -> new IllegalStateException("there is no leader"));

        CompletableFuture<Void> third = new CompletableFuture<>();
        long startNanos;
        long killNanos;
        int leaderAfter;
        long sentNanos;
        try (Producer producer = client.producer(TOPIC)) {
            print(
                    "==> sending %,d messages with the RocketMQ gRPC client; replica %d is the leader",
                    messages, leaderBefore);
            startNanos = System.nanoTime();
            CompletableFuture<Void> sends = CompletableFuture.runAsync(() -> send(producer, run, third));
            CompletableFuture.anyOf(third, sends).join();
            killNanos = System.nanoTime();
            cluster.kill(leaderBefore);
            print("==> %s replica %d killed with SIGKILL", elapsedText(startNanos, killNanos), leaderBefore);
            leaderAfter = cluster.awaitReadyLeader(REPLICAS);
            print("==> %s replica %d is the leader", elapsedText(startNanos, System.nanoTime()), leaderAfter);
            sends.join();
            sentNanos = System.nanoTime();
        }
        print("==> %s all sent; restarting replica %d", elapsedText(startNanos, sentNanos), leaderBefore);
        cluster.restart(leaderBefore);
        PollingWaiter.await("the restarted replica has caught up", () -> cluster.isReady(leaderBefore));
        print("==> %s replica %d has restarted; receiving", elapsedText(startNanos, System.nanoTime()), leaderBefore);

        Set<String> received = receive(client, run);
        long lost =
                ackedMessages.stream().filter(body -> !received.contains(body)).count();

        System.out.println();
        print("  leader before / after the kill     replica %d / replica %d", leaderBefore, leaderAfter);
        print(
                "  longest gap in acknowledgements    %,d ms",
                TimeUnit.NANOSECONDS.toMillis(acks.longestGapNanos(killNanos, sentNanos)));
        print("  sent                               %,d", messages);
        print("  acknowledged                       %,d", ackedMessages.size());
        print("  failed                             %,d", failedSends.get());
        print("  received                           %,d", received.size());
        print("  received more than once            %,d", duplicates);
        print("  lost                               %,d", lost);
        System.out.println();
        return lost == 0 && failedSends.get() == 0 ? 0 : 1;
    }

    /** Returns when every send has ended, and completes {@code third} when a third of them have. */
    private void send(Producer producer, String run, CompletableFuture<Void> third) {
        Queue<CompletableFuture<?>> inFlight = new ArrayDeque<>();
        for (int i = 0; i < messages; i++) {
            String body = run + "-" + i;
            inFlight.add(producer.sendAsync(RocketMqClientFactory.message(TOPIC, body))
                    .thenRun(() -> {
                        acks.record(System.nanoTime());
                        ackedMessages.add(body);
                    })
                    .exceptionally(failure -> {
                        failedSends.incrementAndGet();
                        print("    send failed: %s", Objects.requireNonNullElse(failure.getCause(), failure));
                        return null;
                    })
                    .thenRun(() -> reportProgress(third)));
            awaitAllBut(Math.min(IN_FLIGHT_MAX, IN_FLIGHT_MIN + i / SENDS_PER_INCREASE), inFlight);
        }
        awaitAllBut(0, inFlight);
    }

    private void reportProgress(CompletableFuture<Void> third) {
        int done = completedSends.incrementAndGet();
        if (done >= messages / 3) {
            third.complete(null);
        }
        if (done % 2500 == 0) {
            print("    sent %,d of %,d", done, messages);
        }
    }

    private static void awaitAllBut(int newest, Queue<CompletableFuture<?>> inFlight) {
        while (inFlight.size() > newest) {
            inFlight.remove().join();
        }
    }

    private Set<String> receive(RocketMqClientFactory client, String run) throws Exception {
        Set<String> received = ConcurrentHashMap.newKeySet();
        long deadline = System.nanoTime() + RECEIVE_WAIT_MAX.toNanos();
        try (SimpleConsumer consumer = client.simpleConsumer("quickstart-" + run, TOPIC, Duration.ofSeconds(5))) {
            Queue<CompletableFuture<?>> inFlight = new ArrayDeque<>();
            int shown = 0;
            while (!received.containsAll(ackedMessages) && System.nanoTime() - deadline < 0) {
                // A receive request that finds no message would wait.
                int requests =
                        Math.max(1, Math.min(IN_FLIGHT_MAX, ackedMessages.size() - received.size()) / BATCH_SIZE);
                List<CompletableFuture<List<MessageView>>> batches = Stream.generate(
                                () -> consumer.receiveAsync(BATCH_SIZE, Duration.ofSeconds(30)))
                        .limit(requests)
                        .toList();
                for (CompletableFuture<List<MessageView>> batch : batches) {
                    for (MessageView view : batch.join()) {
                        String body = RocketMqClientFactory.bodyOf(view);
                        // Ignore messages that earlier runs left in the topic.
                        if (body.startsWith(run) && !received.add(body)) {
                            duplicates++;
                        }
                        inFlight.add(consumer.ackAsync(view));
                    }
                }
                awaitAllBut(0, inFlight);
                if (received.size() / 2500 > shown) {
                    shown = received.size() / 2500;
                    print("    received %,d of %,d", received.size(), ackedMessages.size());
                }
            }
        }
        return received;
    }

    private static String elapsedText(long startNanos, long nowNanos) {
        return String.format(Locale.ROOT, "%.1f s:", (nowNanos - startNanos) / 1e9);
    }

    private static void print(String format, Object... arguments) {
        System.out.printf(Locale.ROOT, format + "%n", arguments);
    }
}
