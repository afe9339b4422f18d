package io.argosy.chaos.failover;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.failover.ClientAdapter.AsyncSender;
import io.argosy.chaos.failover.ClientAdapter.Ordering;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures the sustainable rate of one client family, offers three times that rate, and then half of it. The messages
 * are large and the replicas get a part of one core, so that the brokers and not the clients are the bottleneck.
 */
@Command(name = "overload")
public final class OverloadRecoveryBenchmark implements Callable<Integer> {

    private static final String TOPIC = "overload";
    private static final int PRODUCERS = 32;
    private static final int BODY_BYTES = 32 << 10;
    private static final int SUSTAINABLE_SENDS_IN_FLIGHT = 96;
    private static final int WARM_UP_SENDS = 6000;
    private static final int WARM_UP_SECONDS_MAX = 60;
    private static final int SUSTAINABLE_SECONDS = 6;
    private static final int OVERLOAD_FACTOR = 3;
    private static final int OVERLOAD_SECONDS = 20;
    private static final int RECOVERY_SECONDS_MAX = 45;
    private static final int RECOVERED_SECONDS = 4;
    private static final double RECOVERED_SHARE = 0.8;
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long TIMELY_NANOS = 3 * SECOND_NANOS;

    /**
     * The sends of one second.
     *
     * @param timely the sends that were acknowledged within 3 seconds
     * @param failed includes the sends that a full client buffer rejected
     */
    record Second(int offered, int acknowledged, int timely, int failed) {}

    /**
     * The result of one overload. Rates are per second, and a recovery time is -1 if there was no recovery.
     *
     * @param goodput the rate of acknowledgements in the second half of the overload, when the queues are full
     * @param seconds every second from the start of the overload
     */
    record Result(
            ClientFamily client,
            long sustainable,
            long offered,
            long goodput,
            int goodputRecoverySeconds,
            int latencyRecoverySeconds,
            List<Second> seconds) {}

    @Mixin
    private ResultFileOptions results = new ResultFileOptions();

    @Option(names = "--client", required = true)
    private ClientFamily family = ClientFamily.ARGOSY;

    private final byte[] body = new byte[BODY_BYTES];
    private final List<AsyncSender> producers = new ArrayList<>();
    private final AtomicInteger inFlight = new AtomicInteger();
    private final AtomicInteger acknowledged = new AtomicInteger();
    private final AtomicInteger timely = new AtomicInteger();
    private final AtomicInteger failed = new AtomicInteger();
    private int sends;
    private long secondStartNanos;

    public static void main(String[] args) {
        // A stack trace for each rejection would make the gRPC clients the bottleneck.
        System.setProperty("rocketmq.log.level", "OFF");
        System.exit(new CommandLine(new OverloadRecoveryBenchmark())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(args));
    }

    @Override
    public Integer call() throws Exception {
        ScriptedCluster cluster = new ScriptedCluster(ScriptedCluster.ARGOSY);
        cluster.start();
        cluster.createTopic(TOPIC, false);
        ClientFactory factory = new ClientFactory(cluster::endpoints, results.directory());
        for (int i = 0; i < PRODUCERS; i++) {
            producers.add(factory.start(family, TOPIC, Ordering.NONE, false, ClientAdapter::asyncProducer));
        }
        secondStartNanos = System.nanoTime();
        int warmUpSends = 0;
        // The compiler counts calls, so a slower client needs more time.
        for (int second = 0; second < WARM_UP_SECONDS_MAX && warmUpSends < WARM_UP_SENDS; second++) {
            warmUpSends +=
                    offer("warm-up", 1, Integer.MAX_VALUE, PRODUCERS).get(0).acknowledged();
        }
        pinToCores(cluster);
        secondStartNanos = System.nanoTime();
        offer("warm-up", 2, Integer.MAX_VALUE, SUSTAINABLE_SENDS_IN_FLIGHT);
        long sustainable = average(
                offer("sustainable", SUSTAINABLE_SECONDS, Integer.MAX_VALUE, SUSTAINABLE_SENDS_IN_FLIGHT),
                Second::acknowledged);
        if (sustainable == 0) {
            throw new IllegalStateException("no send was acknowledged before the overload");
        }
        List<Second> overload = offer("overload", OVERLOAD_SECONDS, OVERLOAD_FACTOR * sustainable, Integer.MAX_VALUE);
        long half = sustainable / 2;
        List<Second> after = new ArrayList<>();
        while (recoverySeconds(after, Second::timely, half) < 0 && after.size() < RECOVERY_SECONDS_MAX) {
            after.addAll(offer("half", 1, half, Integer.MAX_VALUE));
        }
        results.append(
                "overload",
                new Result(
                        family,
                        sustainable,
                        average(overload, Second::offered),
                        average(overload.subList(OVERLOAD_SECONDS / 2, OVERLOAD_SECONDS), Second::acknowledged),
                        recoverySeconds(after, Second::acknowledged, half),
                        recoverySeconds(after, Second::timely, half),
                        Stream.concat(overload.stream(), after.stream()).toList()));
        return 0;
    }

