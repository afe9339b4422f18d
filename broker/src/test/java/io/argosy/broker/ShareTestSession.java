package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.protocol.kafka.KafkaTestClient;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ShareFetchResponse;

/** A share session on its own connection, which reads partition 0 of one topic. Without a heartbeat, it starts at the first record. */
final class ShareTestSession implements AutoCloseable {

    static final byte GAP = 0;
    static final byte ACCEPT = 1;
    static final byte RELEASE = 2;
    static final byte REJECT = 3;
    static final byte RENEW = 4;

    final KafkaTestClient client;
    int epoch;

    private final String group;
    private final String member;
    private final Uuid topic;

    ShareTestSession(Broker broker, String group, String member, Uuid topic) {
        this(KafkaFetchTest.connect(broker), group, member, topic);
    }

    ShareTestSession(KafkaTestClient client, String group, String member, Uuid topic) {
        this.client = client;
        this.group = group;
        this.member = member;
        this.topic = topic;
    }

    ShareFetchRequestData fetchRequest(int recordsMax, int waitMillis) {
        var request = new ShareFetchRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setShareSessionEpoch(epoch)
                .setMaxRecords(recordsMax)
                .setMaxWaitMs(waitMillis);
        if (epoch++ == 0) {
            var partitions = new ShareFetchRequestData.FetchPartitionCollection();
            partitions.add(new ShareFetchRequestData.FetchPartition());
            request.topics()
                    .add(new ShareFetchRequestData.FetchTopic()
                            .setTopicId(topic)
                            .setPartitions(partitions));
        }
        return request;
    }

    ShareFetchResponseData fetch(int recordsMax, int waitMillis) {
        return client.call(fetchRequest(recordsMax, waitMillis), 2);
    }

    /** Waits for records, and returns their ranges, such as {@code 0-4#1} for the first attempt of five records. */
    List<String> acquire(int recordsMax) {
        return rangesOf(fetch(recordsMax, 20_000));
    }

    /** Like {@link #acquire}, without a wait. */
    List<String> acquireNow(int recordsMax) {
        return rangesOf(fetch(recordsMax, 0));
    }

    static List<ShareFetchResponseData.PartitionData> partitionsOf(ShareFetchResponseData response) {
        assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.NONE);
        return response.responses().stream()
                .flatMap(each -> each.partitions().stream())
                .toList();
    }

    /** Also checks that each acquired offset has a record. */
    static List<String> rangesOf(ShareFetchResponseData response) {
        List<String> ranges = new ArrayList<>();
        for (var partition : partitionsOf(response)) {
            assertThat(Errors.forCode(partition.errorCode())).isEqualTo(Errors.NONE);
            List<Long> offsets = new ArrayList<>();
            for (var batch : ShareFetchResponse.recordsOrFail(partition).batches()) {
                batch.ensureValid();
                batch.forEach(record -> offsets.add(record.offset()));
            }
            assertThat(offsets).isSorted().doesNotHaveDuplicates();
            for (var range : partition.acquiredRecords()) {
                assertThat(offsets)
                        .containsAll(LongStream.rangeClosed(range.firstOffset(), range.lastOffset())
                                .boxed()
                                .toList());
                ranges.add(range.firstOffset() + "-" + range.lastOffset() + "#" + range.deliveryCount());
            }
        }
        return ranges;
    }

    /** Returns the error of the request, or else of the partition. */
    Errors acknowledge(long first, long last, Byte... types) {
        var partitions = new ShareAcknowledgeRequestData.AcknowledgePartitionCollection();
        partitions.add(new ShareAcknowledgeRequestData.AcknowledgePartition()
                .setAcknowledgementBatches(List.of(new ShareAcknowledgeRequestData.AcknowledgementBatch()
                        .setFirstOffset(first)
                        .setLastOffset(last)
                        .setAcknowledgeTypes(List.of(types)))));
        var request = new ShareAcknowledgeRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setShareSessionEpoch(epoch++)
                .setIsRenewAck(List.of(types).contains(RENEW));
        request.topics()
                .add(new ShareAcknowledgeRequestData.AcknowledgeTopic()
                        .setTopicId(topic)
                        .setPartitions(partitions));
        ShareAcknowledgeResponseData response = client.call(request, 2);
        return Errors.forCode(
                response.errorCode() != 0
                        ? response.errorCode()
                        : response.responses()
                                .iterator()
                                .next()
                                .partitions()
                                .get(0)
                                .errorCode());
    }

    /** Makes the next request the last of the session. */
    ShareTestSession closing() {
        epoch = -1;
        return this;
    }

    @Override
    public void close() {
        client.close();
    }
}
