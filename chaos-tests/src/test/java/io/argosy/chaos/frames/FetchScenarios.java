package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.Batches.batch;
import static io.argosy.chaos.frames.Batches.compressed;
import static io.argosy.chaos.frames.Batches.fetched;
import static io.argosy.chaos.frames.Batches.records;
import static io.argosy.chaos.frames.Batches.timed;
import static io.argosy.chaos.frames.Requests.EARLIEST;
import static io.argosy.chaos.frames.Requests.HIGHEST_TIMESTAMP;
import static io.argosy.chaos.frames.Requests.LATEST;
import static io.argosy.chaos.frames.Requests.NEVER_MILLIS;
import static io.argosy.chaos.frames.Requests.UNKNOWN_PARTITION;
import static io.argosy.chaos.frames.Requests.at;
import static io.argosy.chaos.frames.Requests.fetch;
import static io.argosy.chaos.frames.Requests.fromOffset;
import static io.argosy.chaos.frames.Requests.listOffsets;
import static io.argosy.chaos.frames.Requests.metadata;
import static io.argosy.chaos.frames.Requests.produce;
import static io.argosy.chaos.frames.Requests.to;

import io.argosy.chaos.frames.Scenario.Topic;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.CompressionType;

/** Fetch and ListOffsets. */
final class FetchScenarios {

    private static final byte READ_COMMITTED = 1;

    private FetchScenarios() {}

    static void versions(Scenario s) {
        Topic topic = s.topic(batch("a", "b"));
        s.observeEachVersion(ApiKeys.FETCH, version -> s.call(fetch(topic, fromOffset(0)), version));
        s.observeEachVersion(ApiKeys.LIST_OFFSETS, version -> s.call(listOffsets(topic, at(LATEST)), version));
        s.ask("earliest local", listOffsets(topic, at(-4)));
        s.observe("earliest local in version 7", s.call(listOffsets(topic, at(-4)), 7));
        s.ask("latest tiered", listOffsets(topic, at(-5)));
        s.observe("latest tiered in version 8", s.call(listOffsets(topic, at(-5)), 8));
        s.ask("read committed", fetch(topic, fromOffset(0)).setIsolationLevel(READ_COMMITTED));
        s.ask("end for read committed", listOffsets(topic, at(LATEST)).setIsolationLevel(READ_COMMITTED));
        s.observe(
                "Zstandard in version 9",
                s.call(fetch(s.topic(compressed(CompressionType.ZSTD, records("a"))), fromOffset(0)), 9));
    }

    static void positions(Scenario s) {
        Topic topic = s.topic(batch("a", "b", "c"), compressed(CompressionType.LZ4, records("d", "e")));
        for (long offset : new long[] {-1, 1, 2, 3, 4, 5, 6, Long.MAX_VALUE}) {
            s.ask("offset " + offset, fetch(topic, fromOffset(offset)));
        }
        s.ask("empty partition", fetch(topic, fromOffset(0).setPartition(1)));
    }

    static void sources(Scenario s) {
        Topic topic = s.topic(batch("a"));
        s.observe("unknown name", s.call(fetch(s.unknownTopic(), fromOffset(0)), 12));
        s.observe("illegal name", s.call(fetch(new Topic("a b", Uuid.ZERO_UUID), fromOffset(0)), 12));
        s.ask("unknown ID", fetch(new Topic("", new Uuid(7, 7)), fromOffset(0)));
        s.ask("negative partition", fetch(topic, fromOffset(0).setPartition(-1)));
        s.ask("no topics", new FetchRequestData());
        var response = (FetchResponseData) s.call(fetch(
                topic,
                fromOffset(0).setPartition(1),
                fromOffset(0),
                fromOffset(0).setPartition(UNKNOWN_PARTITION)));
        s.observe("one unknown partition", response);
        s.observe(
                "order",
                response.responses().get(0).partitions().stream()
                        .map(each -> each.partitionIndex())
                        .toList()
                        .toString());
        s.ask("repeated partition", fetch(topic, fromOffset(1), fromOffset(0)));
        s.observe("as a debugging tool", s.call(fetch(topic, fromOffset(0)).setReplicaId(-2), 11));
        s.ask("rack", fetch(topic, fromOffset(0)).setRackId("east"));
        s.observe("as a replica", s.call(fetch(topic, fromOffset(0)).setReplicaId(7), 11));
    }

