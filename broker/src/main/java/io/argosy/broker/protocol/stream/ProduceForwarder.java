package io.argosy.broker.protocol.stream;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.argosy.broker.api.PendingRequest;
import io.argosy.proto.v1.ProduceOutcome;
import io.argosy.proto.v1.ProduceRelayGrpc;
import io.argosy.proto.v1.ProduceRequest;
import io.argosy.proto.v1.ProduceResponse;
import io.argosy.raft.ReplicaId;
import io.argosy.wire.bulk.InboundProduceRequest;
import io.argosy.wire.grpc.RawBytesMarshaller;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards the requests of one client's Produce stream to the leader, in order. Every forwarded batch is completed
 * exactly once: with the leader's result, or with an error that makes the client resend it. The forwarder itself never
 * retries.
 *
 * <p>Requests are queued until the connection is ready. Methods only add a task to a serial executor, so any thread may
 * call them, even while it holds a lock.
 */
final class ProduceForwarder {

    private static final Logger log = LoggerFactory.getLogger(ProduceForwarder.class);

    private static final MethodDescriptor<ByteString, ProduceResponse> METHOD =
            ProduceRelayGrpc.getForwardProduceMethod().toBuilder(
                            RawBytesMarshaller.INSTANCE,
                            ProduceRelayGrpc.getForwardProduceMethod().getResponseMarshaller())
                    .build();

    /** A batch that waits for the leader's outcome. */
    interface ForwardedBatch extends PendingRequest {
        void onResponse(ProduceOutcome outcome);
    }

    private final ReplicaId leader;
    private final SynchronizationContext syncContext = new SynchronizationContext((thread, failure) -> {
        log.error("forwarding a produce stream failed", failure);
        close();
    });
    private volatile boolean closed;

    // Only tasks of the serial executor use the following fields.
    private final Map<Long, ForwardedBatch> inFlightBatches = new LinkedHashMap<>();
    private final List<ByteString> unsentRequests = new ArrayList<>();
    private @Nullable ClientCall<ByteString, ProduceResponse> call;
    private long lastCorrelationId;

    ProduceForwarder(ReplicaId leader) {
        this.leader = leader;
    }

    /** Opens the stream to the leader when the channel is ready. The headers identify the client. */
    void open(CompletableFuture<Channel> channel, Metadata headers) {
        var _ = channel.whenComplete((ready, failure) -> syncContext.execute(() -> {
            if (failure != null) {
                log.debug("cannot reach the leader to forward batches leader={} reason={}", leader, failure.toString());
                end(false);
            } else if (!closed) {
                start(ready, headers);
            }
        }));
    }

    private void start(Channel channel, Metadata headers) {
        ClientCall<ByteString, ProduceResponse> started = channel.newCall(METHOD, CallOptions.DEFAULT);
        call = started;
        started.start(new LeaderListener(), headers);
        started.request(Integer.MAX_VALUE);
        unsentRequests.forEach(started::sendMessage);
        unsentRequests.clear();
    }

    ReplicaId leader() {
        return leader;
    }

    boolean isClosed() {
        return closed;
    }

    /** Forwards a request. {@code batches} has one element for each of the request's batches, in the same order. */
    void forward(InboundProduceRequest request, List<? extends ForwardedBatch> batches) {
        syncContext.execute(() -> {
            if (closed) {
                batches.forEach(PendingRequest::notLeader);
                return;
            }
            // Assign new correlation IDs, because the client's need not be unique. In protobuf the last value of a
            // field wins, so appending the field overrides it without copying the request.
            ByteString renumbered = UnsafeByteOperations.unsafeWrap(request.bytes())
                    .concat(ProduceRequest.newBuilder()
                            .setCorrelation(lastCorrelationId + 1)
                            .build()
                            .toByteString());
            batches.forEach(batch -> inFlightBatches.put(++lastCorrelationId, batch));
            if (call == null) {
                unsentRequests.add(renumbered);
            } else {
                call.sendMessage(renumbered);
            }
        });
    }

    /** Cancels the stream, and ends the batches that the leader has not answered. */
    void close() {
        syncContext.execute(() -> end(call != null));
    }

    private void end(boolean mayBeStored) {
        if (closed) {
            return;
        }
        closed = true;
        if (call != null) {
            call.cancel("the forwarding of a produce stream has ended", null);
        }
        List<ForwardedBatch> batches = List.copyOf(inFlightBatches.values());
        inFlightBatches.clear();
        unsentRequests.clear();
        batches.forEach(mayBeStored ? PendingRequest::outcomeUnknown : PendingRequest::notLeader);
    }

    private final class LeaderListener extends ClientCall.Listener<ProduceResponse> {

        @Override
        public void onMessage(ProduceResponse response) {
            syncContext.execute(() -> {
                for (ProduceOutcome outcome : response.getOutcomesList()) {
                    ForwardedBatch batch = inFlightBatches.remove(outcome.getCorrelation());
                    if (batch != null) {
                        batch.onResponse(outcome);
                    }
                }
            });
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            // A leader of an older version does not know the method, so it has stored nothing.
            syncContext.execute(() -> end(status.getCode() != Status.Code.UNIMPLEMENTED));
        }
    }
}
