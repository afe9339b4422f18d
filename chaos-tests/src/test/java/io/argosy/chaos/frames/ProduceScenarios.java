package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.Batches.ATTRIBUTES;
import static io.argosy.chaos.frames.Batches.BASE_SEQUENCE;
import static io.argosy.chaos.frames.Batches.CHECKSUM;
import static io.argosy.chaos.frames.Batches.FIRST_RECORD;
import static io.argosy.chaos.frames.Batches.LAST_OFFSET_DELTA;
import static io.argosy.chaos.frames.Batches.LEADER_EPOCH;
import static io.argosy.chaos.frames.Batches.LENGTH;
import static io.argosy.chaos.frames.Batches.MAGIC;
import static io.argosy.chaos.frames.Batches.MAX_TIMESTAMP;
import static io.argosy.chaos.frames.Batches.RECORD_COUNT;
import static io.argosy.chaos.frames.Batches.TIME;
import static io.argosy.chaos.frames.Batches.batch;
import static io.argosy.chaos.frames.Batches.compressed;
import static io.argosy.chaos.frames.Batches.edited;
import static io.argosy.chaos.frames.Batches.fetched;
import static io.argosy.chaos.frames.Batches.followedBy;
import static io.argosy.chaos.frames.Batches.records;
import static io.argosy.chaos.frames.Batches.sequenced;
import static io.argosy.chaos.frames.Batches.timed;
import static io.argosy.chaos.frames.Requests.LATEST;
import static io.argosy.chaos.frames.Requests.UNKNOWN_PARTITION;
import static io.argosy.chaos.frames.Requests.apiVersions;
import static io.argosy.chaos.frames.Requests.at;
import static io.argosy.chaos.frames.Requests.fetch;
import static io.argosy.chaos.frames.Requests.fromOffset;
import static io.argosy.chaos.frames.Requests.initProducerId;
import static io.argosy.chaos.frames.Requests.listOffsets;
import static io.argosy.chaos.frames.Requests.produce;
import static io.argosy.chaos.frames.Requests.to;

import io.argosy.chaos.frames.Scenario.Topic;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Produce and InitProducerId. */
final class ProduceScenarios {

    // Attributes of a batch.
    private static final short LOG_APPEND_TIME = 0x08;
    private static final short CONTROL = 0x20;
    private static final short DELETE_HORIZON = 0x40;

    private ProduceScenarios() {}

    static void versions(Scenario s) {
        Topic topic = s.topic();
        s.observeEachVersion(ApiKeys.PRODUCE, version -> s.call(produce(topic, batch("v" + version)), version));
        for (int version = 0; version < 3; version++) {
            s.observe("PRODUCE v" + version, produceInRemovedVersion(s, topic, version));
        }
        observeStored(s, topic);
        s.observe("Zstandard in version 6", s.call(produce(topic, compressed(CompressionType.ZSTD, records("a"))), 6));
    }

    /** Kafka's classes no longer have versions 0 to 2, which lack the transactional ID. */
    private static Object produceInRemovedVersion(Scenario s, Topic topic, int version) {
        int headerBytes = 10;
        int errorPosition = 18 + topic.name().length();
        return s.connectAnonymously("")
                .send(
                        produce(topic, MemoryRecords.withRecords((byte) 0, Compression.NONE, records("old"))),
                        3,
                        bytes -> ByteBuffer.allocate(bytes.limit())
                                .put(bytes.slice(0, headerBytes))
                                .put(bytes.position(headerBytes + Short.BYTES))
                                .putShort(Short.BYTES, (short) version)
                                .flip())
                .receive(frame -> "errorCode="
                        + Errors.forCode(frame.getShort(errorPosition)).name());
    }

