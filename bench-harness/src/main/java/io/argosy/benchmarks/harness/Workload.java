package io.argosy.benchmarks.harness;

import io.argosy.benchmarks.Driver;
import io.argosy.benchmarks.LoadGenerator;
import io.argosy.benchmarks.SendTargetSelector;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The messages that a {@link LoadWorker} sends, and the client that sends them.
 *
 * @param driver name of the client's {@link Driver.Provider}
 * @param options driver options
 * @param everyQueue true to send to all queues in round-robin order, false to let the client choose
 * @param ratePerSecond 0 to send at maximum speed
 * @param inFlight maximum number of unacknowledged messages; 0 leaves the limit to the client
 */
record Workload(
        String driver,
        Map<String, String> options,
        String topic,
        int queues,
        boolean everyQueue,
        int bodyBytes,
        int ratePerSecond,
        int threads,
        int inFlight) {

    private static final int KIB = 1024;

    Workload {
        options = Map.copyOf(options);
    }

    /** Returns a workload in which one thread sends 1 KiB messages at full speed, to queues the client chooses. */
    static Workload of(String driver, Map<String, String> options, String topic, int queues) {
        return new Workload(driver, options, topic, queues, false, KIB, 0, 1, 0);
    }

    Workload withTopic(String name) {
        return new Workload(driver, options, name, queues, everyQueue, bodyBytes, ratePerSecond, threads, inFlight);
    }

    Workload withOption(String name, String value) {
        Map<String, String> all = new HashMap<>(options);
        all.put(name, value);
        return new Workload(driver, all, topic, queues, everyQueue, bodyBytes, ratePerSecond, threads, inFlight);
    }

    Workload withBodyBytes(int bytes) {
        return new Workload(driver, options, topic, queues, everyQueue, bytes, ratePerSecond, threads, inFlight);
    }

    Workload withRate(int perSecond) {
        return new Workload(driver, options, topic, queues, everyQueue, bodyBytes, perSecond, threads, inFlight);
    }

    Workload withConcurrency(int senders, int messages) {
        return new Workload(driver, options, topic, queues, everyQueue, bodyBytes, ratePerSecond, senders, messages);
    }

    /** Lowers the limit of messages in flight. A limit that is left to the client stays so. */
    Workload withInFlightAtMost(int messages) {
        return withConcurrency(threads, Math.min(inFlight, messages));
    }

    Workload toEveryQueue() {
        return new Workload(driver, options, topic, queues, true, bodyBytes, ratePerSecond, threads, inFlight);
    }

    /** Returns whether a consumer receives and acknowledges the messages while they are being sent. */
    boolean hasConsumer() {
        return options.containsKey("consumer");
    }

    /** Returns whether {@link Driver.Tools} replace the load generator in measurements. */
    boolean usesTools() {
        return options.containsKey("tools");
    }

    /** Returns how many consumer groups of {@link Driver.Tools} read a backlog at once. */
    int consumerGroups() {
        return Integer.parseInt(options.getOrDefault("consumerGroups", "1"));
    }

    /** Returns whether {@link Driver.Tools} read a backlog in a share group. */
    boolean hasShareConsumers() {
        return options.containsKey("shareConsumers");
    }

    LoadGenerator.LoadProfile profile() {
        SendTargetSelector target = new SendTargetSelector(List.of(topic), queues, everyQueue);
        return new LoadGenerator.LoadProfile(target, bodyBytes, ratePerSecond, threads, inFlight, hasConsumer(), 0);
    }
}
