package io.argosy.broker.protocol.rocketmq;

import static io.argosy.broker.protocol.rocketmq.LeaderOnlyRpcMethod.NoLeaderResponse.REPEAT;
import static io.argosy.broker.protocol.rocketmq.LeaderOnlyRpcMethod.NoLeaderResponse.RETRY_SEND;
import static io.argosy.proto.v2.MessagingServiceGrpc.getSendMessageMethod;

import io.argosy.broker.api.AtomicPublisher;
import io.argosy.broker.api.AtomicPublisher.AtomicSendRequest;
import io.argosy.broker.api.AtomicPublisher.ConsumedMessage;
import io.argosy.broker.api.AtomicPublisher.QueueOffset;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.DelayedRecallApi;
import io.argosy.broker.api.EndTransactionApi;
import io.argosy.broker.api.EndTransactionApi.EndRequest;
import io.argosy.broker.api.EndTransactionApi.Resolution;
import io.argosy.broker.api.EndTransactionApi.TicketRange;
import io.argosy.broker.api.EndTransactionApi.TransactionEnd;
import io.argosy.broker.api.MessagingApi;
import io.argosy.broker.protocol.common.ErrorStatusMapper;
import io.argosy.broker.protocol.rocketmq.LeaderOnlyRpcMethod.MessageFlow;
import io.argosy.broker.protocol.rocketmq.LeaderRpcHandler.ParsedRequestHandler;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v1.EndTransactionsRequest;
import io.argosy.proto.v1.EndTransactionsResponse;
import io.argosy.proto.v1.SendTogetherRequest;
import io.argosy.proto.v1.SendTogetherResponse;
import io.argosy.proto.v2.EndTransactionRequest;
import io.argosy.proto.v2.EndTransactionResponse;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.RecallMessageRequest;
import io.argosy.proto.v2.RecallMessageResponse;
import io.argosy.proto.v2.Status;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.wire.protocol.Statuses;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** The gRPC methods that producers call. Each handler decodes its request, calls the broker API and encodes the result. */
public final class ProducerRpcMethods {

    private ProducerRpcMethods() {}

    static void register(LeaderMethodTable calls, MessagingApi api) {
        calls.addRawMethod(getSendMessageMethod(), new SendHandler(api.publisher()), MessageFlow.IN, RETRY_SEND);
        calls.addMethod(
                CallsGrpc.getSendTogetherMethod(), atomicSendHandler(api.atomicPublisher()), MessageFlow.IN, REPEAT);
        calls.addMethod(MessagingServiceGrpc.getRecallMessageMethod(), recallMessageHandler(api.delayedMessages()));
        calls.addMethod(MessagingServiceGrpc.getEndTransactionMethod(), endTransactionHandler(api.transactions()));
        calls.addMethod(CallsGrpc.getEndTransactionsMethod(), endTransactionsHandler(api.transactions()));
    }

    public static ParsedRequestHandler<SendTogetherRequest> atomicSendHandler(AtomicPublisher publisher) {
        return (context, request, sink) -> {
            List<ByteBuffer> messages = request.getMessagesList().stream()
                    .map(message -> message.toByteString().asReadOnlyByteBuffer())
                    .toList();
            List<ConsumedMessage> acknowledged = request.getSettledList().stream()
                    .map(message ->
                            new ConsumedMessage(message.getGroup(), message.getTopic(), message.getReceiptHandle()))
                    .toList();
            publisher.send(
                    context,
                    new AtomicSendRequest(messages, request.getQueueIdsList(), acknowledged),
                    sink.unaryCallback(ProducerRpcMethods::atomicSendResponse));
        };
    }

    private static SendTogetherResponse atomicSendResponse(List<QueueOffset> places) {
        SendTogetherResponse.Builder response =
                SendTogetherResponse.newBuilder().setStatus(Statuses.OK);
        places.forEach(
                place -> response.addPlacesBuilder().setQueueId(place.queueId()).setOffset(place.offset()));
        return response.build();
    }

    public static ParsedRequestHandler<RecallMessageRequest> recallMessageHandler(DelayedRecallApi messages) {
        return (context, request, sink) -> messages.recall(
                context,
                request.getRecallHandle(),
                sink.unaryCallback(messageId -> RecallMessageResponse.newBuilder()
                        .setStatus(Statuses.OK)
                        .setMessageId(messageId)
                        .build()));
    }

    public static ParsedRequestHandler<EndTransactionRequest> endTransactionHandler(EndTransactionApi transactions) {
        return (context, request, sink) -> transactions.end(
                context,
                new EndRequest(List.of(decode(request)), List.of(), ""),
                sink.unaryCallback(errors -> EndTransactionResponse.newBuilder()
                        .setStatus(status(errors.get(0)))
                        .build()));
    }

    public static ParsedRequestHandler<EndTransactionsRequest> endTransactionsHandler(EndTransactionApi transactions) {
        return (context, request, sink) -> {
            List<TransactionEnd> ends = request.getEndsList().stream()
                    .map(ProducerRpcMethods::decode)
                    .toList();
            List<TicketRange> ranges = request.getRunsList().stream()
                    .map(run ->
                            new TicketRange(run.getTopicId(), run.getFirstTicket(), run.getCount(), run.getCommit()))
                    .toList();
            transactions.end(
                    context,
                    new EndRequest(ends, ranges, request.getBrokerGroup()),
                    sink.unaryCallback(errors -> endTransactionsResponse(errors, !ranges.isEmpty())));
        };
    }

    private static TransactionEnd decode(EndTransactionRequest request) {
        Resolution resolution = switch (request.getResolution()) {
            case COMMIT -> Resolution.COMMIT;
            case ROLLBACK -> Resolution.ROLLBACK;
            case TRANSACTION_RESOLUTION_UNSPECIFIED, UNRECOGNIZED -> Resolution.UNKNOWN;
        };
        return new TransactionEnd(request.getTransactionId(), resolution);
    }

    private static EndTransactionsResponse endTransactionsResponse(
            List<Optional<BrokerError>> errors, boolean failuresOnly) {
        EndTransactionsResponse.Builder response =
                EndTransactionsResponse.newBuilder().setStatus(Statuses.OK);
        for (int i = 0; i < errors.size(); i++) {
            if (!failuresOnly) {
                response.addResults(status(errors.get(i)));
            } else if (errors.get(i).isPresent()) {
                response.addFailuresBuilder().setNumber(i).setStatus(status(errors.get(i)));
            }
        }
        return response.build();
    }

    private static Status status(Optional<BrokerError> error) {
        return error.map(ErrorStatusMapper::of).orElse(Statuses.OK);
    }

    /** Encodes a transaction status check as a command on the producer's telemetry stream. */
    public static ByteBuffer encodeTransactionCheck(ByteBuffer halfMessage, String transactionId) throws IOException {
        TelemetryCommand.Builder command = TelemetryCommand.newBuilder();
        command.getRecoverOrphanedTransactionCommandBuilder()
                .setMessage(Message.parseFrom(halfMessage))
                .setTransactionId(transactionId);
        return command.build().toByteString().asReadOnlyByteBuffer();
    }
}