    static void byteLimits(Scenario s) {
        Topic topic = s.topic(batch("a"), batch("b"), batch("c"));
        s.given(produce(topic, List.of(to(1, batch("d")))));
        int size = batch("a").sizeInBytes();
        for (int limit : List.of(0, 1, 2 * size - 1, 2 * size)) {
            s.ask(
                    limit + " per partition",
                    fetch(
                            topic,
                            fromOffset(0).setPartitionMaxBytes(limit),
                            fromOffset(0).setPartition(1).setPartitionMaxBytes(limit)));
            s.ask(
                    limit + " in total",
                    fetch(topic, fromOffset(0).setPartition(1), fromOffset(0)).setMaxBytes(limit));
        }
        s.ask(
                "first partition at its end",
                fetch(topic, fromOffset(3), fromOffset(0).setPartition(1)).setMaxBytes(1));
    }

    static void waiting(Scenario s) {
        Topic topic = s.topic();
        s.ask("timeout", fetch(topic, fromOffset(0)).setMaxWaitMs(100));
        s.ask("negative timeout", fetch(topic, fromOffset(0)).setMaxWaitMs(-1));
        s.ask("no minimum", fetch(topic, fromOffset(0)).setMinBytes(0).setMaxWaitMs(NEVER_MILLIS));
        s.ask(
                "one partition out of range",
                fetch(topic, fromOffset(0), fromOffset(5).setPartition(1)).setMaxWaitMs(NEVER_MILLIS));
        FrameConnection any = s.connect()
                .send(fetch(topic, fromOffset(0)).setMaxWaitMs(NEVER_MILLIS))
                .send(metadata());
        FrameConnection two = s.connect()
                .send(fetch(topic, fromOffset(0))
                        .setMaxWaitMs(NEVER_MILLIS)
                        .setMinBytes(2 * batch("a").sizeInBytes()));
        s.given(produce(topic, batch("a")));
        s.observe("first record", any.receive());
        s.observe("request behind it", any.receive());
        s.given(produce(topic, batch("b")));
        s.observe("minimum reached", two.receive());
        s.ask(
                "minimum not reached",
                fetch(topic, fromOffset(0)).setMinBytes(10_000).setMaxWaitMs(100));
    }

    static void sessions(Scenario s) {
        Topic topic = s.topic(batch("a"));
        var opened = (FetchResponseData) s.call(fetch(topic, fromOffset(0)).setSessionEpoch(0));
        s.observe("opened", opened.sessionId() != 0);
        s.observe("records", fetched(opened));
        s.ask(
                "continue an unknown one",
                fetch(topic, fromOffset(0)).setSessionId(77).setSessionEpoch(1));
        s.ask("continue without an ID", fetch(topic, fromOffset(0)).setSessionEpoch(1));
        s.ask("close an unknown one", fetch(topic, fromOffset(0)).setSessionId(77));
    }

    static void searchByTime(Scenario s) {
        Topic topic = s.topic(
                timed(CompressionType.NONE, 100, 300, 200),
                timed(CompressionType.NONE, 50),
                timed(CompressionType.GZIP, 400, 600, 600),
                timed(CompressionType.NONE, 600, 500));
        for (long time : new long[] {
            0, 50, 100, 101, 200, 300, 301, 500, 600, 601, Long.MAX_VALUE, EARLIEST, HIGHEST_TIMESTAMP, -4, -99
        }) {
            s.ask("time " + time, listOffsets(topic, at(time)));
        }
        for (long time : new long[] {0, LATEST, EARLIEST, HIGHEST_TIMESTAMP}) {
            s.ask("empty partition, time " + time, listOffsets(topic, at(time).setPartitionIndex(1)));
        }
        s.observe("highest timestamp in version 6", s.call(listOffsets(topic, at(HIGHEST_TIMESTAMP)), 6));
        s.ask("records without a time", listOffsets(s.topic(timed(CompressionType.NONE, -1)), at(0)));
        s.ask("unknown topic", listOffsets(s.unknownTopic(), at(LATEST)));
        s.ask("one unknown partition", listOffsets(topic, at(LATEST).setPartitionIndex(UNKNOWN_PARTITION), at(LATEST)));
        s.ask("repeated partition", listOffsets(topic, at(LATEST), at(EARLIEST)));
        s.ask("replica ID 0", listOffsets(topic, at(LATEST)).setReplicaId(0));
    }
}
