package io.argosy.client.sim;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import io.argosy.client.internal.RouteQueue;
import io.argosy.client.sim.SimulatedHost.Incoming;
import io.argosy.client.sim.SimulatedHost.Outgoing;
import io.argosy.client.sim.StoredLog.Stored;
import io.argosy.proto.v1.BulkGrpc;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v1.FetchRequest;
import io.argosy.proto.v1.FetchResponse;
import io.argosy.proto.v1.RenewLeasesResponse;
import io.argosy.proto.v1.Run;
import io.argosy.proto.v2.AckMessageResponse;
import io.argosy.proto.v2.AckMessageResultEntry;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import io.argosy.wire.protocol.ProtoTimes;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/** What one replica serves to consumers. */
final class ReadServices {

    private static final double LOOK_MILLIS = 40;
    /** Larger than in any test. */
    private static final int QUEUES_MAX = 16;

    private final SimulatedGroup group;
    private final SimulatedHost host;

    ReadServices(SimulatedGroup group, SimulatedHost host) {
        this.group = group;
        this.host = host;
    }

    void serve() {
        host.serve(BulkGrpc.getFetchMethod(), Fetching::new);
        host.serve(MessagingServiceGrpc.getPullMessageMethod(), Pulling::new);
        host.serve(MessagingServiceGrpc.getReceiveMessageMethod(), Receiving::new);
        host.serveOne(MessagingServiceGrpc.getAckMessageMethod(), request -> {
            AckMessageResponse.Builder answer =
                    AckMessageResponse.newBuilder().setStatus(SimulatedCluster.status(Code.OK));
            request.getEntriesList().forEach(entry -> {
                group.deliveries.acknowledged(entry.getReceiptHandle());
                answer.addEntries(AckMessageResultEntry.newBuilder()
                        .setMessageId(entry.getMessageId())
                        .setStatus(SimulatedCluster.status(Code.OK)));
            });
            return answer.build();
        });
    }

    void serveRenewals() {
        host.serve(CallsGrpc.getRenewLeasesMethod(), responses -> request -> {
            group.renewalRequests++;
            if (group.renewalsToLose > 0) {
                group.renewalsToLose--;
                return;
            }
            RenewLeasesResponse.Builder response =
                    RenewLeasesResponse.newBuilder().setStatus(SimulatedCluster.status(Code.OK));
            for (int i = 0; i < request.getReceiptHandlesCount(); i++) {
                if (!group.deliveries.renew(request.getReceiptHandles(i))) {
                    response.addEnded(i);
                }
            }
            responses.send(response.build());
            responses.close(Status.OK);
        });
    }

    /** Goes on as soon as there is something, or when time is up, unless the call has ended. */
    private abstract class Waiting<Q> implements Incoming<Q> {
        boolean over;

        void when(BooleanSupplier ready, double millisLeft, Runnable next) {
            if (over) {
                return;
            }
            if (ready.getAsBoolean() || millisLeft <= 0) {
                next.run();
            } else {
                host.runAfter(LOOK_MILLIS, () -> when(ready, millisLeft - LOOK_MILLIS, next));
            }
        }

        @Override
        public void ended() {
            over = true;
        }
    }

    private final class Fetching extends Waiting<FetchRequest> {
        private final Outgoing<FetchResponse> answers;

        Fetching(Outgoing<FetchResponse> answers) {
            this.answers = answers;
        }

        @Override
        public void message(FetchRequest request) {
            List<Stored> queue = group.log.queue(request.getTopic(), request.getQueueId());
            when(
                    () -> queue.size() > request.getOffset(),
                    request.getWaitMillis(),
                    () -> answers.send(answer(request, queue)));
        }

