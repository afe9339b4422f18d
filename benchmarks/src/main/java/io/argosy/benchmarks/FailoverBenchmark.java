package io.argosy.benchmarks;

import io.argosy.benchmarks.Driver.Sender;
import java.io.Closeable;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Kills the leader while a producer sends one message at a time and retries each until it is acknowledged. Reports the
 * longest gap between acknowledgments, and reads the topic back to count lost and duplicated messages. SIGKILL leaves
 * the page cache intact, so this tests availability and not power loss.
 */
final class FailoverBenchmark {

    private static final int BODY_BYTES = 32;
    private static final double STEADY_STATE_SECONDS = 6;
    /** An outage is over once acknowledgments have arrived for this many consecutive seconds. */
    private static final int STABLE_SECONDS_FOR_RECOVERY = 5;

    private static final double OUTAGE_SECONDS_MAX = 120;
    private static final double REJOIN_SECONDS = 15;
    private static final Duration READ_BACK_IDLE_TIMEOUT = Duration.ofSeconds(8);
    private static final double FIRST_MESSAGE_SECONDS_MAX = 60;
    private static final double READ_BACK_SECONDS_MAX = 180;

    private final BenchmarkContext context;
    private final NodeControlScript nodeControlScript;
    private final LongestAckPauseTracker ackPauseTracker = new LongestAckPauseTracker();
    private final BitSet acknowledgedSequences = new BitSet();
    private final AtomicLong errors = new AtomicLong();
    private volatile boolean finished;

    FailoverBenchmark(BenchmarkContext context, NodeControlScript nodeControlScript) {
        this.context = context;
        this.nodeControlScript = nodeControlScript;
    }

    BenchmarkResult run(SendTargetSelector target, int kills) throws Exception {
        context.createTopics(target);
        String topic = target.topic(0);
        List<Double> gapsMillis = new ArrayList<>();
        try (Sender sender = context.driver().sender()) {
            Thread sending = new Thread(() -> send(sender, topic), "bench-sender");
            sending.setDaemon(true);
            sending.start();
            awaitAcknowledgements(context.timing().warmUp().toMillis() / 1e3);
            for (int kill = 1; kill <= kills; kill++) {
                awaitAcknowledgements(STEADY_STATE_SECONDS);
                int leader = context.driver().leader(topic);
                ackPauseTracker.reset();
                nodeControlScript.run("kill", Integer.toString(leader));
                awaitAcknowledgements(STABLE_SECONDS_FOR_RECOVERY);
                double millis = ackPauseTracker.longestNanos() / 1e6;
                gapsMillis.add(millis);
                context.printProgress("kill %d: node %d, longest gap %,.0f ms", kill, leader, millis);
                nodeControlScript.run("restart", Integer.toString(leader));
                DeadlineSleeper.sleepSeconds(REJOIN_SECONDS);
            }
            finished = true;
            sending.join(Duration.ofSeconds((long) OUTAGE_SECONDS_MAX).toMillis());
        }
        MedianAndRange summary = MedianAndRange.of(gapsMillis);
        BenchmarkResult result = new BenchmarkResult().withMetric("gapMedianMillis", summary.median());
        result.withMetric("gapMinMillis", summary.min()).withMetric("gapMaxMillis", summary.max());
        result.withMetric("kills", kills);
        result.withMetric("errors", errors.doubleValue());
        readBackSentMessages(result, topic);
        return result;
    }

    private void send(Sender sender, String topic) {
        for (int number = 0; !finished; number++) {
            byte[] body = new byte[BODY_BYTES];
            ByteBuffer.wrap(body).putLong(number);
            while (!finished && !trySend(sender, topic, body)) {
                DeadlineSleeper.sleepSeconds(0.005);
            }
            if (finished) {
                return;
            }
            ackPauseTracker.onAck(System.nanoTime());
            synchronized (acknowledgedSequences) {
                acknowledgedSequences.set(number);
            }
        }
    }

    private boolean trySend(Sender sender, String topic, byte[] body) {
        try {
            sender.sendAndWait(topic, body);
            return true;
        } catch (Exception e) {
            if (errors.getAndIncrement() == 0) {
                context.printProgress("first error: %s", e);
            }
            return false;
        }
    }

    /** Waits until acknowledgments have arrived in each of the given number of consecutive seconds. */
    private void awaitAcknowledgements(double seconds) {
        long startNanos = System.nanoTime();
        int good = 0;
        while (good < seconds) {
            long before = ackPauseTracker.count();
            DeadlineSleeper.sleepSeconds(1);
            good = ackPauseTracker.count() > before ? good + 1 : 0;
            if (System.nanoTime() - startNanos > OUTAGE_SECONDS_MAX * 1e9) {
                throw new IllegalStateException("no acknowledgements for " + OUTAGE_SECONDS_MAX + " s");
            }
        }
    }

    private void readBackSentMessages(BenchmarkResult result, String topic) throws Exception {
        Map<Long, Integer> seen = new ConcurrentHashMap<>();
        AtomicLong lastNanos = new AtomicLong(System.nanoTime());
        context.printProgress("reading back");
        Closeable consumer = context.driver().consumer(topic, true, body -> {
            seen.merge(body.getLong(body.position()), 1, Integer::sum);
            lastNanos.set(System.nanoTime());
        });
        try {
            double silence = 0;
            long startNanos = System.nanoTime();
            while (silence < (seen.isEmpty() ? FIRST_MESSAGE_SECONDS_MAX : READ_BACK_IDLE_TIMEOUT.toSeconds())
                    && System.nanoTime() - startNanos < READ_BACK_SECONDS_MAX * 1e9) {
                DeadlineSleeper.sleepSeconds(0.5);
                silence = (System.nanoTime() - lastNanos.get()) / 1e9;
            }
        } finally {
            consumer.close();
        }
        long lost = acknowledgedSequences.stream()
                .filter(number -> !seen.containsKey((long) number))
                .count();
        long duplicated = seen.values().stream().filter(times -> times > 1).count();
        result.withMetric("acknowledged", (double) acknowledgedSequences.cardinality());
        result.withMetric("lost", (double) lost);
        result.withMetric("duplicated", (double) duplicated);
    }
}
