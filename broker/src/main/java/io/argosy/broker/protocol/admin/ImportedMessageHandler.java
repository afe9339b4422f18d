package io.argosy.broker.protocol.admin;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.DeadLetterWriteApi.CopyRequest;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.deadletter.RemotingDeadLetterWriter;
import io.argosy.broker.leader.leases.QueueMessageSource;
import io.argosy.broker.leader.publish.MessageImporter;
import io.argosy.broker.leader.publish.MessageImporter.Copy;
import io.argosy.broker.protocol.remoting.ImportedMessageCodec;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.ImportMessagesRequest;
import io.argosy.proto.v1.ImportMessagesResponse;
import io.argosy.proto.v1.ImportedMessage;
import io.argosy.proto.v1.ReadImportedRequest;
import io.argosy.proto.v1.ReadImportedResponse;
import io.argosy.server.remoting.ImportedContent;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.StoredRemotingMessage;
import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.name.DeadLetterProperties;
import io.argosy.wire.name.ResourceNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/** Handles the admin requests that store the messages of an import, and read them back. Runs on the leader. */
record ImportedMessageHandler(AdminDependencies dependencies) {

    private static final int MESSAGES_MAX = 1024;

    /** Bounds what compressed bodies expand to. */
    private static final int STORED_BYTES_MAX = 6 << 20;

    private static final int READ_BYTES_MAX = 2 << 20;

    /** The {@code DLQ_REASON} of a message from one of RocketMQ's dead-letter queues. */
    private static final String DEAD_LETTER_REASON = "dead-lettered in RocketMQ";

    /** A request without messages only checks that the topic has room, and one without a condition only validates its messages. */
    void store(ImportMessagesRequest request, AdminCall<ImportMessagesResponse> call) {
        if (request.getMessagesCount() > MESSAGES_MAX) {
            call.end(AdminResponses.invalid("a request can have at most " + MESSAGES_MAX + " messages"));
        } else if (request.hasFirstOffset() || request.hasCursor()) {
            storeIfConditionHolds(request, call);
        } else {
            validateAsPending(request, call);
        }
    }

    /** The import creates a missing retry topic or dead-letter queue only after the opening, so its defaults apply here. */
    private void validateAsPending(ImportMessagesRequest request, AdminCall<ImportMessagesResponse> call) {
        String name = request.getName();
        Optional<TopicView> existing = dependencies.topics().topic(name);
        if (existing.isEmpty() && !ResourceNames.isInternalTopic(name)) {
            call.end(TopicHandler.noSuchTopic(name));
            return;
        }
        TopicView topic = existing.orElseGet(() -> TopicView.of(
                name,
                /* topicId= */ 0,
                TopicSettings.NONE.withQueueCount(1).withRetention(TopicLimits.RETENTION_FOREVER)));
        for (int i = 0; i < request.getMessagesCount(); i++) {
            try {
                var _ = convert(request, topic, /* queueId= */ 0, request.getMessages(i));
            } catch (IllegalArgumentException e) {
                call.respond(invalidMessageResponse(i, e));
                return;
            }
        }
        call.respond(
                ImportMessagesResponse.newBuilder().setStatus(AdminResponses.OK).build());
    }

    private static ImportMessagesResponse invalidMessageResponse(int index, IllegalArgumentException cause) {
        return ImportMessagesResponse.newBuilder()
                .setStatus(AdminResponses.OK)
                .setInvalidIndex(index)
                .setInvalidReason(String.valueOf(cause.getMessage()))
                .build();
    }

    private void storeIfConditionHolds(ImportMessagesRequest request, AdminCall<ImportMessagesResponse> call) {
        TopicView topic = ImportHandler.requireTopic(dependencies, request.getName(), request.getTopicId(), call)
                .orElse(null);
        if (topic == null || call.rejectIfInvalid(problemOf(request, topic))) {
            return;
        }
        var response = ImportMessagesResponse.newBuilder().setStatus(AdminResponses.OK);
        if (request.getMessagesCount() == 0) {
            if (!call.rejectIfInvalid(importer().storageProblem(topic))) {
                call.respond(response.build());
            }
            return;
        }
        List<Copy> copies = new ArrayList<>();
        long bytes = 0;
        int queueId = request.getQueueId();
        for (ImportedMessage message : request.getMessagesList()) {
            Copy copy;
            try {
                int wanted = queueOf(request, topic, message);
                if (!copies.isEmpty() && wanted != queueId) {
                    call.end(AdminResponses.invalid("each message group needs a request of its own"));
                    return;
                }
                queueId = wanted;
                copy = convert(request, topic, queueId, message);
            } catch (IllegalArgumentException e) {
                call.respond(invalidMessageResponse(copies.size(), e));
                return;
            }
            copies.add(copy);
            bytes += copy.bytes().remaining();
            if (bytes > STORED_BYTES_MAX) {
                call.end(AdminResponses.invalid("the uncompressed messages exceed " + STORED_BYTES_MAX + " bytes"));
                return;
            }
        }
        Consumer<Outcome<Boolean>> listener = outcome -> {
            if (outcome instanceof Outcome.Done<Boolean> done) {
                call.respond(response.setConflict(!done.result()).build());
            } else {
                call.failOrForward(outcome);
            }
        };
        if (request.hasCursor()) {
            importer().schedule(topic, queueId, ImportHandler.decode(request.getCursor()), copies, listener);
        } else {
            importer().append(topic, queueId, request.getFirstOffset(), copies, listener);
        }
    }