        private FetchResponse answer(FetchRequest request, List<Stored> queue) {
            FetchResponse.Builder answer = FetchResponse.newBuilder().setCorrelation(request.getCorrelation());
            long next = request.getOffset();
            while (next < queue.size() && answer.getRunsCount() < 5) {
                Stored first = queue.get((int) next);
                int count = first.batch().count() - first.ordinal();
                answer.addRuns(Run.newBuilder()
                        .setBaseOffset(next)
                        .setFirstOrdinal(first.ordinal())
                        .setCount(count)
                        .setTimestampMillis(1)
                        .setPayload(ByteString.copyFrom(first.batch().bytes())));
                next += count;
            }
            return answer.setNextOffset(next)
                    .setCode(answer.getRunsCount() == 0 ? Code.MESSAGE_NOT_FOUND_VALUE : Code.OK_VALUE)
                    .build();
        }
    }

    private final class Pulling extends Waiting<PullMessageRequest> {
        private final Outgoing<PullMessageResponse> answers;

        Pulling(Outgoing<PullMessageResponse> answers) {
            this.answers = answers;
        }

        @Override
        public void message(PullMessageRequest request) {
            String topic = request.getMessageQueue().getTopic().getName();
            int queueId = request.getMessageQueue().getId();
            List<Stored> queue = group.log.queue(topic, queueId);
            double wait = ProtoTimes.toJava(request.getLongPollingTimeout()).toMillis();
            when(() -> queue.size() > request.getOffset(), wait, () -> {
                int from = (int) request.getOffset();
                List<Stored> found = queue.subList(
                        Math.min(from, queue.size()), Math.min(queue.size(), from + request.getBatchSize()));
                answers.send(PullMessageResponse.newBuilder()
                        .setStatus(SimulatedCluster.status(found.isEmpty() ? Code.MESSAGE_NOT_FOUND : Code.OK))
                        .build());
                found.forEach(each -> answers.send(PullMessageResponse.newBuilder()
                        .setMessage(proto(topic, queueId, each))
                        .build()));
                answers.send(PullMessageResponse.newBuilder()
                        .setNextOffset((long) from + found.size())
                        .build());
                answers.close(Status.OK);
            });
        }
    }

    private final class Receiving extends Waiting<ReceiveMessageRequest> {
        private final Outgoing<ReceiveMessageResponse> answers;

        Receiving(Outgoing<ReceiveMessageResponse> answers) {
            this.answers = answers;
        }

        @Override
        public void message(ReceiveMessageRequest request) {
            String topic = request.getMessageQueue().getTopic().getName();
            String consumers = request.getGroup().getName();
            List<Deliveries.Delivery> taken = new ArrayList<>();
            double wait = ProtoTimes.toJava(request.getLongPollingTimeout()).toMillis();
            when(
                    () -> {
                        for (int queue = 0; queue < QUEUES_MAX && taken.isEmpty(); queue++) {
                            taken.addAll(group.deliveries.take(
                                    consumers,
                                    topic,
                                    queue,
                                    request.getBatchSize(),
                                    LeaseRenewalTerms.isAnnounced(request)));
                        }
                        return !taken.isEmpty() || group.lacksTopics;
                    },
                    wait,
                    () -> {
                        if (group.lacksTopics) {
                            answers.send(ReceiveMessageResponse.newBuilder()
                                    .setStatus(SimulatedCluster.status(Code.TOPIC_NOT_FOUND))
                                    .build());
                            answers.close(Status.OK);
                            return;
                        }
                        if (!taken.isEmpty() && group.responsesToLose > 0) {
                            group.responsesToLose--;
                            return;
                        }
                        answers.send(ReceiveMessageResponse.newBuilder()
                                .setStatus(SimulatedCluster.status(taken.isEmpty() ? Code.MESSAGE_NOT_FOUND : Code.OK))
                                .build());
                        for (Deliveries.Delivery each : taken) {
                            Message message = proto(topic, each.queueId(), each.message());
                            answers.send(ReceiveMessageResponse.newBuilder()
                                    .setMessage(message.toBuilder()
                                            .setSystemProperties(message.getSystemProperties().toBuilder()
                                                    .setReceiptHandle(each.handle())))
                                    .build());
                        }
                        answers.send(ReceiveMessageResponse.newBuilder()
                                .setDeliveryTimestamp(Timestamp.getDefaultInstance())
                                .build());
                        answers.close(Status.OK);
                    });
        }
    }

    private static Message proto(String topic, int queueId, Stored stored) {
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
