package io.argosy.benchmarks.harness;

import static io.argosy.benchmarks.harness.ComparisonResultLine.ARGOSY;

import java.util.List;
import java.util.Map;

/** The workloads of the quick comparison. They have the client settings of the published one. */
enum QuickWorkload {
    SEND,
    SEND_SMALL,
    KAFKA_SEND,
    REMOTING_SEND,
    GRPC_SEND,
    QUEUES,
    QUEUES_ANY,
    CONSUME,
    CONSUME_REMOTING,
    CONSUME_GRPC,
    READ,
    KAFKA_READ,
    KAFKA_READ_DEFAULT,
    KAFKA_READ_GROUPS,
    FIXED_RATE,
    END_TO_END,
    MIXED;

    private static final int MANY_QUEUES = 50_000;
    private static final double FIXED_RATE_LEAD_IN_SECONDS = 0.1;
    private static final long BACKLOG_MESSAGES = 250_000;

    /** Returns the requests that precede the first turn. */
    List<LoadWorkerRequest> preparation() {
        LoadWorkerRequest connect = LoadWorkerRequest.connect(client());
        Workload backlog = this == MIXED ? READ.client() : client();
        return readsBacklog()
                ? List.of(connect, LoadWorkerRequest.fillBacklog(backlog, BACKLOG_MESSAGES))
                : List.of(connect);
    }

    /** Returns one turn: this many messages at full speed, this time at a fixed rate, or one read of the backlog. */
    LoadWorkerRequest turn(long messages, double seconds) {
        return switch (this) {
            case READ, KAFKA_READ, KAFKA_READ_DEFAULT, KAFKA_READ_GROUPS -> LoadWorkerRequest.drainBacklog(client());
            case FIXED_RATE, END_TO_END -> LoadWorkerRequest.produce(client(), FIXED_RATE_LEAD_IN_SECONDS, seconds);
            case MIXED -> LoadWorkerRequest.produceDuringDrain(client(), 0, 2 * seconds);
            default -> LoadWorkerRequest.fillBacklog(client(), messages);
        };
    }

    boolean readsBacklog() {
        return switch (this) {
            case READ, KAFKA_READ, KAFKA_READ_DEFAULT, KAFKA_READ_GROUPS, MIXED -> true;
            default -> false;
        };
    }

    private Workload client() {
        return switch (this) {
            case SEND -> ComparisonClients.batched(ARGOSY, "batched", 64);
            case SEND_SMALL -> SEND.client().withBodyBytes(100);
            case KAFKA_SEND, KAFKA_READ -> ComparisonClients.kafkaTools("kafka");
            case KAFKA_READ_DEFAULT -> ComparisonClients.kafkaToolsWithDefaults("kafka");
            case KAFKA_READ_GROUPS -> ComparisonClients.kafkaToolsWithThreeGroups("kafka");
            case REMOTING_SEND -> ComparisonClients.singleRemotingSends();
            case GRPC_SEND ->
                Workload.of(ComparisonClients.GRPC, Map.of("connect", "leader"), "single", 8)
                        .withConcurrency(1, 1024);
            case QUEUES -> QUEUES_ANY.client().toEveryQueue();
            case QUEUES_ANY -> ComparisonClients.batched(ARGOSY, "many", MANY_QUEUES);
            case CONSUME -> ComparisonClients.consumed(ARGOSY);
            case CONSUME_REMOTING -> ComparisonClients.consumed(ComparisonClients.REMOTING);
            case CONSUME_GRPC ->
                ComparisonClients.consumed(ComparisonClients.GRPC).withOption("connect", "leader");
            case READ -> ComparisonClients.batched(ARGOSY, "backlog", 4);
            case FIXED_RATE, MIXED -> ComparisonClients.paced(ARGOSY);
            case END_TO_END -> ComparisonClients.lowRate(ARGOSY);
        };
    }
}
