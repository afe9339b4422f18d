package io.argosy.chaos.frames;

import io.argosy.chaos.frames.Scenario.Topic;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Builds and sends the requests of a producer with its own transactional ID and consumer group, for partition 0 of a topic. */
final class TransactionalProducer {

    private final Scenario scenario;
    private final Topic topic;
    private final boolean newProtocol;
    final String id;
    final String group;
    long producerId = -1;
    private short epoch = -1;
    private int sequence;

    /** @param newProtocol whether the producer follows KIP-890 */
    TransactionalProducer(Scenario scenario, Topic topic, boolean newProtocol) {
        this.scenario = scenario;
        this.topic = topic;
        this.newProtocol = newProtocol;
        this.id = scenario.newName("", "TRANSACTION");
        this.group = scenario.group();
    }

    /** Sends a request in the producer's protocol. */
    Object call(ApiMessage request) {
        ApiKeys api = ApiKeys.forId(request.apiKey());
        boolean differs = List.of(ApiKeys.PRODUCE, ApiKeys.TXN_OFFSET_COMMIT, ApiKeys.END_TXN)
                .contains(api);
        return call(request, Requests.highestVersion(api) - (differs && !newProtocol ? 1 : 0));
    }

    /** Retries while Kafka loads its coordinator or writes markers, and adopts a new epoch. */
    Object call(ApiMessage request, int version) {
        Object[] response = new Object[1];
        scenario.awaitResponse(
                () -> response[0] = scenario.call(request, version),
                text -> !text.matches(".*(CONCURRENT|COORDINATOR|NOT_ENOUGH).*"));
        if (response[0] instanceof InitProducerIdResponseData init) {
            adopt(init.producerId(), init.producerEpoch());
        } else if (response[0] instanceof EndTxnResponseData end) {
            adopt(end.producerId(), end.producerEpoch());
        }
        return response[0];
    }

    private void adopt(long newProducerId, short newEpoch) {
        if (newProducerId >= 0) {
            producerId = newProducerId;
            epoch = newEpoch;
            sequence = 0;
        }
    }

    void given(ApiMessage request) {
        scenario.assertSuccess(call(request));
    }

    TransactionalProducer init() {
        given(initRequest());
        return this;
    }

    /** Begins a transaction with one record and a consumer offset. */
    TransactionalProducer begin(String value, long offset) {
        if (!newProtocol) {
            given(addPartitions(0));
            given(addOffsets());
        }
        given(send(value));
        given(offsets(offset));
        return this;
    }

    InitProducerIdRequestData initRequest() {
        return Requests.initProducerId().setTransactionalId(id);
    }

    /** Asks for the next epoch, as after an abortable error. */
    InitProducerIdRequestData raiseEpoch() {
        return initRequest().setProducerId(producerId).setProducerEpoch(epoch);
    }

    AddPartitionsToTxnRequestData addPartitions(Integer... partitions) {
        var request = new AddPartitionsToTxnRequestData()
                .setV3AndBelowTransactionalId(id)
                .setV3AndBelowProducerId(producerId)
                .setV3AndBelowProducerEpoch(epoch);
        request.v3AndBelowTopics()
                .add(new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic()
                        .setName(topic.name())
                        .setPartitions(List.of(partitions)));
        return request;
    }

    AddOffsetsToTxnRequestData addOffsets() {
        return new AddOffsetsToTxnRequestData()
                .setTransactionalId(id)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setGroupId(group);
    }

    TxnOffsetCommitRequestData offsets(long offset) {
        return new TxnOffsetCommitRequestData()
                .setTransactionalId(id)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setGroupId(group)
                .setTopics(List.of(new TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic()
                        .setName(topic.name())
                        .setPartitions(List.of(new TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition()
                                .setCommittedOffset(offset)))));
    }

    ProduceRequestData send(String value) {
        return Requests.produce(
                        topic,
                        MemoryRecords.withTransactionalRecords(
                                Compression.NONE, producerId, epoch, sequence++, Batches.records(value)))
                .setTransactionalId(id);
    }

    EndTxnRequestData end(boolean commits) {
        return new EndTxnRequestData()
                .setTransactionalId(id)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setCommitted(commits);
    }
}
