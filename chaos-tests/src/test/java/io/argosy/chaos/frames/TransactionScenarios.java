package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.Requests.LATEST;
import static io.argosy.chaos.frames.Requests.UNKNOWN_PARTITION;
import static io.argosy.chaos.frames.Requests.apiVersions;
import static io.argosy.chaos.frames.Requests.at;
import static io.argosy.chaos.frames.Requests.byApi;
import static io.argosy.chaos.frames.Requests.committed;
import static io.argosy.chaos.frames.Requests.fetch;
import static io.argosy.chaos.frames.Requests.fromOffset;
import static io.argosy.chaos.frames.Requests.listOffsets;

import io.argosy.chaos.frames.Scenario.Topic;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** The requests of transactional producers. The labels "old" and "new" name the protocol before and after KIP-890. */
final class TransactionScenarios {

    private static final byte READ_COMMITTED = 1;

    private TransactionScenarios() {}

    static void versions(Scenario s) {
        var producer = new TransactionalProducer(s, s.topic(), false).init();
        s.observeEachVersion(
                ApiKeys.ADD_PARTITIONS_TO_TXN, version -> producer.call(producer.addPartitions(0, 1), version));
        s.observeEachVersion(ApiKeys.ADD_OFFSETS_TO_TXN, version -> producer.call(producer.addOffsets(), version));
        s.observeEachVersion(ApiKeys.TXN_OFFSET_COMMIT, version -> producer.call(producer.offsets(version), version));
        s.observeEachVersion(ApiKeys.END_TXN, version -> {
            producer.given(producer.addPartitions(0));
            return producer.call(producer.end(true), version);
        });
        s.observe(
                "transaction.version",
                ((ApiVersionsResponseData) s.call(apiVersions()))
                        .finalizedFeatures()
                        .find("transaction.version"));
    }

    static void commit(Scenario s) {
        inBothProtocols(s, (protocol, topic, producer) -> {
            producer.init().begin("a", 1);
            s.ask(
                    protocol + "stable end while open",
                    listOffsets(topic, at(LATEST)).setIsolationLevel(READ_COMMITTED));
            s.ask(protocol + "end while open", listOffsets(topic, at(LATEST)));
            s.ask(
                    protocol + "read committed while open",
                    fetch(topic, fromOffset(0)).setIsolationLevel(READ_COMMITTED));
            s.ask(protocol + "read uncommitted while open", fetch(topic, fromOffset(0)));
            s.ask(protocol + "offset while open", committed(producer.group, topic));
            s.ask(
                    protocol + "stable offset while open",
                    committed(producer.group, topic).setRequireStable(true));
            EndTxnRequestData commit = producer.end(true);
            s.observe(protocol + "commit", producer.call(commit));
            s.observe(protocol + "repeated commit", producer.call(commit));
            s.observe(protocol + "abort after the commit", producer.call(commit.setCommitted(false)));
            observeEnded(s, protocol, topic, producer);
        });
    }

    static void abort(Scenario s) {
        inBothProtocols(s, (protocol, topic, producer) -> {
            EndTxnRequestData abort = producer.init().begin("a", 1).end(false);
            s.observe(protocol + "abort", producer.call(abort));
            s.observe(protocol + "repeated abort", producer.call(abort));
            s.observe(protocol + "commit after the abort", producer.call(abort.setCommitted(true)));
            observeEnded(s, protocol, topic, producer);
            s.observe(
                    protocol + "read uncommitted",
                    Batches.fetched(s.call(fetch(topic, fromOffset(0))))
                                    .firstBatch()
                                    .isControlBatch()
                            ? "skipped"
                            : "delivered");
        });
    }

    private static void observeEnded(Scenario s, String protocol, Topic topic, TransactionalProducer producer) {
        s.observe(
                protocol + "offset",
                s.awaitResponse(
                        () -> s.call(committed(producer.group, topic).setRequireStable(true)),
                        text -> !text.contains("UNSTABLE")));
        s.observe(
                protocol + "stable end",
                s.awaitResponse(
                        () -> s.call(listOffsets(topic, at(LATEST)).setIsolationLevel(READ_COMMITTED)),
                        text -> !text.contains("offset=0")));
    }

    static void withoutBegin(Scenario s) {
        inBothProtocols(s, (protocol, topic, producer) -> {
            producer.init();
            s.observe(protocol + "commit", producer.call(producer.end(true)));
            s.observe(protocol + "abort", producer.call(producer.end(false)));
            observeErrors(s, protocol, producer, producer.offsets(1), producer.send("a"));
        });
    }

