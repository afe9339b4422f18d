package io.argosy.broker.protocol.stream;

import io.argosy.broker.api.BatchReader;
import io.argosy.broker.protocol.common.BrokerServices;
import io.argosy.broker.protocol.common.ProtocolMetrics;
import io.argosy.proto.v1.FetchRequest;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientConnection;
import io.argosy.wire.protocol.ClientHeaders;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/** Opens Fetch streams, and holds the memory limits and metrics that they share. */
final class FetchService {

    /** A response may use an eighth of the free response memory, and a stream may buffer an eighth of the total. */
    private static final int RESPONSE_MEMORY_DIVISOR = 8;

    private static final int STREAM_BUFFER_BYTES_MIN = 32 << 10;
    private static final int STREAM_BUFFER_BYTES_MAX = 1 << 20;

    private final BrokerServices services;
    private final ByteBudget responseBudget;
    private final Set<FetchStream> streams = ConcurrentHashMap.newKeySet();
    private final AtomicLong unreadResponseBytes = new AtomicLong();

    private final LongAdder sentBytes = new LongAdder();
    private final LongAdder bytesSentFromDisk = new LongAdder();

    FetchService(BrokerServices services) {
        this.services = services;
        this.responseBudget = services.limits().responseBudget();
        ProtocolMetrics metrics = services.metrics();
        metrics.registerCounter(
                "argosy.fetch.bytes", "Bytes sent on Fetch streams, which Argosy pull consumers use", sentBytes::sum);
        metrics.registerCounter(
                "argosy.fetch.disk.bytes",
                "Bytes sent on Fetch streams that had to be read from disk",
                bytesSentFromDisk::sum);
        metrics.registerGauge("argosy.fetch.streams", "Open Fetch streams", streams::size);
        metrics.registerGauge(
                "argosy.fetch.waiting.bytes",
                "Bytes of Fetch responses that are waiting for slow clients",
                unreadResponseBytes::get);
    }

    ServerCall.Listener<FetchRequest> openStream(
            ServerCall<FetchRequest, OutboundFetchResponse> call, Metadata headers) {
        FetchStream stream = new FetchStream(this, call, identifyCaller(call, headers));
        streams.add(stream);
        stream.start();
        return stream;
    }

    StreamClientIdentity identifyCaller(ServerCall<?, ?> call, Metadata headers) {
        return identifyCaller(ClientConnection.of(call), headers);
    }

    StreamClientIdentity identifyCaller(ClientConnection connection, Metadata headers) {
        return new StreamClientIdentity(
                ClientHeaders.of(headers), services.authorizer()::identify, services.namespaces(), connection);
    }

    /** Ends all streams. Their clients open new ones, possibly at another replica. */
    void endStreams() {
        streams.forEach(FetchStream::end);
    }

    BrokerServices services() {
        return services;
    }

    void onStreamClosed(FetchStream stream) {
        streams.remove(stream);
    }

    void recordSentBytes(int bytes, boolean fromDisk) {
        sentBytes.add(bytes);
        bytesSentFromDisk.add(fromDisk ? bytes : 0);
    }

    /** The limit shrinks as the response memory fills up, so that active readers still make progress. */
    int responseBytesMax() {
        return (int) responseBudget.suggestedReservationBytes(BatchReader.READ_BYTES_MAX, RESPONSE_MEMORY_DIVISOR);
    }

    /** With n streams open, a new one gets 1/(8n) of the response memory, so stalled ones use only part of it. */
    int streamBufferBytes() {
        long part = responseBudget.capacityBytes() / RESPONSE_MEMORY_DIVISOR / Math.max(1, streams.size());
        return (int) Math.max(STREAM_BUFFER_BYTES_MIN, Math.min(STREAM_BUFFER_BYTES_MAX, part));
    }

    /** Adds to the size of the unread responses; a negative value subtracts. */
    void addUnreadResponseBytes(long bytes) {
        unreadResponseBytes.addAndGet(bytes);
    }
}
