package io.argosy.broker.protocol.remoting;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.DeadLetterWriteApi.CopyRequest;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.log.RemotingMessageProperties;
import io.argosy.proto.v1.ClassicPart;
import io.argosy.proto.v1.ClassicProperty;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.wire.name.MessageAttributeRules;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.DelayLevels;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Handles the request with which a remoting (TCP protocol) consumer returns a message that it failed to process. The
 * consumer commits its offset past that message. The broker therefore stores a delayed copy in the consumer group's
 * retry topic. After the last attempt, the copy goes to the dead-letter queue.
 *
 * @param topicSynchronizer waits until this replica knows the leader's topics
 */
record ConsumerSendBackHandler(
        OffsetMessageIds offsetMessageIds,
        MessageRateTracker rates,
        InstantSource clock,
        LongSupplier dedupSenderIds,
        Supplier<DelayLevels> delayLevels,
        Supplier<CompletableFuture<?>> topicSynchronizer) {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** The default number of times that RocketMQ's clients let a failed message be redelivered. */
    private static final int DEFAULT_RETRIES = 16;

    /** The RocketMQ delay level of a failed message's first retry. Level 3 is 10 seconds by default. */
    private static final int FIRST_DELAY_LEVEL = 3;

    /** Marks the retries of a message that was read from a dead-letter queue, whose name is the value. */
    private static final String SOURCE_DLQ_PROPERTY = "RETRY_DLQ";

    void sendBack(RemotingRequest request) {
        String group = request.stringField("group");
        long position = request.longField("offset");
        // The request identifies the failed message by a position number. If that number has the retry flag, look the
        // message up in the consumer group's retry topic. The request's originTopic is unreliable: the client copies it
        // from the message, which the application may have modified.
        String named = MessageQueuePosition.decode(position).inRetryTopic()
                ? ResourceNames.RETRY_PREFIX + group
                : request.stringFieldOr("originTopic", "");
        Optional<OffsetMessageIds.Location> location = offsetMessageIds.locate(request, position, named);
        if (location.isPresent()) {
            readAndRetry(request, group, position, location.get());
            return;
        }
        // A follower forwards sends and pulls, so it can deliver a message before it has applied its topic.
        Runnable secondAttempt = () -> readAndRetry(
                request,
                group,
                position,
                offsetMessageIds.locate(request, position, named).orElseThrow(ConsumerSendBackHandler::notFoundError));
        var _ = topicSynchronizer.get().thenRun(() -> request.runLater(secondAttempt));
    }

    private void readAndRetry(
            RemotingRequest request, String group, long position, OffsetMessageIds.Location location) {
        PullAndOffsetHandler.readMessage(request, group, location.topic(), location.position(), found -> {
            Message message = found.filter(read -> isRequestedMessage(request, position, location.position(), read))
                    .orElseThrow(ConsumerSendBackHandler::notFoundError);
            String origin = location.position().inRetryTopic()
                    ? RemotingMessageProperties.property(message, RemotingProperties.RETRY_TOPIC)
                            .orElse("")
                    : location.topic();
            rates.countRetry(request.namespacedName(group), request.namespacedName(origin));
            request.runLater(() -> scheduleRetry(request, group, location, message));
        });
    }

    /** After this error, a Java client sends a copy to the retry topic itself, and other clients retry locally. */
    private static RemotingResponseCode.RejectedException notFoundError() {
        return new RemotingResponseCode.RejectedException(
                RemotingResponseCode.ERROR, "the message is no longer stored, or is not in that topic");
    }

    /**
     * Returns whether the message that the broker has looked up is really the one that the consumer failed to process.
     * Some message IDs do not encode the topic, and the lookup then uses the topic in the request. The application may
     * have changed that topic, so the lookup can find a different message.
     */
    private static boolean isRequestedMessage(
            RemotingRequest request, long position, MessageQueuePosition place, Message read) {
        String id = request.stringFieldOr("originMsgId", "");
        return read.getSystemProperties().getQueueOffset() == place.offset()
                && (OffsetMessageIds.isResolvableWithoutTopic(position)
                        || id.isEmpty()
                        || id.equals(read.getSystemProperties().getMessageId())
                        || OffsetMessageIds.Id.parse(id)
                                .filter(offsetId -> offsetId.position() == position)
                                .isPresent());
    }

    /**
     * Moves a failed message to the dead-letter queue if it has no delivery attempts left. This applies to a message
     * that a consumer has republished to its retry topic with an ordinary send. Java consumers that process in order
     * always retry in this way. Other consumers do so if their request to return the message fails.
     *
     * @return whether the request is handled; if not, the message is stored like any other
     */
    boolean deadLetterIfExhausted(
            RemotingRequest request, RemotingMessageCodec.SentMessage sent, long retriesMax, Message message) {
        if (!RemotingMessageCodec.isRetryTopic(sent.topic())) {
            return false;
        }
        long attempts = failedAttempts(sent);
        if (attempts <= retriesMax || wasReadFromDlq(sent)) {
            return false;
        }
        String group = sent.topic().substring(ResourceNames.RETRY_PREFIX.length());
        moveToDeadLetterQueue(request, group, sent.topic(), message, (int) attempts, lastAttemptFailedText(attempts));
        return true;
    }

    /** A consumer that copies a message itself names the topic from which it has read the message. */
    private static boolean wasReadFromDlq(RemotingMessageCodec.SentMessage copy) {
        return copy.properties().containsKey(SOURCE_DLQ_PROPERTY)
                || ResourceNames.isDlqTopic(copy.properties().getOrDefault(RemotingProperties.RETRY_TOPIC, ""));
    }

    /**
     * Returns how many delivery attempts have failed for a message that a consumer has sent to its retry topic. This is
     * normally the message's retry count.
     *
     * <p>Before RocketMQ 5.1.1, ordered Java consumers leave the latest failure out of that count, so 1 is added for
     * them. The message's delay level (its step in the retry backoff) identifies these consumers. All client versions
     * derive the level from the number of failures before the latest one. The level therefore agrees with the retry
     * count only if that count also omits the latest failure.
     */
    private static long failedAttempts(RemotingMessageCodec.SentMessage copy) {
        long count = copy.reconsumeTimes();
        boolean lacksLast = Long.toString(FIRST_DELAY_LEVEL + count)
                .equals(copy.properties().get(RemotingProperties.DELAY_LEVEL));
        return lacksLast ? count + 1 : count;
    }

    private void scheduleRetry(
            RemotingRequest request, String group, OffsetMessageIds.Location location, Message message) {
        ClassicPart own = withOriginalLocation(RemotingMessageProperties.of(message), location);
        int level = (int) request.longFieldOr("delayLevel", 0);
        Optional<GroupRetrySettings> rules = RemotingClientSessions.of(request).retrySettingsOf(group);
        long asked = request.longFieldOr("maxReconsumeTimes", -1);
        long retries =
                rules.flatMap(GroupRetrySettings::retriesMax).orElse((int) (asked < 0 ? DEFAULT_RETRIES : asked));
        ClassicPart.Builder part = own.toBuilder().setReconsumeTimes(own.getReconsumeTimes() + 1);
        addPropertyIfAbsent(
                part,
                RemotingProperties.ORIGIN_MESSAGE_ID,
                message.getSystemProperties().getMessageId());
        // A consumer of its own dead-letter queue would otherwise receive a new copy at once, without end.
        boolean wasReadFromDlq = own.getPropertiesList().stream()
                .anyMatch(property -> property.getName().equals(SOURCE_DLQ_PROPERTY));
        if (!wasReadFromDlq && (level < 0 || own.getReconsumeTimes() >= retries)) {
            int attempts = part.getReconsumeTimes();
            String reason = level < 0 ? "its consumer did not want it again" : lastAttemptFailedText(attempts);
            Message last = RemotingMessageProperties.set(message.toBuilder(), part.build())
                    .build();
            moveToDeadLetterQueue(request, group, location.topic(), last, attempts, reason);
            return;
        }
        DelayLevels levels = delayLevels.get();
        long delayMillis = level > 0
                ? levels.millisOf(level)
                : rules.flatMap(known -> known.delayMillis(own.getReconsumeTimes()))
                        .orElse(levels.millisOf(FIRST_DELAY_LEVEL + own.getReconsumeTimes()));
        SendRequestBuilder send = new SendRequestBuilder();
        send.add(copyMessageForTopic(message, ResourceNames.RETRY_PREFIX + group, part, delayMillis));
        RemotingApiCall call = new RemotingApiCall(request, group, TIMEOUT);
        call.invoke(BrokerApi::send, send.build(dedupSenderIds.getAsLong()), result -> {
            result.messages().get(0).error().ifPresentOrElse(call.onError(), request::respondOk);
        });
    }

    /**
     * Records a failed message's original topic, queue and offset in the copy that will be retried. A message that was
     * read from a retry topic already has these values.
     *
     * <p>A message that an application has republished may still carry the original topic of an earlier failure. That
     * stale topic is replaced. The exception is a message read from a dead-letter queue, because applications need its
     * original topic to resend it.
     */
    private static ClassicPart withOriginalLocation(ClassicPart part, OffsetMessageIds.Location location) {
        if (location.position().inRetryTopic()) {
            return part;
        }
        ClassicPart.Builder changed = part.toBuilder()
                .setOriginQueueId(location.position().queueId())
                .setOriginOffset(location.position().offset())
                .clearOriginUnknown()
                .clearProperties();
        part.getPropertiesList().stream()
                .filter(property -> !property.getName().equals(SOURCE_DLQ_PROPERTY))
                .filter(property -> !property.getName().equals(RemotingProperties.RETRY_TOPIC)
                        || ResourceNames.isDlqTopic(location.topic()))
                .forEach(changed::addProperties);
        addPropertyIfAbsent(changed, RemotingProperties.RETRY_TOPIC, location.topic());
        if (ResourceNames.isDlqTopic(location.topic())) {
            addPropertyIfAbsent(changed, SOURCE_DLQ_PROPERTY, location.topic());
        }
        return changed.build();
    }

    private static void addPropertyIfAbsent(ClassicPart.Builder part, String name, String value) {
        if (part.getPropertiesList().stream()
                .noneMatch(property -> property.getName().equals(name))) {
            part.addProperties(ClassicProperty.newBuilder().setName(name).setValue(value));
        }
    }

    private Message copyMessageForTopic(Message message, String topic, ClassicPart.Builder part, long delayMillis) {
        // A private field can hold the original key and headers of a Kafka record.
        Message.Builder copy = Message.newBuilder().setUnknownFields(message.getUnknownFields());
        message.getUserPropertiesMap().forEach((name, value) -> {
            // Clients may not send certain properties, such as those that mark a dead-letter message. Store these in
            // the message's extension for the remoting protocol, instead of as user properties.
            if (MessageAttributeRules.checkProperty(name, value).isEmpty()) {
                copy.putUserProperties(name, value);
            } else {
                addPropertyIfAbsent(part, name, value);
            }
        });
        SystemProperties from = message.getSystemProperties();
        if (from.hasPriority()) {
            addPropertyIfAbsent(part, RemotingMessageCodec.PRIORITY_PROPERTY, Integer.toString(from.getPriority()));
        }
        return RemotingMessageProperties.set(copy, part.build())
                .setTopic(RemotingRequest.toGrpcResource(topic))
                .setSystemProperties(SystemProperties.newBuilder()
                        .setTag(from.getTag())
                        .addAllKeys(from.getKeysList())
                        .setMessageId(from.getMessageId())
                        .setBodyEncoding(from.getBodyEncoding())
                        .setBornTimestamp(from.getBornTimestamp())
                        .setBornHost(from.getBornHost())
                        .setMessageType(MessageType.DELAY)
                        .setDeliveryTimestamp(RemotingMessageCodec.timestamp(clock.millis() + delayMillis)))
                .setBody(message.getBody())
                .build();
    }

    /**
     * The Java producer retries a busy response without the message's retry count, so the copy would be stored as a retry, out of order.
     * After another code, the consumer keeps the message and sends a complete copy later.
     */
    private static int deadLetterResponseCode(BrokerError error) {
        return error.code() == ErrorCode.TOO_MANY_REQUESTS
                ? RemotingResponseCode.INVALID_REQUEST
                : RemotingApiCall.responseCode(error);
    }

    /**
     * Stores a copy of the message in the consumer group's dead-letter queue.
     *
     * @param topic the topic that the server read the message from, or that the client sent it to
     */
    private void moveToDeadLetterQueue(
            RemotingRequest request, String group, String topic, Message message, int attempts, String reason) {
        ClassicPart part = RemotingMessageProperties.of(message);
        String origin = RemotingMessageProperties.property(message, RemotingProperties.RETRY_TOPIC)
                .orElse(topic);
        // Respond with the fields of a send response. The client may have issued this request as an ordinary send to
        // its retry topic, and then expects them.
        String offsetId = offsetMessageIds.ofPendingMessage(request, 0).text();
        Map<String, String> fields = Map.of("msgId", offsetId, "queueId", "0", "queueOffset", "0");
        QueueName source = new QueueName(topic, part.getOriginQueueId());
        ByteBuffer bytes = ByteBuffer.wrap(message.toByteArray());
        CopyRequest copy = new CopyRequest(
                group, source, part.getOriginOffset(), origin, bytes, attempts, reason, dedupSenderIds.getAsLong());
        Consumer<BrokerError> onError =
                error -> request.respond(deadLetterResponseCode(error), error.text(), fields, ByteString.EMPTY);
        new RemotingApiCall(request, group, TIMEOUT, onError)
                .invoke(
                        BrokerApi::copyToDlq,
                        copy,
                        done -> request.respond(RemotingResponseCode.SUCCESS, "OK", fields, ByteString.EMPTY));
    }

    /**
     * The retry settings that an operator configured for a consumer group.
     *
     * @param retriesMax the maximum number of retries; empty if each client decides
     * @param delays the delay before each retry in milliseconds; empty to use the delay levels
     */
    record GroupRetrySettings(Optional<Integer> retriesMax, List<Long> delays) {

        Optional<Long> delayMillis(int attempts) {
            return delays.isEmpty() ? Optional.empty() : Optional.of(delays.get(Math.min(attempts, delays.size() - 1)));
        }
    }

    private static String lastAttemptFailedText(long attempt) {
        return "the last attempt (number " + attempt + ") failed";
    }
}
