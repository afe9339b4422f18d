package io.argosy.benchmarks.harness;

/** The names of the metrics in a comparison's result file. */
final class ComparisonMetricNames {

    /** Messages that were acknowledged, or received, per second of measured time. */
    static final String MESSAGES_PER_SECOND = "messagesPerSecond";
    /** CPU time of the client and all servers per message. */
    static final String TOTAL_CPU_PER_MESSAGE = "cpuMicrosPerMessage";
    /** CPU time of the client alone per message, which is included in {@link #TOTAL_CPU_PER_MESSAGE}. */
    static final String CLIENT_CPU = "clientCpuMicrosPerMessage";
    /** The servers' CPU time per message for leftover work between the end of a run and the next run. */
    static final String SERVER_CPU_AFTER_RUN = "deferredCpuMicrosPerMessage";

    static final String P50 = "p50Millis";
    static final String P99 = "p99Millis";
    /** The number of messages in the whole run, including those sent before the measurement started. */
    static final String MESSAGES = "messages";
    /** The sends of a run that failed or timed out, including those before the measurement started. */
    static final String FAILURES = "failures";
    /** Deliveries of messages that the consumer had already received. */
    static final String DUPLICATES = "duplicates";
    /** Messages per second that a consumer read from a backlog while send latency was being measured. */
    static final String DRAIN_RATE = "drainPerSecond";
    /** Share of the machine's CPU time that was idle while disk I/O was outstanding. */
    static final String IO_WAIT = "ioWaitPercent";
    /**
     * The percentage of the machine's CPU time that was used outside the benchmark: by other processes (including the
     * brokers that are not being measured) and by other virtual machines.
     */
    static final String EXTERNAL_CPU = "othersPercent";

    static final String SECONDS = "seconds";
    /** 1 if the CPU time per message had stopped falling at the end of a warm-up, otherwise 0. */
    static final String WARM_UP_STABLE = "stable";
    /** The disk's write throughput per writer, measured with three concurrent writers. */
    static final String DISK_RATE = "megabytesPerSecond";

    private ComparisonMetricNames() {}
}
