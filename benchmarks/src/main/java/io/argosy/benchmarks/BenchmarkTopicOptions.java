package io.argosy.benchmarks;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import picocli.CommandLine.Option;

/** The command-line options for a benchmark's topics, queues and message size. */
final class BenchmarkTopicOptions {

    @Option(
            names = "--topic",
            description = "Topic to create for the run and delete afterwards (default: a generated name)")
    private String topic = "bench-" + Long.toString(System.currentTimeMillis(), 36);

    @Option(
            names = "--topics",
            defaultValue = "1",
            description = "Number of topics, used in round-robin order (default: 1)")
    private int topics;

    @Option(names = "--queues", defaultValue = "4", description = "Number of queues per topic (default: 4)")
    private int queues;

    @Option(
            names = "--every-queue",
            description = "Send to all queues in round-robin order, instead of letting the client choose the queue")
    private boolean sendsToEveryQueue;

    @Option(names = "--size", defaultValue = "1024", description = "Body size in bytes (default: 1024)")
    private int sizeBytes;

    SendTargetSelector sendTargetSelector() {
        List<String> numbered =
                IntStream.range(0, topics).mapToObj(i -> topic + "-" + i).toList();
        return new SendTargetSelector(topics == 1 ? List.of(topic) : numbered, queues, sendsToEveryQueue);
    }

    int sizeBytes() {
        return sizeBytes;
    }

    Map<String, String> parameters() {
        Map<String, String> parameters = new TreeMap<>();
        parameters.put("topics", Integer.toString(topics));
        parameters.put("queues", Integer.toString(queues));
        parameters.put("everyQueue", Boolean.toString(sendsToEveryQueue));
        parameters.put("bodyBytes", Integer.toString(sizeBytes));
        return parameters;
    }
}
