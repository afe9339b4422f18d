package io.argosy.client.sim;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import io.argosy.client.internal.RouteQueue;
import io.argosy.client.sim.SimulatedGroup.OffsetKey;
import io.argosy.client.sim.SimulatedHost.Incoming;
import io.argosy.client.sim.SimulatedHost.Outgoing;
import io.argosy.client.sim.StoredLog.StoredMessage;
import io.argosy.proto.v1.BulkGrpc;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v1.FetchRequest;
import io.argosy.proto.v1.FetchResponse;
import io.argosy.proto.v1.RenewLeasesResponse;
import io.argosy.proto.v1.Run;
import io.argosy.proto.v2.AckMessageResponse;
import io.argosy.proto.v2.AckMessageResultEntry;
import io.argosy.proto.v2.ChangeInvisibleDurationResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.GetOffsetResponse;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import io.argosy.proto.v2.QueryOffsetPolicy;
import io.argosy.proto.v2.QueryOffsetResponse;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.proto.v2.UpdateOffsetResponse;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import io.argosy.wire.protocol.ProtoTimes;
import io.argosy.wire.protocol.Statuses;
import io.grpc.Status;
import java.util.List;
import java.util.function.BooleanSupplier;

/** What one replica serves to consumers. */
final class ReadServices {

    private final SimulatedGroup group;
    private final SimulatedHost host;

    ReadServices(SimulatedGroup group, SimulatedHost host) {
        this.group = group;
        this.host = host;
    }

    void registerHandlers() {
        host.registerMethod(BulkGrpc.getFetchMethod(), FetchHandler::new);
        host.registerMethod(MessagingServiceGrpc.getPullMessageMethod(), PullHandler::new);
        host.registerMethod(MessagingServiceGrpc.getReceiveMessageMethod(), ReceiveHandler::new);
        host.registerUnaryMethod(MessagingServiceGrpc.getAckMessageMethod(), request -> {
            AckMessageResponse.Builder response =
                    AckMessageResponse.newBuilder().setStatus(Statuses.OK);
            request.getEntriesList().forEach(entry -> {
                Code code = group.deliveries.acknowledge(entry.getReceiptHandle());
                response.addEntries(AckMessageResultEntry.newBuilder()
                        .setMessageId(entry.getMessageId())
                        .setStatus(Statuses.of(code)));
            });
            return response.build();
        });
        // Only the receipt handle changes. The lease ends at its original time.
        host.registerUnaryMethod(
                MessagingServiceGrpc.getChangeInvisibleDurationMethod(),
                request -> ChangeInvisibleDurationResponse.newBuilder()
                        .setStatus(Statuses.OK)
                        .setReceiptHandle(request.getReceiptHandle() + "-changed")
                        .build());
        registerOffsetHandlers();
    }

    private void registerOffsetHandlers() {
        host.registerUnaryMethod(MessagingServiceGrpc.getQueryOffsetMethod(), request -> {
            MessageQueue queue = request.getMessageQueue();
            int end = group.log
                    .queueMessages(queue.getTopic().getName(), queue.getId())
                    .size();
            return QueryOffsetResponse.newBuilder()
                    .setStatus(Statuses.OK)
                    .setOffset(request.getQueryOffsetPolicy() == QueryOffsetPolicy.BEGINNING ? 0 : end)
                    .build();
        });
        host.registerUnaryMethod(MessagingServiceGrpc.getUpdateOffsetMethod(), request -> {
            group.committedOffsets.put(
                    new OffsetKey(request.getGroup(), request.getMessageQueue()), request.getOffset());
            return UpdateOffsetResponse.newBuilder().setStatus(Statuses.OK).build();
        });
        host.registerUnaryMethod(MessagingServiceGrpc.getGetOffsetMethod(), request -> {
            Long offset = group.committedOffsets.get(new OffsetKey(request.getGroup(), request.getMessageQueue()));
            return GetOffsetResponse.newBuilder()
                    .setStatus(Statuses.of(offset == null ? Code.OFFSET_NOT_FOUND : Code.OK))
                    .setOffset(offset == null ? 0 : offset)
                    .build();
        });
    }

