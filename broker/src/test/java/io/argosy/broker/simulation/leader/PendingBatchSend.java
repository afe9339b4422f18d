package io.argosy.broker.simulation.leader;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.argosy.broker.BatchWrites;
import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.protocol.common.ErrorStatusMapper;
import io.argosy.broker.protocol.rocketmq.LeaderRpcHandler;
import io.argosy.broker.simulation.checker.SentMessage;
import io.argosy.proto.v1.ProduceOutcome;
import io.argosy.proto.v1.ProduceRequest;
import io.argosy.proto.v2.Code;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.batch.MessageIdFormatter;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * Sends pending messages as the Argosy Java client does. Each request has its own producer ID, from which the message
 * IDs are derived. A single request replaces the gRPC stream.
 */
final class PendingBatchSend {

    static final String METHOD = "Produce";

    private PendingBatchSend() {}

    static String messageId(int request, int ordinal) {
        return MessageIdFormatter.format(request, 0, ordinal);
    }

    static boolean supportsMessage(SentMessage sent) {
        return sent.id().length() == MessageIdFormatter.LENGTH;
    }

    static ProduceRequest request(BrokerSimulation simulation, List<SentMessage> messages, int queueId) {
        CompactBatchBuilder builder = new CompactBatchBuilder(new byte[64], "");
        for (SentMessage sent : messages) {
            builder.add(
                    ByteBuffer.wrap(sent.id().getBytes(UTF_8)),
                    Optional.of(sent.tag()).filter(tag -> !tag.isEmpty()),
                    List.of(),
                    sent.userProperties());
            builder.setDueTime(dueMillis(simulation, sent));
        }
        long producer = Long.parseLong(messages.get(0).id().substring(2, 18), 16);
        return ProduceRequest.newBuilder()
                .setTopic(messages.get(0).topic())
                .addBatches(ByteString.copyFrom(
                        builder.seal(new CompactBatchBuilder.HeaderFields(queueId, producer, 1, 0, 0, 0))
                                .toByteBuffer()))
                .build();
    }

    static long dueMillis(BrokerSimulation simulation, SentMessage sent) {
        return sent.isHalfMessage() ? CompactBatch.HALF_MESSAGE_DUE_TIME : simulation.timeOfDayMillis(sent.dueMillis());
    }

    static LeaderRpcHandler rpcHandlerOf(LeaderWiring leader) {
        return LeaderRpcHandler.withRequestParser(ProduceRequest.parser(), (context, request, sink) -> {
            byte[] batch = request.getBatches(0).toByteArray();
            BatchWrites.publish(leader.api().batchPublisher(), context, request.getTopic(), batch, outcome -> {
                ProduceOutcome.Builder response = ProduceOutcome.newBuilder();
                if (outcome instanceof Outcome.Done<Long> stored) {
                    response.setCode(Code.OK_VALUE)
                            .setBaseOffset(stored.result())
                            .setTopicId(CompactBatch.readTopicIdFromHeader(batch, 0));
                } else if (outcome.error().isPresent()) {
                    response.setCode(ErrorStatusMapper.toRocketMqCode(
                                    outcome.error().get().code())
                            .getNumber());
                } else {
                    outcome.failRequest(sink);
                    return;
                }
                sink.next(response.build().toByteString());
                sink.complete();
            });
        });
    }
}
