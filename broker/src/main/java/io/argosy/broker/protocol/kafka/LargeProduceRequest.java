package io.argosy.broker.protocol.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.UnsafeByteOperations;
import io.argosy.broker.leader.quota.TrafficDirection;
import io.argosy.server.listener.ClientListenerFactory;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads a Produce request without holding all of it in memory. Each batch becomes a frame and a call of its own, which waits
 * like any other. A last, empty frame responds with the results of those calls. Used on the connection's thread.
 */
final class LargeProduceRequest {
    /** The default limit of Kafka, and of the Go clients Sarama and franz-go. */
    static final int BYTES_MAX = 100 << 20;

    /** The largest batch, and the largest request that is read as one frame. */
    static final int PART_BYTES_MAX = ClientListenerFactory.REQUEST_BYTES_MAX;

    /** The estimated heap that a topic or a partition takes in the response. */
    private static final int RESULT_BYTES = 128;

    private static final int TAG_COUNT_UNREAD = -1;

    /** The part of the request that comes next, after any tagged fields. */
    private enum Next {
        HEADER,
        SETTINGS,
        TOPIC,
        PARTITION,
        UNUSED_BYTES,
        RESPONSE,
        NOTHING
    }

    private final KafkaHandler<Produce.Request, Produce.Response> handler;
    private final MemoryShares memory;
    private Next next = Next.HEADER;
    private int bytesLeft;
    private int bytesToSkip;
    private int tagsLeft;
    private int topicsLeft;
    private int partitionsLeft;
    private int elementCount;
    private boolean awaitsInput;
    private long inputAwaitedSinceNanos;
    private long reservedBytes;
    private long oversizedBytes;

    private int version;
    private int correlationId;
    private String clientId = "";
    private String transactionalId = "";
    private short acks;
    private int timeoutMillis;
    private String topic = "";
    private int partition;

    private final List<Produce.ResponseTopic> results = new ArrayList<>();
    private List<Node> nodeEndpoints = List.of();
    private int errorTextCount;

    @SuppressWarnings("unchecked") // The entry is that of Produce.
    LargeProduceRequest(KafkaHandlerTable.Entry<?, ?> entry, int size, MemoryShares memory) {
        this.handler = (KafkaHandler<Produce.Request, Produce.Response>) entry.handler();
        this.bytesLeft = size;
        this.memory = memory;
    }

    /**
     * Reads up to the next batch, and returns its frame. Returns null if it needs input, or the results of earlier calls.
     *
     * @throws InvalidFrameException if the request is malformed or exceeds a limit
     */
    @Nullable
    IncomingFrame nextFrame(ByteBuf input, boolean callsEnded, long nowNanos) {
        inputAwaitedSinceNanos = awaitsInput ? inputAwaitedSinceNanos : nowNanos;
        awaitsInput = true;
        while (skip(input)) {
            if (next == Next.RESPONSE) {
                awaitsInput = false;
                return callsEnded ? frame(0, (request, call) -> respond(call), nowNanos) : null;
            }
            ByteBuffer in = input.nioBuffer(input.readerIndex(), Math.min(bytesLeft, input.readableBytes()))
                    .slice();
            int batchBytes;
            try {
                batchBytes = readElement(in);
            } catch (BufferUnderflowException e) {
                require(in.limit() < bytesLeft, "the request ends before its last field");
                return null;
            }
            require(++elementCount <= RequestDecoder.FIELDS_MAX, "the request has too many fields");
            input.skipBytes(in.position());
            bytesLeft -= in.position();
            bytesLeft -= Math.max(bytesToSkip, batchBytes);
            require(bytesLeft >= 0, "a length exceeds the rest of the request");
            if (batchBytes >= 0) {
                awaitsInput = false;
                return frame(batchBytes, this::startPart, nowNanos);
            }
        }
        return null;
    }

    private boolean skip(ByteBuf input) {
        int count = Math.min(bytesToSkip, input.readableBytes());
        input.skipBytes(count);
        bytesToSkip -= count;
        return bytesToSkip == 0;
    }

    private IncomingFrame frame(int size, KafkaHandler<Produce.Request, Produce.Response> action, long nowNanos) {
        return new IncomingFrame(
                new KafkaHandlerTable.Entry<>(Produce.API, action), size, Optional.empty(), memory, nowNanos);
    }