    void registerLeaseRenewalHandler() {
        host.registerMethod(CallsGrpc.getRenewLeasesMethod(), responses -> request -> {
            group.leaseRenewalRequestCount++;
            if (group.leaseRenewalsToDrop > 0) {
                group.leaseRenewalsToDrop--;
                return;
            }
            RenewLeasesResponse.Builder response =
                    RenewLeasesResponse.newBuilder().setStatus(Statuses.OK);
            for (int i = 0; i < request.getReceiptHandlesCount(); i++) {
                if (!group.deliveries.renewLease(request.getReceiptHandles(i))) {
                    response.addEnded(i);
                }
            }
            responses.send(response.build());
            responses.close(Status.OK);
        });
    }

    /** Goes on as soon as there is something, or when time is up, unless the call has ended. */
    private abstract class LongPoll<Q> implements Incoming<Q> {
        boolean finished;

        void runWhenReady(BooleanSupplier ready, double millisLeft, Runnable next) {
            if (finished) {
                return;
            }
            if (ready.getAsBoolean() || millisLeft <= 0) {
                next.run();
            } else {
                host.runAfter(group.pollMillis, () -> runWhenReady(ready, millisLeft - group.pollMillis, next));
            }
        }

        @Override
        public void onClosed() {
            finished = true;
        }
    }

    private final class FetchHandler extends LongPoll<FetchRequest> {
        private final Outgoing<FetchResponse> responses;

        FetchHandler(Outgoing<FetchResponse> responses) {
            this.responses = responses;
        }

        @Override
        public void onMessage(FetchRequest request) {
            List<StoredMessage> queue = group.log.queueMessages(request.getTopic(), request.getQueueId());
            runWhenReady(
                    () -> queue.size() != request.getOffset(),
                    request.getWaitMillis(),
                    () -> responses.send(response(request, queue)));
        }

        private FetchResponse response(FetchRequest request, List<StoredMessage> queue) {
            FetchResponse.Builder response = FetchResponse.newBuilder().setCorrelation(request.getCorrelation());
            long next = request.getOffset();
            response.setMaxOffset(queue.size());
            if (next > queue.size()) {
                return response.setNextOffset(next)
                        .setCode(Code.OFFSET_NOT_FOUND_VALUE)
                        .build();
            }
            int bytes = 0;
            while (next < queue.size()
                    && response.getRunsCount() < group.runsPerFetchMax
                    && (bytes == 0 || bytes < request.getBytesMax())) {
                StoredMessage first = queue.get((int) next);
                int count = first.batch().count() - first.indexInBatch();
                response.addRuns(Run.newBuilder()
                        .setBaseOffset(next)
                        .setFirstOrdinal(first.indexInBatch())
                        .setCount(count)
                        .setTimestampMillis(1)
                        .setPayload(ByteString.copyFrom(first.batch().bytes())));
                next += count;
                bytes += first.batch().bytes().remaining();
            }
            return response.setNextOffset(next)
                    .setCode(response.getRunsCount() == 0 ? Code.MESSAGE_NOT_FOUND_VALUE : Code.OK_VALUE)
                    .build();
        }
    }

    private final class PullHandler extends LongPoll<PullMessageRequest> {
        private final Outgoing<PullMessageResponse> responses;

        PullHandler(Outgoing<PullMessageResponse> responses) {
            this.responses = responses;
        }

