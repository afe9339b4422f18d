package io.argosy.broker.simulation.leader;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.argosy.broker.BatchWrites;
import io.argosy.broker.api.BatchPublisher;
import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.protocol.common.ErrorStatusMapper;
import io.argosy.broker.protocol.rocketmq.LeaderRpcHandler;
import io.argosy.broker.protocol.rocketmq.ResponseSink;
import io.argosy.broker.simulation.checker.SentMessage;
import io.argosy.proto.v1.ProduceOutcome;
import io.argosy.proto.v1.ProduceRequest;
import io.argosy.proto.v1.ProduceResponse;
import io.argosy.proto.v2.Code;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.bulk.InboundProduceRequest;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToIntFunction;

/**
 * Normal messages that the Argosy Java client sends as one batch each, in a request with batches for many queues. Each
 * batch has its own producer ID, from which the message ID follows.
 */
final class MultiQueueSend {

    static final String METHOD = "ProduceMany";

    private static final int FIRST_PRODUCER_ID = 1_000_000;

    private MultiQueueSend() {}

    static String messageId(int message) {
        return PendingBatchSend.messageId(FIRST_PRODUCER_ID + message, 0);
    }

    static boolean supportsMessage(SentMessage sent) {
        return PendingBatchSend.supportsMessage(sent) && !sent.isHalfMessage() && sent.dueMillis() == 0;
    }

    static ProduceRequest request(List<SentMessage> messages, ToIntFunction<SentMessage> queues) {
        ProduceRequest.Builder request =
                ProduceRequest.newBuilder().setTopic(messages.get(0).topic());
        for (SentMessage sent : messages) {
            CompactBatchBuilder builder = new CompactBatchBuilder(new byte[64], "");
            builder.add(
                    ByteBuffer.wrap(sent.id().getBytes(UTF_8)),
                    Optional.of(sent.tag()).filter(tag -> !tag.isEmpty()),
                    List.of(),
                    sent.userProperties());
            long producer = Long.parseLong(sent.id().substring(2, 18), 16);
            var header = new CompactBatchBuilder.HeaderFields(queues.applyAsInt(sent), producer, 1, 0, 0, 0);
            request.addBatches(ByteString.copyFrom(builder.seal(header).toByteBuffer()));
        }
        return request.build();
    }

    /** The correlation counts the attempts. In every second attempt, each batch gets a log entry of its own. */
    static LeaderRpcHandler rpcHandlerOf(LeaderWiring leader) {
        return LeaderRpcHandler.withRequestParser(ProduceRequest.parser(), (context, request, sink) -> {
            int claimedCount = request.getCorrelation() % 2 == 0 ? 1 : InboundProduceRequest.BATCHES_MAX;
            BatchPublisher.Writer publishing =
                    leader.api().batchPublisher().openWriter(context, request.getTopic(), claimedCount);
            Map<Integer, Outcome<Long>> outcomes = new TreeMap<>();
            for (int i = 0; i < request.getBatchesCount(); i++) {
                int ordinal = i;
                byte[] batch = request.getBatches(i).toByteArray();
                BatchWrites.publish(publishing, batch, outcome -> {
                    outcomes.put(ordinal, outcome);
                    if (outcomes.size() == request.getBatchesCount()) {
                        respond(List.copyOf(outcomes.values()), sink);
                    }
                });
            }
            publishing.flush();
        });
    }

    private static void respond(List<Outcome<Long>> outcomes, ResponseSink sink) {
        ProduceResponse.Builder response = ProduceResponse.newBuilder();
        for (Outcome<Long> outcome : outcomes) {
            if (outcome instanceof Outcome.Done<Long> stored) {
                response.addOutcomes(
                        ProduceOutcome.newBuilder().setCode(Code.OK_VALUE).setBaseOffset(stored.result()));
            } else if (outcome.error().isPresent()) {
                response.addOutcomes(ProduceOutcome.newBuilder()
                        .setCode(ErrorStatusMapper.toRocketMqCode(
                                        outcome.error().get().code())
                                .getNumber()));
            } else {
                outcome.failRequest(sink);
                return;
            }
        }
        sink.next(response.build().toByteString());
        sink.complete();
    }
}
