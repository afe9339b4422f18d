package io.argosy.broker.leader.publish;

import static io.argosy.broker.leader.publish.MessageValidator.error;
import static io.argosy.server.listener.ClientListenerFactory.BODY_BYTES_MAX;
import static io.argosy.server.listener.ClientListenerFactory.REQUEST_BYTES_MAX;

import io.argosy.broker.api.BatchPublisher;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.timer.DelayedMessageAdmission;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishMultiQueue;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.message.CompactBatchExpander;
import io.argosy.broker.state.message.ProtoMessageValidator;
import io.argosy.broker.state.message.SystemPropertyReader;
import io.argosy.broker.state.queue.MultiQueuePublishOutcome;
import io.argosy.broker.state.queue.PublishOutcome;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.batch.BodyCompressionCodec;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchCursor;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Publishes message batches in Argosy's own binary format ({@link CompactBatch}) on the leader. It validates each
 * batch, writes the time and the topic ID into its header, and proposes its bytes to the Raft log without re-encoding
 * them. Thread-safe.
 */
public record CompactBatchPublisher(
        CommandProposer proposer,
        PublishTopicResolver topics,
        FeatureLevel features,
        DelayedMessageAdmission delayedMessageAdmission,
        InstantSource clock)
        implements BatchPublisher {

    /** Pull consumers receive a FIFO batch as individually encoded messages, which must fit in one response. */
    private static final int EXPANDED_BYTES_MAX = 8 << 20;

    /** Limited because each pending message gets a copy of the producer's host name. DNS names are never longer. */
    private static final int HOST_BYTES_MAX = 255;

    /** The minimum number of batches in a request for combining them into one log entry. Fewer gain little. */
    private static final int COMBINED_ENTRY_BATCHES_MIN = 16;

    /** The maximum size, compressed and uncompressed, of a batch that may share a log entry with other queues. */
    static final int COMBINABLE_BATCH_BYTES_MAX = 8 << 10;

    /**
     * The maximum total size of the batches that are combined into one Raft log entry.
     *
     * <p>An entry of this size is about as cheap to read as a smaller one. The log's file index is sparse, so every
     * read takes about this many bytes from disk anyway. The limit also keeps an entry below 65,536 messages, because
     * every message has at least one byte of body or attributes.
     */
    static final int COMBINED_ENTRY_BYTES_MAX = 32 << 10;

    /** Publishes a batch in a log entry of its own. */
    private void publish(
            Caller caller, String topic, byte[] bytes, int batchAt, int batchBytes, Completion<Long> completion) {
        ByteBuffer payload = ByteBuffer.wrap(bytes, batchAt, batchBytes).slice();
        Optional<BrokerError> invalid = validate(payload, topic, () -> topics.rejection(caller, topic))
                .or(() -> checkVersion(CompactBatch.of(payload)));
        if (invalid.isPresent()) {
            completion.reject(invalid.get());
            return;
        }
        CompactBatch batch = CompactBatch.of(payload);
        TopicType type =
                MessageValidator.topicTypeFor(batch.hasMessageGroups(), SystemPropertyReader.hasPriorities(batch));
        topics.resolve(caller, topic, type, () -> hasOnlyTombstones(batch), found -> {
            if (found instanceof Outcome.Done<TopicView> open) {
                // Reject a batch without the message groups or priorities that its topic needs. Whether they map to the
                // batch's queue is checked later, when its log entry is applied.
                MessageValidator.typeMismatch(type, open.result())
                        .filter(rejection -> type == TopicType.NORMAL)
                        .or(() -> checkAgainstTopic(batch, open.result()))
                        .or(() -> checkDelay(batch, open.result()))
                        .ifPresentOrElse(
                                completion::reject,
                                () -> propose(caller, open.result(), bytes, batchAt, payload, completion));
            } else {
                found.failRequest(completion);
            }
        });
    }

    @Override
    public Writer openWriter(Caller caller, String topic, int batchCount) {
        boolean shares = batchCount >= COMBINED_ENTRY_BATCHES_MIN && features.isOn(Feature.MULTI_QUEUE_ENTRIES);
        return new RequestWriter(
                caller,
                topic,
                shares
                        ? topics.writableTopic(caller, topic).filter(found -> found.type() == TopicType.NORMAL)
                        : Optional.empty());
    }

    /**
     * Proposes the batches of one produce request to the Raft log, in request order. Consecutive small batches are
     * combined into one log entry, but each is validated and gets its result separately. Not thread-safe.
     */
    private final class RequestWriter implements Writer {

        private final Caller caller;
        private final String topic;
        /** The topic if small batches may share a log entry; empty if each batch gets its own. */
        private final Optional<TopicView> sharedTopic;

        private final long timestampMillis = clock.millis();
        private List<CompactBatch> batches = new ArrayList<>();
        private List<Completion<Long>> completions = new ArrayList<>();
        private int sizeBytes;

        private RequestWriter(Caller caller, String topic, Optional<TopicView> sharedTopic) {
            this.caller = caller;
            this.topic = topic;
            this.sharedTopic = sharedTopic;
        }

        @Override
        public void publish(byte[] bytes, int batchAt, int batchBytes, Completion<Long> completion) {
            int partBytes = Math.max(batchBytes, CompactBatch.declaredBodiesBytes(bytes, batchAt, batchBytes));
            if (sharedTopic.isEmpty()
                    || partBytes > COMBINABLE_BATCH_BYTES_MAX
                    || !CompactBatch.declaresVersion1(bytes, batchAt, batchBytes)) {
                publishAlone(bytes, batchAt, batchBytes, completion);
                return;
            }
            ByteBuffer payload = ByteBuffer.wrap(bytes, batchAt, batchBytes).slice();
            // The permission to publish was already checked for the whole request.
            Optional<BrokerError> invalid = validate(payload, topic, Optional::empty)
                    .or(() -> checkAgainstTopic(CompactBatch.of(payload), sharedTopic.get()));
            if (invalid.isPresent()) {
                completion.reject(invalid.get());
                return;
            }
            CompactBatch batch = CompactBatch.of(payload);
            if (SystemPropertyReader.hasPriorities(batch)) {
                publishAlone(bytes, batchAt, batchBytes, completion);
                return;
            }
            if (sizeBytes + partBytes > COMBINED_ENTRY_BYTES_MAX) {
                flush();
            }
            CompactBatch.writeTimestampAndTopicId(
                    bytes, batchAt, timestampMillis, sharedTopic.get().topicId());
            batches.add(batch);
            completions.add(completion);
            sizeBytes += partBytes;
        }

        private void publishAlone(byte[] bytes, int batchAt, int batchBytes, Completion<Long> completion) {
            flush();
            CompactBatchPublisher.this.publish(caller, topic, bytes, batchAt, batchBytes, completion);
        }

        @Override
        public void flush() {
            if (batches.isEmpty()) {
                return;
            }
            TopicView view = sharedTopic.orElseThrow();
            PublishMultiQueue command = new PublishMultiQueue(timestampMillis, batches);
            List<Completion<Long>> waiting = completions;
            batches = new ArrayList<>(waiting.size());
            completions = new ArrayList<>(waiting.size());
            sizeBytes = 0;
            ByteBuffer payload = command.encode();
            Consumer<Outcome<MultiQueuePublishOutcome>> respond = outcome -> {
                for (int i = 0; i < waiting.size(); i++) {
                    Outcome<Long> result = outcome instanceof Outcome.Done<MultiQueuePublishOutcome> done
                            ? toOffsetOutcome(
                                    view, done.result().batchOutcomes().get(i))
                            : outcome.asFailure();
                    result.complete(waiting.get(i));
                }
            };
            proposer.propose(
                    payload,
                    MultiQueuePublishOutcome.class,
                    topics.gate().withThrottling(view.topicId(), payload.remaining(), respond));
        }
    }

    /**
     * Validates a batch, and returns the first error.
     *
     * @param authorization the permission check. It runs before any work that can cost much more than reading the
     *     payload, such as decompression.
     */
    private Optional<BrokerError> validate(
            ByteBuffer payload, String topic, Supplier<Optional<BrokerError>> authorization) {
        CompactBatch.CheckResult checked = CompactBatch.check(payload);
        if (checked instanceof CompactBatch.CheckResult.Invalid invalid) {
            return error(ErrorCode.MESSAGE_CORRUPTED, invalid.problem());
        }
        CompactBatch.CheckResult.Valid valid = (CompactBatch.CheckResult.Valid) checked;
        if (valid.shortestBodyBytes() == 0 && !valid.batch().hasAttributes()) {
            return emptyBodyError();
        }
        if (valid.longestBodyBytes() > BODY_BYTES_MAX) {
            return error(
                    ErrorCode.MESSAGE_BODY_TOO_LARGE,
                    "a body has " + valid.longestBodyBytes() + " bytes, at most " + BODY_BYTES_MAX + " are allowed");
        }
        if (payload.remaining() > REQUEST_BYTES_MAX) {
            return error(
                    ErrorCode.PAYLOAD_TOO_LARGE,
                    "the batch has " + payload.remaining() + " bytes, at most " + REQUEST_BYTES_MAX + " are allowed");
        }
        CompactBatch batch = valid.batch();
        if (batch.hasMessageGroups() && CompactBatchExpander.expandedBytesMax(batch) > EXPANDED_BYTES_MAX) {
            return error(
                    ErrorCode.PAYLOAD_TOO_LARGE,
                    "as single messages the batch may take " + CompactBatchExpander.expandedBytesMax(batch)
                            + " bytes, at most " + EXPANDED_BYTES_MAX + " are allowed with message groups");
        }
        if (batch.hasDelayedOrHalfMessages()
                && batch.bornHost().getBytes(StandardCharsets.UTF_8).length > HOST_BYTES_MAX) {
            return error(
                    ErrorCode.MESSAGE_PROPERTIES_TOO_LARGE,
                    "the host name must be at most " + HOST_BYTES_MAX
                            + " bytes in a batch of half or delayed messages");
        }
        // Test the decompression first, because a corrupt batch would block all consumers of its queue.
        if (batch.codec() != BodyCompressionCodec.NONE) {
            Optional<BrokerError> unauthorized = authorization.get();
            if (unauthorized.isPresent()) {
                return unauthorized;
            }
            if (batch.decompressBodies().isEmpty()) {
                return error(ErrorCode.MESSAGE_CORRUPTED, "the message bodies cannot be decompressed");
            }
        }
        return batch.hasAttributes() || batch.hasMessageGroups() ? checkAttributes(batch, topic) : Optional.empty();
    }

    /**
     * Returns a retriable error if the batch uses format version 2, but this replica does not know that version 2 is
     * enabled. Clients use version 2 only after some replica has advertised it, so this replica must be an outdated,
     * deposed leader. The client must retry, because the current leader may already have stored the batch.
     */
    private Optional<BrokerError> checkVersion(CompactBatch batch) {
        return batch.version() == CompactBatch.VERSION
                ? Optional.empty()
                : features.disabledReason(Feature.BATCH_VERSION_2).map(BrokerError::retryLater);
    }

    private Optional<BrokerError> checkAttributes(CompactBatch batch, String topic) {
        int priorities = 0;
        ProtoMessageValidator scan = new ProtoMessageValidator();
        ByteBuffer bytes = batch.bytes();
        CompactBatchCursor cursor = batch.cursor();
        while (cursor.next()) {
            if (cursor.propertiesLength() == 0
                    && cursor.systemPropertiesLength() == 0
                    && cursor.bodyLength() > 0
                    && !batch.hasMessageGroups()) {
                continue;
            }
            if (!scanAttributes(scan, bytes, cursor)) {
                return error(
                        ErrorCode.MESSAGE_CORRUPTED,
                        "attributes of message " + cursor.ordinal() + ": " + scan.problem());
            }
            if (cursor.bodyLength() == 0 && !MessageValidator.hasTombstoneMark(scan)) {
                return emptyBodyError();
            }
            if (batch.hasMessageGroups()
                    ? scan.messageGroupHash() == 0
                    : scan.messageGroup().isPresent()) {
                return error(
                        ErrorCode.MESSAGE_CORRUPTED,
                        "message " + cursor.ordinal() + " and its batch disagree about whether it has a message group");
            }
            Optional<BrokerError> rejection = MessageValidator.checkAttributes(scan)
                    .or(() -> MessageValidator.checkPriority(scan, batch.hasDelayedOrHalfMessages()))
                    .or(() -> MessageValidator.checkFeatures(scan, topic, features));
            if (rejection.isPresent()) {
                return rejection;
            }
            priorities += scan.hasPriority() ? 1 : 0;
        }
        return priorities == 0 || priorities == batch.count()
                ? Optional.empty()
                : error(ErrorCode.MESSAGE_CORRUPTED, "only some messages of the batch have a priority");
    }

    private static boolean scanAttributes(ProtoMessageValidator scan, ByteBuffer bytes, CompactBatchCursor cursor) {
        return scan.scanAttributes(
                bytes,
                cursor.propertiesPosition(),
                cursor.propertiesLength(),
                cursor.systemPropertiesPosition(),
                cursor.systemPropertiesLength());
    }

    private static Optional<BrokerError> emptyBodyError() {
        return error(ErrorCode.MESSAGE_BODY_EMPTY, "a body is empty");
    }

    /** In a valid batch, only a tombstone has an empty body. */
    private static boolean hasOnlyTombstones(CompactBatch batch) {
        return CompactBatch.check(batch.bytes()) instanceof CompactBatch.CheckResult.Valid valid
                && valid.longestBodyBytes() == 0;
    }

    /** The batch must be valid. */
    private static Optional<BrokerError> checkAgainstTopic(CompactBatch batch, TopicView topic) {
        if (!topic.isCompacted() && batch.bodiesBytes() <= topic.maxMessageBytes()) {
            return Optional.empty();
        }
        ProtoMessageValidator scan = new ProtoMessageValidator();
        ByteBuffer bytes = batch.bytes();
        Optional<BrokerError> rejection = Optional.empty();
        for (CompactBatchCursor cursor = batch.cursor(); rejection.isEmpty() && cursor.next(); ) {
            rejection = MessageValidator.checkBodySize(cursor.bodyLength(), topic);
            if (rejection.isEmpty() && topic.isCompacted()) {
                scanAttributes(scan, bytes, cursor);
                rejection = MessageValidator.checkForCompaction(scan, topic);
            }
        }
        return rejection;
    }

    private Optional<BrokerError> checkDelay(CompactBatch batch, TopicView topic) {
        if (!batch.hasDelayedOrHalfMessages()) {
            return Optional.empty();
        }
        long last = IntStream.range(0, batch.count())
                .mapToLong(batch::dueMillis)
                .max()
                .orElseThrow();
        return delayedMessageAdmission
                .admissionError(PendingReleaseCondition.ofCode(last), clock.millis())
                .or(() -> delayedMessageAdmission.checkBudget(topic));
    }

    private void propose(
            Caller caller,
            TopicView topic,
            byte[] bytes,
            int batchAt,
            ByteBuffer payload,
            Completion<Long> completion) {
        CompactBatch.writeTimestampAndTopicId(bytes, batchAt, clock.millis(), topic.topicId());
        CompactBatch batch = CompactBatch.of(payload);
        Consumer<Outcome<PublishOutcome>> respond = outcome -> outcome.then(stored -> toOffsetOutcome(topic, stored))
                .then(first -> new Outcome.Done<>(
                        batch.hasDelayedOrHalfMessages()
                                ? delayedMessageAdmission
                                        .pendingTable()
                                        .ticketNumbering()
                                        .toClientTicket(first)
                                : first))
                .complete(completion);
        proposer.propose(
                batch.hasDelayedOrHalfMessages()
                        ? new StorePendingBatch(
                                        batch.timestampMillis(),
                                        caller.identity().user(),
                                        caller.clientVisibleTopicName(topic.name()),
                                        batch)
                                .encode()
                        : payload,
                PublishOutcome.class,
                topics.gate().withThrottling(topic.topicId(), payload.remaining(), respond));
    }

    /**
     * Returns the error for an out-of-order batch: the queue already has a higher sequence number from the same
     * producer ID. A producer has only one batch in flight per queue, so it sees this error only if another producer
     * uses its ID.
     */
    private static BrokerError outOfOrderError() {
        return new BrokerError(
                ErrorCode.ILLEGAL_MESSAGE_ID,
                "the batch was not stored: the queue already has a batch with a higher sequence number"
                        + " from the same producer. Unless this is a late retry, another producer uses the same"
                        + " producer ID: close this producer and create a new one");
    }

    private static Outcome<Long> toOffsetOutcome(TopicView topic, PublishOutcome outcome) {
        if (outcome instanceof PublishOutcome.Superseded) {
            return new Outcome.Rejected<>(outOfOrderError());
        }
        if (outcome instanceof PublishOutcome.WrongQueue) {
            return new Outcome.Rejected<>(new BrokerError(
                    ErrorCode.ILLEGAL_MESSAGE_GROUP,
                    "the message groups or priorities of the batch do not belong to that queue of topic " + topic.name()
                            + "; send the messages individually"));
        }
        return outcome instanceof PublishOutcome.NoSuchQueue
                ? new Outcome.Rejected<>(new BrokerError(
                        ErrorCode.TOPIC_NOT_FOUND,
                        "topic " + topic.name() + " has no such queue; it has " + topic.queueCount()
                                + " unless it was deleted just now"))
                : new Outcome.Done<>(outcome.offset(0));
    }
}