    static void acknowledgements(Scenario s) {
        Topic topic = s.topic();
        FrameConnection connection = s.connect().send(produce(topic, batch("a")).setAcks((short) 0));
        s.observe(
                "1 after 0",
                connection.send(produce(topic, batch("b")).setAcks((short) 1)).receive());
        s.ask("2", produce(topic, batch("c")).setAcks((short) 2));
        s.ask("-2", produce(topic, batch("d")).setAcks((short) -2));
        s.ask("0 with an error", produce(s.unknownTopic(), batch("e")).setAcks((short) 0));
        observeStored(s, topic);
    }

    static void destinations(Scenario s) {
        Topic topic = s.topic();
        Topic unknown = s.unknownTopic();
        s.ask("unknown topic", produce(unknown, batch("a")));
        s.observe("unknown topic afterwards", s.describe(unknown.name()));
        s.ask("illegal name", produce(new Topic("a b", Uuid.ZERO_UUID), batch("a")));
        s.ask("offsets topic", produce(new Topic("__consumer_offsets", Uuid.ZERO_UUID), batch("a")));
        s.ask("negative partition", produce(topic, List.of(to(-1, batch("a")))));
        s.ask(
                "one unknown partition",
                produce(topic, List.of(to(1, batch("a")), to(UNKNOWN_PARTITION, batch("b")), to(0, batch("c")))));
        s.ask("one corrupt batch", produce(topic, List.of(to(1, wrongChecksum()), to(0, batch("d")))));
        s.ask("no topics", new ProduceRequestData().setAcks((short) 1));
        observeStored(s, topic);
    }

    static void requestsInFlight(Scenario s) {
        Topic topic = s.topic();
        FrameConnection connection = s.connect();
        for (int sequence = 0; sequence < 5; sequence++) {
            connection
                    .send(produce(topic, sequenced(1, 0, sequence, "s" + sequence)))
                    .send(apiVersions());
        }
        for (int sequence = 0; sequence < 5; sequence++) {
            s.observe("sequence " + sequence, connection.receive());
            connection.receive();
        }
    }

    static void contents(Scenario s) {
        byte[] binary = {0, -1, -128};
        Header[] headers = {
            new RecordHeader("h", binary), new RecordHeader("h", null), new RecordHeader("", new byte[0])
        };
        for (CompressionType codec : CompressionType.values()) {
            MemoryRecords sent = compressed(
                    codec,
                    new SimpleRecord(TIME, binary, null, headers),
                    new SimpleRecord(TIME - 1, new byte[0], new byte[0]),
                    new SimpleRecord(TIME + 1, binary),
                    new SimpleRecord(TIME, new byte[200_000]));
            MemoryRecords stored = fetched(s.call(fetch(s.topic(sent), fromOffset(0))));
            s.observe(codec.toString(), stored);
            s.observe(
                    codec + ", same bytes",
                    stored.buffer().position(MAGIC).equals(sent.buffer().position(MAGIC)));
        }
    }

    /** Null records are left out, because Kafka never responds to them. */
    static void invalidFraming(Scenario s) {
        offer(s, "wrong checksum", wrongChecksum());
        offer(s, "no bytes", MemoryRecords.EMPTY);
        offer(s, "truncated", edited(bytes -> bytes.limit(bytes.limit() - 1)));
        offer(s, "negative length", edited(bytes -> bytes.putInt(LENGTH, -1)));
        offer(s, "two batches", followedBy(batch("a"), batch("b").buffer()));
        offer(s, "bytes after the batch", followedBy(batch("a"), ByteBuffer.allocate(3)));
        offer(s, "format 0", MemoryRecords.withRecords((byte) 0, Compression.NONE, records("a")));
        offer(s, "format 1", MemoryRecords.withRecords((byte) 1, Compression.NONE, records("a")));
        offer(s, "format 3", edited(bytes -> bytes.put(MAGIC, (byte) 3)));
    }