    /** Returns the size of the batch that follows, or -1. An element that is incomplete can be read again. */
    private int readElement(ByteBuffer in) {
        if (tagsLeft == TAG_COUNT_UNREAD) {
            tagsLeft = isFlexible() ? RequestDecoder.readVarint(in) : 0;
        } else if (tagsLeft > 0) {
            RequestDecoder.readVarint(in);
            bytesToSkip = RequestDecoder.readVarint(in);
            tagsLeft--;
        } else if (next == Next.HEADER) {
            version = (short) in.getInt();
            correlationId = in.getInt();
            clientId = readString(in, false);
            endStructure(Next.SETTINGS);
        } else if (next == Next.SETTINGS) {
            transactionalId = version >= ProduceHandler.RECORD_BATCH_VERSION_MIN ? readString(in, isFlexible()) : "";
            acks = in.getShort();
            timeoutMillis = in.getInt();
            topicsLeft = readLength(in);
            next = Next.TOPIC;
        } else if (next == Next.TOPIC && topicsLeft > 0) {
            topic = readString(in, isFlexible());
            partitionsLeft = readLength(in);
            reserve(RESULT_BYTES + Character.BYTES * topic.length());
            results.add(new Produce.ResponseTopic(topic, new ArrayList<>()));
            topicsLeft--;
            next = Next.PARTITION;
        } else if (next == Next.PARTITION && partitionsLeft > 0) {
            return readPartition(in);
        } else if (next == Next.UNUSED_BYTES) {
            bytesToSkip = bytesLeft;
            next = Next.RESPONSE;
        } else {
            endStructure(next == Next.PARTITION ? Next.TOPIC : Next.UNUSED_BYTES);
        }
        return -1;
    }

    private int readPartition(ByteBuffer in) {
        partition = in.getInt();
        int size = readLength(in);
        partitionsLeft--;
        endStructure(Next.PARTITION);
        reserve(RESULT_BYTES);
        // The result of a batch that is not skipped replaces this one.
        resultsOfTopic().add(errorResult(partition, KafkaError.MESSAGE_TOO_LARGE));
        if (size <= PART_BYTES_MAX) {
            return size;
        }
        bytesToSkip = size;
        oversizedBytes += size;
        return -1;
    }

    private void endStructure(Next following) {
        tagsLeft = TAG_COUNT_UNREAD;
        next = following;
    }

    private boolean isFlexible() {
        return Produce.API.isFlexible(version);
    }

    private int readLength(ByteBuffer in) {
        return Math.max(0, isFlexible() ? RequestDecoder.readVarint(in) - 1 : in.getInt());
    }

    private static String readString(ByteBuffer in, boolean flexible) {
        int length = flexible ? RequestDecoder.readVarint(in) - 1 : in.getShort();
        require(length <= Short.MAX_VALUE, "a string is too long");
        byte[] bytes = new byte[Math.max(0, length)];
        in.get(bytes);
        return new String(bytes, UTF_8);
    }

    /** Results must not hold request memory, for which the next batch may wait. */
    private void reserve(int bytes) {
        require(memory.sessions().tryReserve(bytes), "the memory for sessions has no room for so many partitions");
        reservedBytes += bytes;
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new InvalidFrameException(problem);
        }
    }

    /** Returns the request for the bytes of the last frame. */
    <Q> RequestDecoder.Decoded<Q> decode(KafkaApi<Q, ?> api, byte[] batch) {
        var data = new Produce.RequestPartition(partition, UnsafeByteOperations.unsafeWrap(batch));
        var request = new Produce.Request(
                transactionalId, acks, timeoutMillis, List.of(new Produce.RequestTopic(topic, List.of(data))));
        return new RequestDecoder.Decoded<>(
                version, correlationId, clientId, api.requestClass.cast(request), 0, true, Optional.empty());
    }

    private List<Produce.ResponsePartition> resultsOfTopic() {
        return results.get(results.size() - 1).partitionResponses();
    }

    private void startPart(Produce.Request request, KafkaCall<Produce.Response> call) {
        List<Produce.ResponsePartition> ofTopic = resultsOfTopic();
        int position = ofTopic.size() - 1;
        call.collectResponse(response -> {
            Produce.ResponsePartition result =
                    response.responses().get(0).partitionResponses().get(0);
            boolean omitsText = result.errorMessage() != null && ++errorTextCount > ProduceHandler.ERROR_TEXTS_MAX;
            ofTopic.set(position, omitsText ? errorResult(result.index(), result.errorCode()) : result);
            nodeEndpoints = response.nodeEndpoints().isEmpty() ? nodeEndpoints : response.nodeEndpoints();
        });
        handler.handle(request, call);
    }

    private static Produce.ResponsePartition errorResult(int index, KafkaError error) {
        return new Produce.ResponsePartition(index, error, -1, -1, -1, List.of(), null, null);
    }

    private void respond(KafkaCall<Produce.Response> call) {
        next = Next.NOTHING;
        if (oversizedBytes > 0) {
            call.rejected(KafkaError.MESSAGE_TOO_LARGE, "a batch has more than " + PART_BYTES_MAX + " bytes");
        }
        int throttleMillis = call.charge(TrafficDirection.IN, 0, oversizedBytes);
        if (acks == 0) {
            call.endWithoutResponse();
        } else {
            call.respond(new Produce.Response(results, throttleMillis, nodeEndpoints));
        }
    }

    boolean awaitsInput() {
        return awaitsInput;
    }

    /** Returns how long the broker has waited for the start of the next batch. */
    long sendingNanos(long nowNanos) {
        return awaitsInput ? nowNanos - inputAwaitedSinceNanos : 0;
    }

    boolean hasEnded() {
        return next == Next.NOTHING;
    }

    void release() {
        memory.sessions().release(reservedBytes);
    }
}