    static void fencing(Scenario s) {
        inBothProtocols(s, (protocol, topic, producer) -> {
            ApiMessage[] stale = nextRequests(producer.init().begin("a", 1));
            ApiMessage raise = producer.raiseEpoch();
            producer.init();
            observeErrors(s, protocol, producer, stale);
            observeErrors(s, protocol, producer, raise);
            s.observe(protocol + "AddPartitionsToTxn in version 1", s.errors(producer.call(stale[0], 1)));
            s.observe(protocol + "InitProducerId in version 3", s.errors(producer.call(raise, 3)));
            s.observe(protocol + "offset", s.call(committed(producer.group, topic)));
        });
    }

    static void timeout(Scenario s) {
        inBothProtocols(s, (protocol, topic, producer) -> {
            producer.given(producer.initRequest().setTransactionTimeoutMs(5000));
            producer.given(producer.addPartitions(0));
            producer.given(producer.send("a"));
            s.awaitResponse(
                    () -> s.call(listOffsets(topic, at(LATEST)).setIsolationLevel(READ_COMMITTED)),
                    text -> !text.contains("offset=0"));
            ApiMessage raise = producer.raiseEpoch();
            observeErrors(s, protocol, producer, nextRequests(producer));
            s.observe(protocol + "abort", s.errors(producer.call(producer.end(false))));
            observeErrors(s, protocol, producer, raise);
        });
    }

    static void initialization(Scenario s) {
        var producer = new TransactionalProducer(s, s.topic(), false);
        for (int millis : List.of(0, 3_600_001, 1)) {
            s.observe("timeout " + millis, producer.call(producer.initRequest().setTransactionTimeoutMs(millis)));
        }
        s.observe("second producer", producer.call(producer.initRequest()));
        ApiMessage raise = producer.raiseEpoch();
        s.observe("next epoch", producer.call(raise));
        s.observe("next epoch, repeated", producer.call(raise));
        s.observe("other producer ID", producer.call(producer.raiseEpoch().setProducerId(Long.MAX_VALUE)));
        s.observe("ID of 1025 bytes", producer.call(producer.initRequest().setTransactionalId("i".repeat(1025))));
    }

    static void unknownNames(Scenario s) {
        var producer = new TransactionalProducer(s, s.topic(), false).init();
        s.observe("partition", producer.call(producer.addPartitions(0, UNKNOWN_PARTITION)));
        observeErrors(
                s,
                "ID, ",
                producer,
                producer.addPartitions(0).setV3AndBelowTransactionalId("unknown"),
                producer.addOffsets().setTransactionalId("unknown"),
                producer.offsets(1).setTransactionalId("unknown"),
                producer.send("a").setTransactionalId("unknown"),
                producer.end(true).setTransactionalId("unknown"));
        var lost = new TransactionalProducer(s, s.unknownTopic(), true).init();
        observeErrors(s, "topic, ", lost, lost.addPartitions(0), lost.offsets(1));
    }

    static void members(Scenario s) {
        Topic topic = s.topic();
        var producer = new TransactionalProducer(s, topic, true).init();
        Member member = new Member(s, topic);
        member.join();
        Supplier<TxnOffsetCommitRequestData> offsets = () -> producer.offsets(1)
                .setGroupId(member.group())
                .setGenerationId(1)
                .setMemberId(member.identity().memberId());
        s.observe("before the assignment", producer.call(offsets.get()));
        s.given(member.sync(member));
        s.observe("member", producer.call(offsets.get()));
        s.observe("no member", producer.call(offsets.get().setGenerationId(-1).setMemberId("")));
        s.observe("other generation", producer.call(offsets.get().setGenerationId(7)));
        s.observe("unknown member", producer.call(offsets.get().setMemberId("unknown")));
        s.observe("unknown consumer group", producer.call(offsets.get().setGroupId(s.group())));
    }

    private static ApiMessage[] nextRequests(TransactionalProducer producer) {
        return new ApiMessage[] {
            producer.addPartitions(1),
            producer.addOffsets(),
            producer.offsets(2),
            producer.send("b"),
            producer.end(true)
        };
    }

    private static void observeErrors(
            Scenario s, String prefix, TransactionalProducer producer, ApiMessage... requests) {
        byApi(requests).forEach((api, request) -> s.observe(prefix + api, s.errors(producer.call(request))));
    }

    private interface Steps {
        void run(String protocol, Topic topic, TransactionalProducer producer);
    }

    private static void inBothProtocols(Scenario s, Steps steps) {
        for (boolean newProtocol : List.of(false, true)) {
            Topic topic = s.topic();
            steps.run(newProtocol ? "new, " : "old, ", topic, new TransactionalProducer(s, topic, newProtocol));
        }
    }
}