    static void invalidRecords(Scenario s) {
        offer(s, "base offset 5", edited(bytes -> bytes.putLong(0, 5)));
        offer(s, "wrong last offset", edited(bytes -> bytes.putInt(LAST_OFFSET_DELTA, 5)));
        for (int count : List.of(0, 1, 3)) {
            Consumer<ByteBuffer> edit =
                    bytes -> bytes.putInt(RECORD_COUNT, count).putInt(LAST_OFFSET_DELTA, count - 1);
            offer(s, "2 records counted as " + count, edited(edit));
        }
        // The record's length, attributes, time, offset and key length have one byte each.
        offer(s, "wrong record length", edited(bytes -> bytes.put(FIRST_RECORD, (byte) 100)));
        offer(s, "repeated offset", edited(bytes -> bytes.put(FIRST_RECORD + 3, (byte) 2)));
        offer(s, "wrong key length", edited(bytes -> bytes.put(FIRST_RECORD + 4, (byte) 100)));
        for (int codec : List.of(1, 2, 3, 4, 5)) {
            offer(s, "plain data marked as codec " + codec, edited(bytes -> bytes.putShort(ATTRIBUTES, (short) codec)));
        }
    }

    static void attributes(Scenario s) {
        offer(s, "control batch", edited(bytes -> bytes.putShort(ATTRIBUTES, CONTROL)));
        offer(s, "log append time", edited(bytes -> bytes.putShort(ATTRIBUTES, LOG_APPEND_TIME)));
        offer(s, "delete horizon", edited(bytes -> bytes.putShort(ATTRIBUTES, DELETE_HORIZON)));
        offer(
                s,
                "transactional batch",
                MemoryRecords.withTransactionalRecords(Compression.NONE, 1, (short) 0, 0, records("a")));
        s.ask("transactional ID", produce(s.topic(), batch("a")).setTransactionalId("t"));
    }

    /** Values that clients leave in fields that they do not use. */
    static void unusedFields(Scenario s) {
        MemoryRecords zeros = sequenced(RecordBatch.NO_PRODUCER_ID, 0, 0, "a");
        s.ask("sequence without a producer, twice", produce(s.topic(zeros), zeros));
        offer(s, "producer 0", sequenced(0, 0, 0, "a"));
        offer(s, "leader epoch 7", edited(bytes -> bytes.putInt(LEADER_EPOCH, 7)));
        s.ask("timeout 0", produce(s.topic(), batch("a")).setAcks((short) 1).setTimeoutMs(0));
        s.ask("empty transactional ID", produce(s.topic(), batch("a")).setTransactionalId(""));
        s.ask("transaction timeout -1", initProducerId().setTransactionTimeoutMs(-1));
    }

    static void timestamps(Scenario s) {
        offer(s, "none", timed(CompressionType.NONE, -1));
        offer(
                s,
                "far ahead",
                timed(
                        CompressionType.NONE,
                        TIME,
                        Instant.parse("2200-01-01T00:00:00Z").toEpochMilli()));
        // Some clients, such as sarama, do not fill in the highest timestamp.
        for (long declared : List.of(-1L, 9 * TIME)) {
            Topic topic = s.topic(edited(bytes -> bytes.putLong(MAX_TIMESTAMP, declared)));
            s.observe(
                    "highest declared as " + declared,
                    fetched(s.call(fetch(topic, fromOffset(0)))).firstBatch().maxTimestamp());
            s.ask("search with " + declared, listOffsets(topic, at(TIME)));
        }
    }

    static void sizes(Scenario s) {
        offer(s, "1000000 bytes", batch("x".repeat(1_000_000)));
        offer(s, "4 MiB", batch("x".repeat(4 << 20)));
        offer(s, "6 MiB", batch("x".repeat(6 << 20)));
        offer(s, "6 MiB that compress well", compressed(CompressionType.ZSTD, records("x".repeat(6 << 20))));
        offer(s, "17 records of 1 MiB that compress well", repeated(17, 1 << 20));
        offer(s, "65535 records", repeated(65_535, 0));
        offer(s, "65536 records", repeated(65_536, 0));
    }

