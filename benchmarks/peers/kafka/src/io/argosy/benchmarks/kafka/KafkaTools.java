package io.argosy.benchmarks.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.benchmarks.Driver;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.tools.ConsumerPerformance;
import org.apache.kafka.tools.ProducerPerformance;
import org.apache.kafka.tools.ShareConsumerPerformance;

/** Runs Kafka's performance tools in this JVM, so that they stay JIT-compiled between runs. Not thread-safe. */
record KafkaTools(Driver.Setup setup, ShareGroupFactory shareGroups) implements Driver.Tools {
    private static final int PAYLOADS = 1024;
    private static final String TIME_FORMAT = "yyyy-MM-dd'T'HH:mm:ss.SSSXXX";
    private static final Pattern SHARE_PROGRESS = Pattern.compile(
            ", (?<time>\\S+T\\S+)(?:, [\\d.]+){3}, (?<count>\\d+), \\d+ for share consumer (?<consumer>\\d)");

    interface ShareGroupFactory {
        /** Returns the name of a new share group that starts at {@code earliest} or {@code latest}. */
        String create(String start) throws Exception;
    }

    private interface Tool {
        void main(String[] arguments) throws Exception;
    }

    @Override
    public double produce(String topic, int bodyBytes, long messages, long leadInMessages) throws Exception {
        // With --record-size, the tool would spend most of its time on generating random bytes.
        Path payloads = Files.write(Files.createTempFile("payloads", ".txt"), randomLines(bodyBytes));
        try {
            List<String> arguments = new ArrayList<>(List.of(
                    "--bootstrap-server=" + setup.endpoints(),
                    "--topic=" + topic,
                    "--num-records=" + messages,
                    "--warmup-records=" + leadInMessages,
                    "--payload-file=" + payloads,
                    "--throughput=-1",
                    "--command-property",
                    "acks=all",
                    "linger.ms=" + setup.option("lingerMillis", 5),
                    "batch.size=" + setup.option("batchBytes", 16_384),
                    "buffer.memory=" + setup.option("bufferBytes", 32 << 20),
                    "compression.type=" + setup.option("compression", "none")));
            if (setup.option("transactionMillis", 0) > 0) {
                arguments.add("--transaction-duration-ms=" + setup.option("transactionMillis", 0));
            }
            List<String> lines = run(ProducerPerformance::main, arguments.toArray(String[]::new));
            if (lines.stream().noneMatch(line -> line.startsWith(messages + " records sent"))) {
                throw new IllegalStateException("not all of " + messages + " records were acknowledged: " + lines);
            }
            return Double.parseDouble(lines.get(lines.size() - 1).replaceFirst(".* (\\S+) records/sec.*", "$1"));
        } finally {
            Files.delete(payloads);
        }
    }

    private static byte[] randomLines(int lineBytes) {
        SplittableRandom random = new SplittableRandom(0);
        byte[] text = new byte[PAYLOADS * (lineBytes + 1)];
        for (int i = 0; i < text.length; i++) {
            text[i] = (byte) (i % (lineBytes + 1) == lineBytes ? '\n' : random.nextInt('A', 'Z' + 1));
        }
        return text;
    }

    /** The rate covers the time from the first group's join to the last group's end, because groups can start apart. */
    @Override
    public double consume(String topic, long messages) throws Exception {
        int shareConsumers = setup.option("shareConsumers", 0);
        if (shareConsumers > 0) {
            return consumeShared(topic, messages, shareConsumers);
        }
        int groups = setup.option("consumerGroups", 1);
        List<String> lines = run(
                arguments -> consumeInNewGroups(groups, arguments),
                "--bootstrap-server=" + setup.endpoints(),
                "--topic=" + topic,
                "--num-records=" + messages,
                "--date-format=" + TIME_FORMAT);
        String header = lines.get(0);
        List<String> columns = List.of(header.split(", "));
        List<String> results =
                lines.stream().filter(line -> !line.equals(header)).toList();
        if (results.size() != groups) {
            throw new IllegalStateException("expected one result for each of " + groups + " groups: " + lines);
        }
        long received = 0;
        long firstJoinMillis = Long.MAX_VALUE;
        long lastEndMillis = Long.MIN_VALUE;
        for (String result : results) {
            String[] values = result.split(", ");
            long receivedByGroup = Long.parseLong(values[columns.indexOf("data.consumed.in.nMsg")]);
            if (receivedByGroup < messages) {
                throw new IllegalStateException("not all of " + messages + " records were read: " + lines);
            }
            long endMillis = OffsetDateTime.parse(values[columns.indexOf("end.time")])
                    .toInstant()
                    .toEpochMilli();
            long fetchMillis = Long.parseLong(values[columns.indexOf("fetch.time.ms")]);
            received += receivedByGroup;
            firstJoinMillis = Math.min(firstJoinMillis, endMillis - fetchMillis);
            lastEndMillis = Math.max(lastEndMillis, endMillis);
        }
        return received * 1000.0 / (lastEndMillis - firstJoinMillis);
    }