    /**
     * Gives the last core that this process may use to the clients. The replicas share the first one with a busy loop
     * each, which ends with this process. With a whole core, they would need more load than one core of clients can offer.
     */
    private static void pinToCores(ScriptedCluster cluster) throws IOException, InterruptedException {
        String self = Long.toString(ProcessHandle.current().pid());
        String[] cores = ScriptedCluster.run("taskset", "-cp", self)
                .replaceFirst(".* ", "")
                .split("[,-]", -1);
        for (int replica = 1; replica <= 3; replica++) {
            ScriptedCluster.run("taskset", "-acp", cores[0], cluster.pid(replica));
            // Linux divides a core among sessions, and each replica has its own.
            new ProcessBuilder(
                            "setsid", "taskset", "-c", cores[0], "sh", "-c", "while kill -0 " + self + "; do :; done")
                    .start();
        }
        ScriptedCluster.run("taskset", "-acp", cores[cores.length - 1], self);
    }

    private List<Second> offer(String phase, int seconds, long rate, int inFlightMax) {
        List<Second> measured = new ArrayList<>();
        while (measured.size() < seconds) {
            int offered = 0;
            for (long nanos = 0; nanos < SECOND_NANOS; nanos = System.nanoTime() - secondStartNanos) {
                if (offered < rate * nanos / SECOND_NANOS && inFlight.get() < inFlightMax) {
                    send();
                    offered++;
                } else {
                    PollingWaiter.pause(1);
                }
            }
            secondStartNanos += SECOND_NANOS;
            Second second = new Second(offered, acknowledged.getAndSet(0), timely.getAndSet(0), failed.getAndSet(0));
            measured.add(second);
            System.out.printf("%s %-11s %s, %d in flight%n", family, phase, second, inFlight.get());
        }
        return measured;
    }

    private void send() {
        long startNanos = System.nanoTime();
        inFlight.incrementAndGet();
        CompletableFuture<?> sent;
        try {
            sent = producers.get(sends++ % PRODUCERS).send(body);
        } catch (Exception e) {
            sent = CompletableFuture.failedFuture(e);
        }
        var _ = sent.whenComplete((receipt, failure) -> {
            inFlight.decrementAndGet();
            if (failure == null) {
                acknowledged.incrementAndGet();
                timely.addAndGet(System.nanoTime() - startNanos < TIMELY_NANOS ? 1 : 0);
            } else if (failed.getAndIncrement() == 0) {
                System.err.println(Instant.now() + " a send failed: " + failure);
            }
        });
    }

    private static long average(List<Second> seconds, ToIntFunction<Second> count) {
        return Math.round(seconds.stream().mapToInt(count).average().orElseThrow());
    }

    /** Returns the second from which the count has stayed near the offered rate, or -1 if that is too recent. */
    private static int recoverySeconds(List<Second> seconds, ToIntFunction<Second> count, long rate) {
        int start = seconds.size();
        while (start > 0 && count.applyAsInt(seconds.get(start - 1)) >= RECOVERED_SHARE * rate) {
            start--;
        }
        return seconds.size() - start >= RECOVERED_SECONDS ? start : -1;
    }
}
