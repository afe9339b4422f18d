package io.argosy.broker.simulation.leader;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.broker.api.BatchReader;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import io.argosy.broker.simulation.checker.KafkaTransactionChecker;
import io.argosy.broker.simulation.checker.KafkaTransactionChecker.Copy;
import io.argosy.broker.state.queue.FetchedRecordBatch;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import io.argosy.wire.access.AuthenticationResult;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Reads a queue of the {@link TransactionalTopics} by offset. It starts over once, to read the records that have left the log. */
final class ReadCommittedReader extends ClientProcess {

    /** How the reader gets its records. */
    enum Protocol {
        /** Kafka's fetch with {@code read_committed}. */
        FETCH,
        /** RocketMQ's pull. */
        PULL,
        /** The API behind Argosy's fetch streams, on any replica. */
        STREAM
    }

    private static final byte READ_COMMITTED = 1;
    private static final int WAIT_MILLIS = 500;

    private final Queue queue;
    private final Protocol protocol;
    private long position;

    /** Only the response to the last request counts. */
    private int requestCount;

    ReadCommittedReader(BrokerSimulation simulation, Queue queue, Protocol protocol, SplittableRandom random) {
        super(simulation, protocol + "-" + queue, random);
        this.queue = queue;
        this.protocol = protocol;
    }

    @Override
    String language() {
        return "JAVA";
    }

    @Override
    void register(BrokerProcess replica) {}

    private KafkaTransactionChecker checker() {
        return simulation.checker().transactions();
    }

    @Override
    void start() {
        startOver();
        long durationNanos = simulation.script().durationMillis() * VirtualTime.MILLI;
        schedule(durationNanos - random.nextLong(durationNanos / 3), this::startOver);
        readPeriodically();
    }

    private void startOver() {
        position = 0;
        requestCount++;
        checker().onReaderStarted(name, queue);
    }

    private void readPeriodically() {
        // Polling at the end would only cost time.
        if (position < checker().endOffset(queue)) {
            read();
        }
        if (protocol == Protocol.FETCH && random.nextInt(3) == 0) {
            listStableOffset();
        }
        schedule(random.nextLong(3 * VirtualTime.SECOND), this::readPeriodically);
    }

    private void read() {
        int number = ++requestCount;
        switch (protocol) {
            case FETCH -> fetch(number);
            case PULL -> pull(number);
            case STREAM -> simulation.anyMachine(random).process().ifPresent(replica -> readBatches(replica, number));
        }
    }

    private int randomBytesMax() {
        return 1 + random.nextInt(random.nextInt(4) == 0 ? 400 : 20_000);
    }

    private void fetch(int number) {
        long from = position;
        var partition = new FetchRequestData.FetchPartition()
                .setPartition(queue.id())
                .setFetchOffset(from)
                .setPartitionMaxBytes(randomBytesMax());
        var request = new FetchRequestData()
                .setIsolationLevel(READ_COMMITTED)
                .setMinBytes(1)
                .setMaxWaitMs(WAIT_MILLIS);
        request.topics()
                .add(new FetchRequestData.FetchTopic().setTopic(queue.topic()).setPartitions(List.of(partition)));
        // Up to version 10, skip markers have another form.
        int version = random.nextInt(4) == 0 ? 10 : 12;
        KafkaSocket.toPresumedLeader(simulation, 0, random)
                .ifPresent(socket -> socket.call(request, version, new FetchResponseData(), response -> {
                    var result = response.responses().get(0).partitions().get(0);
                    List<Copy> copies = new ArrayList<>();
                    long next = addCopies((MemoryRecords) result.records(), from, copies);
                    onResponse(number, copies, next);
                    checker().onStableOffset(queue, result.lastStableOffset());
                }));
    }

    /** Adds the records that Kafka's consumer would return, and returns its next position. */
    private static long addCopies(MemoryRecords records, long from, List<Copy> copies) {
        long next = from;
        for (var batch : records.batches()) {
            batch.ensureValid();
            for (var record : batch) {
                if (!batch.isControlBatch() && record.offset() >= from) {
                    copies.add(new Copy(
                            record.offset(), UTF_8.decode(record.value()).toString()));
                }
            }
            next = batch.nextOffset();
        }
        return next;
    }

