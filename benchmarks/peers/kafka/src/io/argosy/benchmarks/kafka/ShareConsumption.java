package io.argosy.benchmarks.kafka;

import io.argosy.benchmarks.Driver;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;

/** The client of {@code scripts/bench-share-groups.sh}. Its arguments are the number of rounds, and SYSTEM=ENDPOINTS for each system. */
public final class ShareConsumption {
    private static final String TOPIC = "measured";
    private static final String WARM_UP_TOPIC = "warm-up";
    private static final int BODY_BYTES = 1024;
    private static final long RECORDS = 600_000;

    /** No consumer may reach the end of a partition, where it would wait. */
    private static final long STORED_RECORDS = RECORDS * 3 / 2;

    private static final Map<String, String> PRODUCER_OPTIONS = Map.of("lingerMillis", "20", "batchBytes", "262144");
    private static final List<Workload> WORKLOADS =
            List.of(new Workload(1, 500), new Workload(4, 500), new Workload(1, 5000));

    /** A round has too few requests for the JIT compiler, so each system first serves many small ones from batches of 16 KiB. */
    private static final Workload WARM_UP = new Workload(4, 15);

    private static final long WARM_UP_RECORDS = 300_000;

    private record Workload(int consumers, int maxPollRecords) {}

    private record Row(Workload workload, String system, KafkaTools tools) {
        String title() {
            return system + ", threads=" + workload.consumers + ", max.poll.records=" + workload.maxPollRecords;
        }
    }

    private ShareConsumption() {}

    public static void main(String[] arguments) throws Exception {
        int roundCount = Integer.parseInt(arguments[0]);
        Map<String, KafkaTools> systems = new LinkedHashMap<>();
        for (String argument : List.of(arguments).subList(1, arguments.length)) {
            String[] nameAndEndpoints = argument.split("=", 2);
            var tools = new KafkaTools(new Driver.Setup(nameAndEndpoints[1], PRODUCER_OPTIONS, Optional.empty()));
            tools.produce(TOPIC, BODY_BYTES, STORED_RECORDS, 0);
            new KafkaTools(new Driver.Setup(nameAndEndpoints[1], Map.of(), Optional.empty()))
                    .produce(WARM_UP_TOPIC, BODY_BYTES, WARM_UP_RECORDS, 0);
            measure(tools, WARM_UP_TOPIC, WARM_UP, WARM_UP_RECORDS);
            systems.put(nameAndEndpoints[0], tools);
        }
        Map<Row, List<Double>> rates = new LinkedHashMap<>();
        for (Workload workload : WORKLOADS) {
            systems.forEach((name, tools) -> rates.put(new Row(workload, name, tools), new ArrayList<>()));
        }
        for (int round = 1; round <= roundCount; round++) {
            for (Row row : rates.keySet()) {
                double rate = measure(row.tools, TOPIC, row.workload, RECORDS);
                rates.get(row).add(rate);
                System.out.printf("round %d, %s: %,.0f records/s%n", round, row.title(), rate);
            }
        }
        rates.forEach((row, all) -> printMedian(row, all.subList(roundCount / 2, roundCount)));
    }

    private static double measure(KafkaTools tools, String topic, Workload workload, long records) throws Exception {
        String group = "bench-" + UUID.randomUUID();
        try (Admin admin =
                Admin.create(Map.of("bootstrap.servers", tools.setup().endpoints()))) {
            var earliest =
                    new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(
                            Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), List.of(earliest)))
                    .all()
                    .get();
        }
        return tools.consumeShared(topic, group, records, workload.consumers, workload.maxPollRecords);
    }

    private static void printMedian(Row row, List<Double> rates) {
        List<Double> sorted = rates.stream().sorted().toList();
        double median = (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
        System.out.printf(
                "median after the warm-up, %s: %,.0f records/s (%,.0f to %,.0f)%n",
                row.title(), median, sorted.get(0), sorted.get(sorted.size() - 1));
    }
}