    private static Optional<String> problemOf(ImportMessagesRequest request, TopicView topic) {
        long skipped = request.getMessagesList().stream()
                .filter(message -> message.getRecord().isEmpty())
                .count();
        if (skipped > 0 && skipped < request.getMessagesCount()) {
            return Optional.of("skipped messages need a request of their own");
        }
        Optional<String> conditionProblem =
                request.hasCursor() ? ImportHandler.keyProblem(request.getCursor()) : Optional.empty();
        return conditionProblem.or(() -> ImportHandler.queueProblem(topic, request.getQueueId()));
    }

    /** A delayed message of a FIFO topic goes to the queue of its message group, whose later messages would otherwise overtake it. */
    private static int queueOf(ImportMessagesRequest request, TopicView topic, ImportedMessage message) {
        if (!request.hasCursor() || !topic.isFifo()) {
            return request.getQueueId();
        }
        String messageGroup = StoredRemotingMessage.decode(message.getRecord().asReadOnlyByteBuffer())
                .properties()
                .getOrDefault(RemotingProperties.ORDER_KEY, "");
        return topic.queueOfMessageGroup(BytesHash.ofTag(messageGroup));
    }

    /** @throws IllegalArgumentException if the message cannot be stored */
    private Copy convert(ImportMessagesRequest request, TopicView topic, int queueId, ImportedMessage message) {
        if (request.hasFirstOffset() && message.getRecord().isEmpty()) {
            return Copy.SKIPPED;
        }
        var source = StoredRemotingMessage.decode(message.getRecord().asReadOnlyByteBuffer());
        ImportedMessageCodec codec = codecOf(topic, queueId);
        if (request.hasFirstOffset()) {
            return importer().validate(topic, codec.toStored(source, OptionalLong.empty()), source.storeMillis());
        }
        long dueMillis = message.getDueMillis();
        if (!ResourceNames.isDlqTopic(topic.name())) {
            return importer().validate(topic, codec.toStored(source, OptionalLong.of(dueMillis)), dueMillis);
        }
        // A message of a FIFO topic is converted as for that topic, so that a redrive finds its message group.
        boolean hasMessageGroup = !source.properties()
                .getOrDefault(RemotingProperties.ORDER_KEY, "")
                .isEmpty();
        TopicView sentTo = dependencies
                .topics()
                .topic(message.getOriginTopic())
                .filter(origin -> origin.isFifo() && hasMessageGroup)
                .orElse(topic);
        ByteBuffer stored = codecOf(sentTo, queueId).toStored(source, OptionalLong.empty());
        Copy copy = importer().validate(sentTo, stored, dueMillis);
        return new Copy(asDeadLetter(copy, topic, message, source), copy.tagHash(), /* millis= */ 0);
    }

    private static ByteBuffer asDeadLetter(
            Copy copy, TopicView deadLetters, ImportedMessage message, StoredRemotingMessage source) {
        String group = deadLetters.name().substring(ResourceNames.DEAD_LETTER_PREFIX.length());
        // As for a remoting consumer's dead letter, the retry topic stands in for an unknown origin.
        boolean hasOrigin =
                ResourceNames.topicNameError(message.getOriginTopic()).isEmpty();
        String origin = hasOrigin ? message.getOriginTopic() : ResourceNames.RETRY_PREFIX + group;
        var request = new CopyRequest(
                group,
                new QueueName(origin, 0),
                /* offset= */ 0,
                origin,
                copy.bytes(),
                Math.max(1, source.reconsumeTimes()),
                message.getUnacknowledged() ? ImportedContent.UNACKNOWLEDGED_REASON : DEAD_LETTER_REASON,
                /* senderId= */ 0);
        try {
            // RocketMQ does not record the queue and offset of a dead letter's original.
            return RemotingDeadLetterWriter.buildDeadLetter(request, group, deadLetters.name())
                    .removeProperty(DeadLetterProperties.ORIGIN_QUEUE)
                    .removeProperty(DeadLetterProperties.ORIGIN_OFFSET)
                    .serialize();
        } catch (IOException e) {
            throw new IllegalStateException("a validated message cannot be parsed", e);
        }
    }

    void read(ReadImportedRequest request, AdminCall<ReadImportedResponse> call) {
        int topicId = request.getTopicId();
        int queueId = request.getQueueId();
        TopicView topic = ImportHandler.requireTopic(dependencies, request.getName(), topicId, call)
                .orElse(null);
        if (topic == null || call.rejectIfInvalid(ImportHandler.queueProblem(topic, queueId))) {
            return;
        }
        QueueMessageSource queues = dependencies.consumeService().inspector().queueMessages();
        long offset = Math.max(request.getOffset(), queues.minOffset(topicId, queueId));
        int count = Math.clamp(Integer.toUnsignedLong(request.getCountMax()), 1, MESSAGES_MAX);
        call.after(
                queues.readWithDownloads(topicId, queueId, offset, count, READ_BYTES_MAX, call.executor()),
                messages -> call.respond(encode(codecOf(topic, queueId), offset, messages)));
    }

    /** Ends before a gap, so that the records are consecutive. */
    private static ReadImportedResponse encode(ImportedMessageCodec codec, long offset, List<StoredMessage> messages) {
        long first = messages.isEmpty() ? offset : messages.get(0).offset();
        var response =
                ReadImportedResponse.newBuilder().setStatus(AdminResponses.OK).setFirstOffset(first);
        for (StoredMessage message : messages) {
            if (message.offset() != first + response.getRecordsCount()) {
                break;
            }
            response.addRecords(
                    message.isLost()
                            ? ByteString.EMPTY
                            : codec.toRecord(message.bytes(), message.offset(), message.timestampMillis()));
        }
        return response.build();
    }

    private static ImportedMessageCodec codecOf(TopicView topic, int queueId) {
        return new ImportedMessageCodec(topic.name(), queueId, topic.isFifo());
    }

    private MessageImporter importer() {
        return dependencies.leader().importer();
    }
}
