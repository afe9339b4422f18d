package io.argosy.broker.simulation.leader;

import static io.argosy.broker.simulation.leader.KafkaClients.TOPIC;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * A Kafka consumer with its own consumer group. It is either a member that ignores leader epochs, like KafkaJS, or assigns the
 * partition itself and validates its position, like the Java client. Each method runs the simulation until it is done.
 */
final class KafkaReader {

    private static final int NONE = -1;

    final String group;
    private final BrokerSimulation simulation;
    private final boolean isMember;
    private String memberId = "";
    private int generation = NONE;
    private long position = NONE;
    private int epoch = NONE;
    private long validatedTerm;

    KafkaReader(BrokerSimulation simulation, String group, boolean isMember) {
        this.simulation = simulation;
        this.group = group;
        this.isMember = isMember;
    }

    void readToEnd() {
        if (position == NONE || (isMember && !heartbeat())) {
            start();
        }
        if (epoch != NONE && validatedTerm != simulation.group().term()) {
            validatePosition();
        }
        long before;
        do {
            before = position;
            fetch();
        } while (position != before);
    }

    /** Closes the consumer, which commits its position without validating it, and starts another. */
    void commitAndRestart() {
        if (position != NONE) {
            var partition = new OffsetCommitRequestData.OffsetCommitRequestPartition()
                    .setCommittedOffset(position)
                    .setCommittedLeaderEpoch(epoch);
            var request = new OffsetCommitRequestData()
                    .setGroupId(group)
                    .setMemberId(memberId)
                    .setGenerationIdOrMemberEpoch(generation);
            request.topics()
                    .add(new OffsetCommitRequestData.OffsetCommitRequestTopic()
                            .setName(TOPIC)
                            .setPartitions(List.of(partition)));
            short error = call(request, 8, new OffsetCommitResponseData())
                    .topics()
                    .get(0)
                    .partitions()
                    .get(0)
                    .errorCode();
            simulation
                    .checker()
                    .recordEvent(group + " commits " + position + " of epoch " + epoch + ": " + Errors.forCode(error));
        }
        start();
    }

    private void start() {
        if (isMember) {
            join();
        }
        var request = new OffsetFetchRequestData().setGroupId(group);
        request.topics()
                .add(new OffsetFetchRequestData.OffsetFetchRequestTopic()
                        .setName(TOPIC)
                        .setPartitionIndexes(List.of(0)));
        var committed = call(request, 7, new OffsetFetchResponseData())
                .topics()
                .get(0)
                .partitions()
                .get(0);
        requireSuccess(committed.errorCode());
        // Without a commit, the consumer begins after the records of the earlier phases.
        position = Math.max(
                committed.committedOffset(), simulation.checker().kafka().storedEnd());
        epoch = committed.committedLeaderEpoch();
        validatedTerm = 0;
    }

    /** The member is static, so that it replaces its predecessor at once. */
    private void join() {
        var request = new JoinGroupRequestData()
                .setGroupId(group)
                .setGroupInstanceId(group)
                .setProtocolType("simulated")
                .setSessionTimeoutMs(600_000)
                .setRebalanceTimeoutMs(600_000);
        request.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("all"));
        var joined = call(request, 5, new JoinGroupResponseData());
        requireSuccess(joined.errorCode());
        memberId = joined.memberId();
        generation = joined.generationId();
        var sync = new SyncGroupRequestData()
                .setGroupId(group)
                .setMemberId(memberId)
                .setGenerationId(generation);
        requireSuccess(call(sync, 3, new SyncGroupResponseData()).errorCode());
    }

    private boolean heartbeat() {
        var request = new HeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(memberId)
                .setGenerationId(generation);
        return call(request, 3, new HeartbeatResponseData()).errorCode() == Errors.NONE.code();
    }

    private void validatePosition() {
        var partition = new OffsetForLeaderEpochRequestData.OffsetForLeaderPartition().setLeaderEpoch(epoch);
        var request = new OffsetForLeaderEpochRequestData();
        request.topics()
                .add(new OffsetForLeaderEpochRequestData.OffsetForLeaderTopic()
                        .setTopic(TOPIC)
                        .setPartitions(List.of(partition)));
        var end = call(request, 4, new OffsetForLeaderEpochResponseData())
                .topics()
                .find(TOPIC)
                .partitions()
                .get(0);
        requireSuccess(end.errorCode());
        position = Math.min(position, end.endOffset());
        validatedTerm = simulation.group().term();
    }

    /** A position beyond the end stays unchanged. The records below it are skipped, as with {@code auto.offset.reset=latest}. */
    private void fetch() {
        var partition =
                new FetchRequestData.FetchPartition().setFetchOffset(position).setPartitionMaxBytes(1 << 20);
        var request = new FetchRequestData();
        request.topics().add(new FetchRequestData.FetchTopic().setTopic(TOPIC).setPartitions(List.of(partition)));
        var result = call(request, 12, new FetchResponseData())
                .responses()
                .get(0)
                .partitions()
                .get(0);
        for (var batch : ((MemoryRecords) result.records()).batches()) {
            for (var record : batch) {
                simulation
                        .checker()
                        .kafka()
                        .onConsumed(
                                group,
                                StandardCharsets.UTF_8.decode(record.value()).toString());
            }
            position = batch.nextOffset();
            epoch = isMember ? NONE : batch.partitionLeaderEpoch();
        }
    }

    private <R extends ApiMessage> R call(ApiMessage request, int version, R response) {
        return KafkaSocket.callLeader(simulation, request, version, response);
    }

    static void requireSuccess(short errorCode) {
        if (errorCode != Errors.NONE.code()) {
            throw new IllegalStateException("a request has failed without a fault: " + Errors.forCode(errorCode));
        }
    }
}
