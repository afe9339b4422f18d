package io.argosy.broker.leader.deadletter;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.DeadLetterWriteApi;
import io.argosy.broker.api.DeadLetterWriteApi.CopyRequest;
import io.argosy.broker.api.EmptyResult;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.publish.WriteGate;
import io.argosy.broker.log.EditableMessage;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.queue.PublishOutcome;
import io.argosy.broker.state.topic.TopicCommandOutcome;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.name.DeadLetterProperties;
import io.argosy.wire.name.ResourceNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;

/**
 * Stores messages that remoting consumers failed to process in the dead-letter queue, in the usual format.
 *
 * @param retention the retention period of a new dead-letter queue
 */
public record RemotingDeadLetterWriter(
        TopicAccessChecker topicAccess,
        TopicTable topics,
        CommandProposer proposer,
        WriteGate gate,
        Duration retention,
        InstantSource clock)
        implements DeadLetterWriteApi {

    @Override
    public void copyToDlq(CallContext context, CopyRequest request, Completion<EmptyResult> completion) {
        String group = topicAccess.authorizeGroup(context, request.group());
        String name = ResourceNames.DEAD_LETTER_PREFIX + group;
        gate.rejectionReason().ifPresent(reason -> {
            throw BrokerError.retryLater(reason);
        });
        EditableMessage deadLetter;
        try {
            deadLetter = buildDeadLetter(request, group, name);
        } catch (IOException e) {
            throw new BrokerError(ErrorCode.MESSAGE_CORRUPTED, "the message cannot be read: " + e.getMessage());
        }
        ClientHash sender = ClientHash.of(context.uniqueClientKey() + '#' + request.senderId());
        Optional<TopicView> deadLetters = topics.topic(name);
        if (deadLetters.isPresent()) {
            store(deadLetters.get(), deadLetter, sender, completion);
            return;
        }
        CreateTopic creation = new CreateTopic(clock.millis(), name, 1, retention);
        proposer.propose(creation, TopicCommandOutcome.class, outcome -> {
            Optional<TopicView> created = topics.topic(name);
            if (!outcome.isDone()) {
                outcome.failRequest(completion);
            } else if (created.isPresent()) {
                store(created.get(), deadLetter, sender, completion);
            } else {
                completion.reject(
                        ErrorCode.FORBIDDEN,
                        "topic " + name
                                + " cannot be created: the broker group has reached its maximum number of queues");
            }
        });
    }

    /** Adds the properties that describe a dead letter, and addresses it to the dead-letter queue of the given name. */
    public static EditableMessage buildDeadLetter(CopyRequest request, String group, String name) throws IOException {
        EditableMessage deadLetter = EditableMessage.parse(request.message());
        String source = request.source().topic();
        boolean wasRetried = source.equals(ResourceNames.RETRY_PREFIX + group);
        String named = request.claimedOriginTopic();
        String topic = wasRetried && ResourceNames.topicNameError(named).isEmpty() ? named : source;
        deadLetter
                .putProperty(DeadLetterProperties.REASON, request.reason())
                .putProperty(DeadLetterProperties.ATTEMPTS, Integer.toString(request.attempts()))
                .putProperty(DeadLetterProperties.ORIGIN_TOPIC, topic)
                .putProperty(DeadLetterProperties.ORIGIN_MESSAGE_ID, deadLetter.id())
                .putProperty(
                        DeadLetterProperties.ORIGIN_QUEUE,
                        Integer.toString(request.source().queueId()))
                .putProperty(DeadLetterProperties.ORIGIN_OFFSET, Long.toString(request.offset()));
        if (wasRetried) {
            deadLetter.putProperty(DeadLetterProperties.RETRY_TOPIC, source);
        } else {
            deadLetter.removeProperty(DeadLetterProperties.RETRY_TOPIC);
        }
        deadLetter.clearDeliveryAttributes();
        deadLetter.markDeadLettered(name, topic);
        return deadLetter;
    }

    private void store(
            TopicView deadLetters, EditableMessage deadLetter, ClientHash sender, Completion<EmptyResult> completion) {
        Optional<String> full =
                gate.deadLetterRejectionReason(deadLetters, deadLetter.property(DeadLetterProperties.ORIGIN_TOPIC, ""));
        if (full.isPresent()) {
            completion.reject(BrokerError.retryLater(full.get()));
            return;
        }
        ByteBuffer bytes = deadLetter.serialize();
        String tag = deadLetter.tag();
        PublishBatch batch = new PublishBatch.Builder(
                        deadLetters.topicId(), 0, clock.millis(), sender, 1, bytes.remaining())
                .add(bytes, 0, bytes.remaining(), tag.isEmpty() ? 0 : BytesHash.ofTag(tag))
                .build();
        proposer.propose(batch, PublishOutcome.class, outcome -> {
            if (!(outcome instanceof CommandProposer.Outcome.Done<PublishOutcome> done)) {
                outcome.failRequest(completion);
            } else if (done.result() instanceof PublishOutcome.NoSuchQueue) {
                completion.reject(TopicAccessChecker.notFound(deadLetters.name()));
            } else {
                completion.complete(EmptyResult.DONE);
            }
        });
    }
}