    private void listStableOffset() {
        long min = checker().stableOffsetMin(queue);
        var latest = new ListOffsetsRequestData.ListOffsetsPartition()
                .setPartitionIndex(queue.id())
                .setTimestamp(-1);
        var request = new ListOffsetsRequestData().setReplicaId(-1).setIsolationLevel(READ_COMMITTED);
        request.topics()
                .add(new ListOffsetsRequestData.ListOffsetsTopic()
                        .setName(queue.topic())
                        .setPartitions(List.of(latest)));
        KafkaSocket.toPresumedLeader(simulation, 0, random)
                .ifPresent(socket -> socket.call(request, 7, new ListOffsetsResponseData(), response -> {
                    var result = response.topics().get(0).partitions().get(0);
                    if (result.errorCode() == Errors.NONE.code()) {
                        checker().onStableOffsetListed(queue, result.offset(), min);
                    }
                }));
    }

    private void pull(int number) {
        call(
                "PullMessage",
                PullMessageRequest.newBuilder()
                        .setGroup(resource("pulls"))
                        .setMessageQueue(MessageQueue.newBuilder()
                                .setTopic(resource(queue.topic()))
                                .setId(queue.id()))
                        .setOffset(position)
                        .setFilterExpression(tagFilter("*"))
                        .setBatchSize(1 + random.nextInt(random.nextInt(4) == 0 ? 4 : 32))
                        .setLongPollingTimeout(duration(WAIT_MILLIS))
                        .build(),
                PullMessageResponse.parser(),
                3 * VirtualTime.SECOND,
                responses -> onResponse(
                        number,
                        responses.stream()
                                .filter(PullMessageResponse::hasMessage)
                                .map(response -> TransactionalTopics.copyOf(response.getMessage()))
                                .toList(),
                        responses.stream()
                                .filter(PullMessageResponse::hasNextOffset)
                                .mapToLong(PullMessageResponse::getNextOffset)
                                .findAny()
                                .orElse(position)),
                () -> {});
    }

    private void readBatches(BrokerProcess replica, int number) {
        // A replica that has just started may not have applied the topic yet.
        if (replica.state().topics().topic(queue.topic()).isPresent()) {
            BatchReader.Session session = replica.leader().batchReader().openSession();
            long from = position;
            session.execute(() -> readBatches(session, from, number));
        }
    }

    private void readBatches(BatchReader.Session session, long from, int number) {
        var caller = new CallContext(name, AuthenticationResult.NONE, "", language(), version(), "", userAgent(), 0, 0);
        List<Copy> copies = new ArrayList<>();
        session.open(caller, new QueueName(queue.topic(), queue.id()), queue.topic(), from)
                .read(randomBytesMax(), (range, entry) -> {
                    FetchedRecordBatch batch = entry.toRecordBatch(range, Integer.MAX_VALUE);
                    ByteBuffer bytes = ByteBuffer.allocate(batch.sizeBytes());
                    batch.writeTo(bytes, 0);
                    addCopies(MemoryRecords.readableRecords(bytes.rewind()), range.baseOffset(), copies);
                    return batch.sizeBytes();
                })
                .ifPresentOrElse(
                        result -> {
                            // A fetch stream waits for a download on the same replica.
                            if (result.download().isPresent() && number == requestCount) {
                                var _ = result.download()
                                        .get()
                                        .thenRunAsync(() -> readBatches(session, from, number), session::execute);
                                return;
                            }
                            session.close();
                            if (result.error().isEmpty()) {
                                onResponse(number, copies, result.nextOffset());
                            }
                        },
                        () -> session.execute(() -> readBatches(session, from, number)));
    }

    private void onResponse(int number, List<Copy> copies, long next) {
        if (number == requestCount && (next > position || !copies.isEmpty())) {
            checker().onRead(name, queue, copies, next);
            position = next;
            if (position < checker().stableOffsetMin(queue)) {
                read();
            }
        }
    }
}