        @Override
        public void onMessage(PullMessageRequest request) {
            String topic = request.getMessageQueue().getTopic().getName();
            int queueId = request.getMessageQueue().getId();
            List<StoredMessage> queue = group.log.queueMessages(topic, queueId);
            double wait = ProtoTimes.toJava(request.getLongPollingTimeout()).toMillis();
            runWhenReady(() -> queue.size() > request.getOffset(), wait, () -> {
                int from = (int) request.getOffset();
                List<StoredMessage> found = queue.subList(
                        Math.min(from, queue.size()), Math.min(queue.size(), from + request.getBatchSize()));
                responses.send(PullMessageResponse.newBuilder()
                        .setStatus(Statuses.of(found.isEmpty() ? Code.MESSAGE_NOT_FOUND : Code.OK))
                        .build());
                found.forEach(stored -> responses.send(PullMessageResponse.newBuilder()
                        .setMessage(toProto(topic, queueId, stored))
                        .build()));
                responses.send(PullMessageResponse.newBuilder()
                        .setNextOffset((long) from + found.size())
                        .build());
                responses.close(Status.OK);
            });
        }
    }

    private final class ReceiveHandler extends LongPoll<ReceiveMessageRequest> {
        private final Outgoing<ReceiveMessageResponse> responses;

        ReceiveHandler(Outgoing<ReceiveMessageResponse> responses) {
            this.responses = responses;
        }

        @Override
        public void onMessage(ReceiveMessageRequest request) {
            String topic = request.getMessageQueue().getTopic().getName();
            String consumers = request.getGroup().getName();
            List<Deliveries.Delivery> taken = group.deliveries.ofAttempt(request.getAttemptId());
            double wait = ProtoTimes.toJava(request.getLongPollingTimeout()).toMillis();
            runWhenReady(
                    () -> {
                        for (int queue = 0; queue <= group.log.highestQueueId && taken.isEmpty(); queue++) {
                            taken.addAll(group.deliveries.leaseMessages(
                                    consumers,
                                    topic,
                                    queue,
                                    request.getBatchSize(),
                                    LeaseRenewalTerms.hasRenewalFlag(request)));
                        }
                        return !taken.isEmpty() || group.topicsDeleted || !group.receivesWait;
                    },
                    wait,
                    () -> {
                        if (group.topicsDeleted) {
                            responses.send(ReceiveMessageResponse.newBuilder()
                                    .setStatus(Statuses.of(Code.TOPIC_NOT_FOUND))
                                    .build());
                            responses.close(Status.OK);
                            return;
                        }
                        if (!taken.isEmpty() && group.receiveResponsesToDrop > 0) {
                            group.receiveResponsesToDrop--;
                            return;
                        }
                        responses.send(ReceiveMessageResponse.newBuilder()
                                .setStatus(Statuses.of(taken.isEmpty() ? Code.MESSAGE_NOT_FOUND : Code.OK))
                                .build());
                        for (Deliveries.Delivery delivery : taken) {
                            Message message = toProto(topic, delivery.queueId(), delivery.message());
                            responses.send(ReceiveMessageResponse.newBuilder()
                                    .setMessage(message.toBuilder()
                                            .setSystemProperties(message.getSystemProperties().toBuilder()
                                                    .mergeFrom(group.deliveredProperties)
                                                    .setReceiptHandle(delivery.receiptHandle())))
                                    .build());
                            if (group.truncatesNextReceiveResponse) {
                                group.truncatesNextReceiveResponse = false;
                                responses.close(Status.OK);
                                return;
                            }
                        }
                        responses.send(ReceiveMessageResponse.newBuilder()
                                .setDeliveryTimestamp(Timestamp.getDefaultInstance())
                                .build());
                        responses.close(Status.OK);
                    });
        }
    }

    private static Message toProto(String topic, int queueId, StoredMessage stored) {
        return Message.newBuilder()
                .setTopic(RouteQueue.resource("", topic))
                .setBody(ByteString.copyFromUtf8(stored.body()))
                .setSystemProperties(SystemProperties.newBuilder()
                        .setMessageId(stored.messageId())
                        .setQueueId(queueId)
                        .setQueueOffset(stored.offset())
                        .setDeliveryAttempt(1)
                        .setBornTimestamp(Timestamp.newBuilder().setSeconds(1))
                        .setStoreTimestamp(Timestamp.newBuilder().setSeconds(1)))
                .build();
    }
}
