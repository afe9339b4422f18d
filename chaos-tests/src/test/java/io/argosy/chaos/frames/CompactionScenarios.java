package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.AdminRequests.changeConfigs;
import static io.argosy.chaos.frames.AdminRequests.configOf;
import static io.argosy.chaos.frames.AdminRequests.replaceConfigs;
import static io.argosy.chaos.frames.AdminRequests.setConfigs;
import static io.argosy.chaos.frames.Batches.TIME;
import static io.argosy.chaos.frames.Batches.compressed;
import static io.argosy.chaos.frames.Batches.fetched;
import static io.argosy.chaos.frames.ConfigProbes.observeAcceptance;
import static io.argosy.chaos.frames.ConfigProbes.observeChange;
import static io.argosy.chaos.frames.Requests.fetch;
import static io.argosy.chaos.frames.Requests.fromOffset;
import static io.argosy.chaos.frames.Requests.produce;
import static io.argosy.chaos.frames.Requests.to;

import io.argosy.chaos.frames.Scenario.Topic;
import java.util.List;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** The settings of compacted topics, and the records that they accept. No scenario waits for a compaction. */
final class CompactionScenarios {

    private static final String POLICY = "cleanup.policy=";
    private static final String COMPACT = POLICY + "compact";

    private CompactionScenarios() {}

    static void policies(Scenario s) {
        for (String policy : List.of(
                "compact",
                "compact,delete",
                "delete,compact",
                " compact , delete ",
                "compact,compact",
                "compact,",
                "compact,other",
                "Compact",
                "[compact,delete]",
                "")) {
            ConfigResource topic = configOf(s.topic().name());
            observeChange(s, "'" + policy + "'", topic, setConfigs(topic, POLICY + policy));
        }
    }

    static void listOperations(Scenario s) {
        for (String before : List.of("delete", "compact", "compact,delete")) {
            for (OpType operation : List.of(OpType.APPEND, OpType.SUBTRACT)) {
                for (String operand : List.of("delete", "compact", "other")) {
                    ConfigResource topic = configOf(s.topicWith(POLICY + before).name());
                    observeChange(
                            s,
                            before + ", " + operation + " " + operand,
                            topic,
                            changeConfigs(topic, operation.id(), POLICY + operand));
                }
            }
        }
    }

    static void lags(Scenario s) {
        ConfigResource topic = configOf(s.topicWith(
                        COMPACT,
                        "delete.retention.ms=100",
                        "min.compaction.lag.ms=1000",
                        "max.compaction.lag.ms=2000",
                        "min.cleanable.dirty.ratio=0.01")
                .name());
        observeChange(s, "created", topic, setConfigs(topic));
        observeChange(s, "minimum above the maximum", topic, setConfigs(topic, "min.compaction.lag.ms=2001"));
        observeChange(s, "maximum below the minimum", topic, setConfigs(topic, "max.compaction.lag.ms=999"));
        observeChange(s, "equal lags", topic, setConfigs(topic, "max.compaction.lag.ms=1000"));
        observeChange(
                s,
                "lowest values",
                topic,
                setConfigs(
                        topic,
                        "delete.retention.ms=0",
                        "min.compaction.lag.ms=1",
                        "max.compaction.lag.ms=1",
                        "min.cleanable.dirty.ratio=0"));
        observeChange(s, "without compaction", topic, changeConfigs(topic, OpType.DELETE.id(), "cleanup.policy"));
        observeChange(
                s,
                "deleted",
                topic,
                changeConfigs(
                        topic,
                        OpType.DELETE.id(),
                        "delete.retention.ms",
                        "min.compaction.lag.ms",
                        "max.compaction.lag.ms",
                        "min.cleanable.dirty.ratio"));
    }

    static void acceptedValues(Scenario s) {
        for (String name : List.of("delete.retention.ms", "min.compaction.lag.ms", "max.compaction.lag.ms")) {
            for (String value : List.of("-1", "0", "1.5", "", "9223372036854775807", "9223372036854775808")) {
                observeAcceptance(s, name + '=' + value);
            }
        }
        for (String ratio : List.of("-0.1", "0", "1", "1.1", ".5", "1e-3", "0.0000001", "NaN", "half")) {
            observeAcceptance(s, "min.cleanable.dirty.ratio=" + ratio);
        }
    }

    static void replacement(Scenario s) {
        String week = "=604800000";
        for (String omitted : List.of("delete.retention.ms", "min.compaction.lag.ms", "max.compaction.lag.ms")) {
            ConfigResource topic = configOf(s.topicWith(COMPACT, omitted + week).name());
            observeChange(s, "omitted " + omitted, topic, replaceConfigs(topic, COMPACT));
        }
        ConfigResource topic = configOf(s.topicWith(COMPACT).name());
        observeChange(s, "omitted cleanup.policy", topic, replaceConfigs(topic));
        observeChange(s, "other policy", topic, replaceConfigs(topic, POLICY + "compact,delete"));
    }

    static void recordsWithoutKeys(Scenario s) {
        Topic topic = s.topicWith(COMPACT);
        MemoryRecords keyless = batchOf(record(null, "a"));
        for (int version : List.of(3, 7, 8, 11)) {
            s.observe("version " + version, s.call(produce(topic, keyless), version));
        }
        SimpleRecord[] mixed = {record("k", "b"), record(null, "c"), record("k", "d"), record(null, "e")};
        s.ask("among others", produce(topic, batchOf(mixed)));
        s.ask("compressed", produce(topic, compressed(CompressionType.GZIP, mixed)));
        s.ask("without a value", produce(topic, batchOf(record(null, null))));
        s.ask("other partition", produce(topic, List.of(to(0, keyless), to(1, batchOf(record("k", "f"))))));
        s.ask("empty key", produce(topic, batchOf(record("", "g"))));
        s.ask("idempotent", produce(topic, firstOfProducer(record(null, "h"))));
        s.ask("same sequence with a key", produce(topic, firstOfProducer(record("k", "i"))));
        s.observe("stored", fetched(s.call(fetch(topic, fromOffset(0)))));
        s.ask("compact,delete", produce(s.topicWith(POLICY + "compact,delete"), keyless));
    }

    static void policyChanges(Scenario s) {
        Topic topic = s.topic(batchOf(record(null, "a")));
        for (String policy : List.of("compact", "delete")) {
            s.given(setConfigs(configOf(topic.name()), POLICY + policy));
            s.awaitEarlierChanges();
            s.ask("no key after a change to " + policy, produce(topic, batchOf(record(null, policy))));
        }
        s.observe("stored", fetched(s.call(fetch(topic, fromOffset(0)))));
    }

    static void tombstones(Scenario s) {
        Topic topic = s.topicWith(COMPACT);
        s.ask("sent", produce(topic, batchOf(record("k", "a"), record("k", null), record("e", ""), record("", null))));
        s.observe("stored", fetched(s.call(fetch(topic, fromOffset(0)))));
    }

    private static SimpleRecord record(@Nullable String key, @Nullable String value) {
        return new SimpleRecord(TIME, key == null ? null : Utils.utf8(key), value == null ? null : Utils.utf8(value));
    }

    private static MemoryRecords batchOf(SimpleRecord... records) {
        return compressed(CompressionType.NONE, records);
    }

    private static MemoryRecords firstOfProducer(SimpleRecord record) {
        return MemoryRecords.withIdempotentRecords(Compression.NONE, 1, (short) 0, 0, record);
    }
}
