package io.argosy.broker.leader.remoting;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.Proposals;
import io.argosy.broker.leader.core.TopicUse;
import io.argosy.broker.leader.publish.WriteGate;
import io.argosy.broker.protocol.rocketmq.LeaderCall;
import io.argosy.broker.protocol.rocketmq.ResponseSink;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.queue.PublishOutcome;
import io.argosy.broker.state.topic.TopicOutcome;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.BuryCopyRequest;
import io.argosy.proto.v1.BuryCopyResponse;
import io.argosy.proto.v2.DeadLetterQueue;
import io.argosy.proto.v2.Message;
import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.name.LetterProperties;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.Statuses;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;

/**
 * BuryCopy at the leader: a message that classic consumers failed to work on becomes a dead letter like all others.
 * They go on behind it by themselves, so nothing is acknowledged here.
 */
public final class Letters implements LeaderCall.OfRequest<BuryCopyRequest> {

    private final TopicUse uses;
    private final TopicTable topics;
    private final Proposals proposals;
    private final WriteGate gate;
    private final Duration retention;
    private final InstantSource clock;

    /** @param retention of topics for dead letters */
    public Letters(
            TopicUse uses,
            TopicTable topics,
            Proposals proposals,
            WriteGate gate,
            Duration retention,
            InstantSource clock) {
        this.uses = uses;
        this.topics = topics;
        this.proposals = proposals;
        this.gate = gate;
        this.retention = retention;
        this.clock = clock;
    }

    @Override
    public void handle(CallContext context, BuryCopyRequest request, ResponseSink sink) {
        String group = uses.group(context, request.getGroup().getName());
        String name = ResourceNames.DEAD_LETTER_PREFIX + group;
        gate.closed().ifPresent(reason -> {
            throw BrokerError.later(reason);
        });
        Message letter;
        try {
            letter = letter(request, group, name);
        } catch (InvalidProtocolBufferException e) {
            throw new BrokerError(ErrorCode.MESSAGE_CORRUPTED, "the message cannot be read: " + e.getMessage());
        }
        ClientHash sender = ClientHash.of(context.client() + '#' + request.getSender());
        Optional<TopicView> letters = topics.topic(name);
        if (letters.isPresent()) {
            store(letters.get(), letter, sender, sink);
            return;
        }
        CreateTopic creation = new CreateTopic(clock.millis(), name, 1, retention);
        proposals.propose(creation, TopicOutcome.class, outcome -> {
            Optional<TopicView> created = topics.topic(name);
            if (!outcome.isDone()) {
                failed(outcome, sink);
            } else if (created.isPresent()) {
                store(created.get(), letter, sender, sink);
            } else {
                sink.reject(
                        ErrorCode.FORBIDDEN,
                        "topic " + name
                                + " cannot be created: the broker group has reached its maximum number of queues");
            }
        });
    }

    private static Message letter(BuryCopyRequest request, String group, String name)
            throws InvalidProtocolBufferException {
        Message original = Message.parseFrom(request.getMessage());
        String id = original.getSystemProperties().getMessageId();
        String source = request.getTopic().getName();
        boolean wasRetried = source.equals(ResourceNames.RETRY_PREFIX + group);
        String named = request.getNamedOrigin().getName();
        String topic = wasRetried && ResourceNames.topicProblem(named).isEmpty() ? named : source;
        Message.Builder letter = original.toBuilder()
                .putUserProperties(LetterProperties.REASON, request.getReason())
                .putUserProperties(LetterProperties.ATTEMPTS, Integer.toString(request.getAttempts()))
                .putUserProperties(LetterProperties.ORIGIN_TOPIC, topic)
                .putUserProperties(LetterProperties.ORIGIN_MESSAGE_ID, id)
                .putUserProperties(LetterProperties.ORIGIN_QUEUE, Integer.toString(request.getQueueId()))
                .putUserProperties(LetterProperties.ORIGIN_OFFSET, Long.toString(request.getOffset()));
        if (wasRetried) {
            letter.putUserProperties(LetterProperties.RETRY_TOPIC, source);
        } else {
            letter.removeUserProperties(LetterProperties.RETRY_TOPIC);
        }
        letter.getTopicBuilder().setName(name);
        letter.getSystemPropertiesBuilder()
                .clearStoreTimestamp()
                .clearStoreHost()
                .clearQueueOffset()
                .clearQueueId()
                .clearDeliveryTimestamp()
                .setDeadLetterQueue(DeadLetterQueue.newBuilder().setTopic(topic).setMessageId(id));
        return letter.build();
    }

    private void store(TopicView letters, Message letter, ClientHash sender, ResponseSink sink) {
        Optional<String> full = gate.closed(letters);
        if (full.isPresent()) {
            sink.reject(BrokerError.later(full.get()));
            return;
        }
        ByteString bytes = letter.toByteString();
        String tag = letter.getSystemProperties().getTag();
        PublishBatch batch = new PublishBatch.Builder(letters.topicId(), 0, clock.millis(), sender, 1, bytes.size())
                .add(bytes.asReadOnlyByteBuffer(), 0, bytes.size(), tag.isEmpty() ? 0 : BytesHash.ofTag(tag))
                .build();
        proposals.propose(batch, PublishOutcome.class, outcome -> {
            if (!(outcome instanceof Proposals.Outcome.Done<PublishOutcome> done)) {
                failed(outcome, sink);
            } else if (done.result() instanceof PublishOutcome.NoSuchQueue) {
                sink.reject(TopicUse.missing(letters.name()));
            } else {
                sink.next(BuryCopyResponse.newBuilder()
                        .setStatus(Statuses.OK)
                        .build()
                        .toByteString());
                sink.complete();
            }
        });
    }

    private static void failed(Proposals.Outcome<?> outcome, ResponseSink sink) {
        if (outcome instanceof Proposals.Outcome.Later<?> busy) {
            sink.reject(BrokerError.later(busy.reason()));
        } else if (outcome instanceof Proposals.Outcome.Unknown) {
            sink.outcomeUnknown();
        } else {
            sink.notLeader();
        }
    }
}