    private static MemoryRecords repeated(int count, int bytes) {
        return compressed(
                CompressionType.ZSTD,
                Collections.nCopies(count, new SimpleRecord(TIME, new byte[bytes]))
                        .toArray(SimpleRecord[]::new));
    }

    static void producerIds(Scenario s) {
        s.observeEachVersion(ApiKeys.INIT_PRODUCER_ID, version -> s.call(initProducerId(), version));
        long id = ((InitProducerIdResponseData) s.call(initProducerId())).producerId();
        var renewed = (InitProducerIdResponseData)
                s.call(initProducerId().setProducerId(id).setProducerEpoch((short) 3));
        s.observe("renewal", renewed);
        s.observe("renewal keeps the ID", renewed.producerId() == id);
        s.ask("ID without an epoch", initProducerId().setProducerId(id));
        s.ask("empty transactional ID", initProducerId().setTransactionalId(""));
    }

    static void sequences(Scenario s) {
        Topic topic = s.topic(batch("plain"));
        s.ask("first", produce(topic, sequenced(1, 0, 0, "a", "b")));
        s.ask("retry", produce(topic, sequenced(1, 0, 0, "a", "b")));
        s.ask("retry with other values", produce(topic, sequenced(1, 0, 0, "x", "y")));
        s.ask("part of a batch", produce(topic, sequenced(1, 0, 0, "a")));
        s.ask("overlap", produce(topic, sequenced(1, 0, 1, "b", "c")));
        s.ask("gap", produce(topic, sequenced(1, 0, 3, "d")));
        s.ask("negative", produce(topic, edited(sequenced(1, 0, 2, "c"), bytes -> bytes.putInt(BASE_SEQUENCE, -1))));
        for (int sequence = 2; sequence < 7; sequence++) {
            s.given(produce(topic, sequenced(1, 0, sequence, "s" + sequence)));
        }
        s.ask("retry of the fifth last", produce(topic, sequenced(1, 0, 2, "s2")));
        s.ask("retry of the sixth last", produce(topic, sequenced(1, 0, 0, "a", "b")));
        s.ask("other partition", produce(topic, List.of(to(1, sequenced(1, 0, 0, "a")))));
        s.ask("other producer", produce(topic, sequenced(2, 0, 0, "other")));
        observeStored(s, topic);
        s.ask("unknown producer above 0", produce(topic, sequenced(3, 0, 5, "late")));
    }

    static void epochs(Scenario s) {
        Topic topic = s.topic(sequenced(1, 3, 0, "a"));
        s.ask("higher, next sequence", produce(topic, sequenced(1, 4, 1, "b")));
        s.ask("higher, sequence 0", produce(topic, sequenced(1, 5, 0, "c")));
        s.ask("lower, next sequence", produce(topic, sequenced(1, 3, 1, "d")));
        s.ask("lower, retry", produce(topic, sequenced(1, 3, 0, "a")));
        s.ask("highest", produce(topic, sequenced(1, Short.MAX_VALUE, 0, "e")));
        observeStored(s, topic);
    }

    private static MemoryRecords wrongChecksum() {
        return MemoryRecords.readableRecords(batch("a").buffer().putInt(CHECKSUM, 0));
    }

    /** Sends a batch to a new topic, and observes the error and the number of stored records. */
    private static void offer(Scenario s, String label, MemoryRecords batch) {
        Topic topic = s.topic();
        Object result = s.call(produce(topic, batch));
        if (result instanceof ProduceResponseData response) {
            result = "errorCode="
                    + Errors.forCode(response.responses()
                                    .iterator()
                                    .next()
                                    .partitionResponses()
                                    .get(0)
                                    .errorCode())
                            .name();
        }
        var end = (ListOffsetsResponseData) s.call(listOffsets(topic, at(LATEST)));
        s.observe(
                label,
                result + " stored=" + end.topics().get(0).partitions().get(0).offset());
    }

    private static void observeStored(Scenario s, Topic topic) {
        s.observe("stored", fetched(s.call(fetch(topic, fromOffset(0)))));
    }
}
