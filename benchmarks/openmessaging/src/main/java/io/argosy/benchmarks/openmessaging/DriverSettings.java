package io.argosy.benchmarks.openmessaging;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.argosy.client.Compression;
import java.io.File;
import java.io.IOException;

/**
 * The contents of the driver's YAML file; {@code argosy.yaml} documents each key. Omitted keys have defaults, and an
 * unknown key is an error.
 *
 * @param name the name under which the benchmark reports results
 * @param driverClass the class name by which the benchmark loads the driver
 * @param endpoints the comma-separated {@code host:port} addresses of name servers or brokers
 * @param secretFile the cluster secret file, for creating topics; if empty, topics are auto-created with the default
 *     queue count
 * @param topicPrefix the prefix of topic names
 * @param connections the number of clients per worker, to which producers and consumers are assigned in round-robin
 *     order
 */
record DriverSettings(
        String name,
        String driverClass,
        String endpoints,
        String secretFile,
        String topicPrefix,
        int connections,
        ProducerSettings producer,
        ConsumerSettings consumer) {

    /** The source of the send timestamp from which end-to-end latency is measured. */
    enum SendTime {
        /** Each message has a property with the time at which the benchmark sent it. */
        MESSAGE,
        /** Messages have no timestamp property; latency is measured from the send time of the producer's batch. */
        BATCH
    }

    enum Mode {
        /**
         * Push consumers, which acknowledge each message. Consumers in all benchmark worker processes can share one
         * subscription.
         */
        PUSH,
        /**
         * Pull consumers, which commit offsets. The queues of a subscription are divided only among the consumers of
         * one benchmark worker process.
         */
        PULL
    }

    /**
     * The settings of each Argosy producer.
     *
     * @param shared whether all benchmark producers on a connection share one Argosy producer
     */
    record ProducerSettings(
            boolean shared,
            long lingerMillis,
            int batchBytes,
            int batchMessages,
            long bufferBytes,
            int requestsInFlight,
            long bytesInFlight,
            long deliveryTimeoutMillis,
            Compression compression,
            SendTime sendTime) {}

    /**
     * The settings of each consumer.
     *
     * @param listenerThreads the number of listener threads of a push consumer
     * @param receives the number of concurrent receive requests of a push consumer
     * @param cacheMessages the maximum number of messages that a push consumer buffers
     * @param cacheBytes the maximum number of bytes that a push or pull consumer buffers
     * @param pollMessages the maximum number of messages per poll of a pull consumer
     * @param commitMillis the interval between the offset commits of a pull consumer
     */
    record ConsumerSettings(
            Mode mode,
            int listenerThreads,
            int receives,
            int cacheMessages,
            long cacheBytes,
            int pollMessages,
            long commitMillis) {}

    static final DriverSettings DEFAULT = new DriverSettings(
            "Argosy",
            ArgosyBenchmarkDriver.class.getName(),
            "127.0.0.1:8081",
            "",
            "omb",
            1,
            new ProducerSettings(
                    false, 1, 1 << 20, 32_768, 64L << 20, 8, 4L << 20, 30_000, Compression.NONE, SendTime.MESSAGE),
            new ConsumerSettings(Mode.PUSH, 1, 2, 1024, 64L << 20, 256, 5_000));

    DriverSettings {
        if (connections < 1) {
            throw new IllegalArgumentException("connections: " + connections + "; at least one is needed");
        }
    }

    static DriverSettings load(File file) throws IOException {
        YAMLMapper yaml = YAMLMapper.builder()
                .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
                .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
                .build();
        // The file is merged recursively over the defaults.
        JsonNode merged =
                yaml.readerForUpdating(yaml.<JsonNode>valueToTree(DEFAULT)).readValue(file);
        return yaml.treeToValue(merged, DriverSettings.class);
    }
}
