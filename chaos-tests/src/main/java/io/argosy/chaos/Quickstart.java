package io.argosy.chaos;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.client.apis.ClientException;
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
    private static final int SENDERS = 8;
    private static final Duration NEW_LEADER_WAIT_MAX = Duration.ofSeconds(30);
    private static final Duration RECEIVE_WAIT_MAX = Duration.ofMinutes(2);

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
        ProcessCluster cluster = new ProcessCluster(home, folder, basePort, 3, Map.of());
        String run = Long.toString(System.currentTimeMillis(), 36);
        RocketMqClientFactory client = new RocketMqClientFactory(cluster.endpoints(), true);
        int leaderBefore = cluster.leader().orElseThrow(() -> new IllegalStateException("there is no leader"));

        print(
                "==> sending %,d messages with the RocketMQ gRPC client; replica %d is the leader",
                messages, leaderBefore);
        long startNanos = System.nanoTime();
        CountDownLatch third = new CountDownLatch(messages / 3);
        AtomicInteger next = new AtomicInteger();
        ExecutorService senders = Executors.newFixedThreadPool(SENDERS);
        long killNanos;
        int leaderAfter;
        long sentNanos;
        try (Producer producer = client.producer(TOPIC)) {
            for (int i = 0; i < SENDERS; i++) {
                senders.execute(() -> send(producer, run, next, third));
            }
            third.await();
            killNanos = System.nanoTime();
            cluster.kill(leaderBefore);
            print("==> %s replica %d killed with SIGKILL", elapsedText(startNanos, killNanos), leaderBefore);
            leaderAfter = awaitNewLeader(cluster, leaderBefore);
            print("==> %s replica %d is the leader", elapsedText(startNanos, System.nanoTime()), leaderAfter);
            senders.shutdown();
            senders.awaitTermination(5, TimeUnit.MINUTES);
            sentNanos = System.nanoTime();
        } finally {
            senders.shutdownNow();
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

    private void send(Producer producer, String run, AtomicInteger next, CountDownLatch third) {
        for (int i = next.getAndIncrement(); i < messages; i = next.getAndIncrement()) {
            String body = run + "-" + i;
            try {
                producer.send(RocketMqClientFactory.message(TOPIC, body));
                acks.record(System.nanoTime());
                ackedMessages.add(body);
            } catch (ClientException | RuntimeException e) {
                failedSends.incrementAndGet();
                print("    send failed: %s", e);
            }
            third.countDown();
            int done = completedSends.incrementAndGet();
            if (done % 2500 == 0) {
                print("    sent %,d of %,d", done, messages);
            }
        }
    }

    private int awaitNewLeader(ProcessCluster cluster, int old) {
        long deadline = System.nanoTime() + NEW_LEADER_WAIT_MAX.toNanos();
        while (System.nanoTime() - deadline < 0) {
            var leader = cluster.leader();
            if (leader.isPresent() && leader.getAsInt() != old) {
                return leader.getAsInt();
            }
        }
        throw new IllegalStateException("no new leader within " + NEW_LEADER_WAIT_MAX.toSeconds() + " s");
    }

    private Set<String> receive(RocketMqClientFactory client, String run) throws Exception {
        Set<String> received = ConcurrentHashMap.newKeySet();
        long deadline = System.nanoTime() + RECEIVE_WAIT_MAX.toNanos();
        try (SimpleConsumer consumer = client.simpleConsumer("quickstart-" + run, TOPIC, Duration.ofSeconds(5))) {
            int shown = 0;
            while (!received.containsAll(ackedMessages) && System.nanoTime() - deadline < 0) {
                List<CompletableFuture<Void>> confirmed = new ArrayList<>();
                for (MessageView view : consumer.receive(32, Duration.ofSeconds(30))) {
                    String body = StandardCharsets.UTF_8.decode(view.getBody()).toString();
                    // Ignore messages that earlier runs left in the topic.
                    if (body.startsWith(run) && !received.add(body)) {
                        duplicates++;
                    }
                    confirmed.add(consumer.ackAsync(view));
                }
                confirmed.forEach(CompletableFuture::join);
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