    /** Runs one ConsumerPerformance for each group, all at once. */
    private static void consumeInNewGroups(int groups, String[] sharedArguments) throws Exception {
        List<Callable<Void>> consumers = new ArrayList<>();
        for (int i = 0; i < groups; i++) {
            List<String> arguments = new ArrayList<>(List.of(sharedArguments));
            arguments.add("--group=bench-" + UUID.randomUUID());
            consumers.add(() -> {
                ConsumerPerformance.main(arguments.toArray(String[]::new));
                return null;
            });
        }
        ExecutorService threads = Executors.newFixedThreadPool(groups);
        try {
            for (Future<Void> consumer : threads.invokeAll(consumers)) {
                consumer.get();
            }
        } finally {
            threads.shutdown();
        }
    }

    private double consumeShared(String topic, long messages, int consumers) throws Exception {
        int pollRecords = setup.option("pollRecords", 500);
        List<String> lines = run(
                ShareConsumerPerformance::main,
                "--bootstrap-server=" + setup.endpoints(),
                "--topic=" + topic,
                "--group=" + shareGroups.create("earliest"),
                "--num-records=" + messages,
                "--threads=" + consumers,
                "--fetch-size=" + Math.max(1 << 20, pollRecords * 2048),
                "--socket-buffer-size=-1",
                "--command-property=max.poll.records=" + pollRecords,
                "--timeout=60000",
                "--show-detailed-stats",
                "--reporting-interval=50",
                "--date-format=" + TIME_FORMAT);
        if (lines.stream().anyMatch(line -> line.startsWith("WARNING"))) {
            throw new IllegalStateException("not all of " + messages + " records were read; see the client's log");
        }
        return rateAfterLastJoin(String.join("\n", lines), consumers);
    }

    /** Uses the progress reports, because the tool's own result includes the time that its consumers take to join. */
    private static double rateAfterLastJoin(String output, int consumers) {
        Map<String, NavigableMap<Long, Long>> countsByConsumer = new HashMap<>();
        Matcher report = SHARE_PROGRESS.matcher(output);
        while (report.find()) {
            long millis = OffsetDateTime.parse(report.group("time")).toInstant().toEpochMilli();
            countsByConsumer
                    .computeIfAbsent(report.group("consumer"), consumer -> new TreeMap<>())
                    .put(millis, Long.parseLong(report.group("count")));
        }
        long startMillis = Long.MIN_VALUE;
        long endMillis = Long.MIN_VALUE;
        for (NavigableMap<Long, Long> counts : countsByConsumer.values()) {
            startMillis = Math.max(startMillis, counts.firstKey());
            endMillis = Math.max(endMillis, counts.lastKey());
        }
        if (countsByConsumer.size() < consumers || startMillis == endMillis) {
            throw new IllegalStateException(
                    "the read ended before all " + consumers + " consumers had received records");
        }
        long received = 0;
        for (NavigableMap<Long, Long> counts : countsByConsumer.values()) {
            received += counts.lastEntry().getValue()
                    - counts.floorEntry(startMillis).getValue();
        }
        return received * 1000.0 / (endMillis - startMillis);
    }

    /** Returns the tool's output, and copies it to the log. */
    private static List<String> run(Tool tool, String... arguments) throws Exception {
        Locale.setDefault(Locale.Category.FORMAT, Locale.ROOT);
        PrintStream original = System.out;
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        System.setOut(new PrintStream(output, true, UTF_8));
        try {
            tool.main(arguments);
        } finally {
            System.setOut(original);
            output.writeTo(System.err);
        }
        return output.toString(UTF_8).lines().toList();
    }
}
