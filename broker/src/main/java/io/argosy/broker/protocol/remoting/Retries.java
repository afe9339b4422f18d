package io.argosy.broker.protocol.remoting;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.DeadLetterCopies.CopyRequest;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.log.RemotingParts;
import io.argosy.proto.v1.ClassicPart;
import io.argosy.proto.v1.ClassicProperty;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.server.remoting.Properties;
import io.argosy.server.remoting.Request;
import io.argosy.server.remoting.Result;
import io.argosy.wire.name.AttributeRules;
import io.argosy.wire.name.ResourceNames;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Handles messages that a remoting consumer failed to process. The consumer commits past such a message, so a delayed
 * copy is stored in the retry topic of its group. After the last attempt, the copy goes to the dead-letter queue.
 */
record Retries(OffsetIds ids, InstantSource clock, LongSupplier senders) {

    private static final Duration PATIENCE = Duration.ofSeconds(5);

    /** The default number of retries in RocketMQ's clients. */
    private static final int RETRIES = 16;

    /** The delay level of the first retry. */
    private static final int FIRST_LEVEL = 3;

    void sendBack(Request request) {
        String group = request.text("group");
        long position = request.number("offset");
        // The client takes originTopic from the message after the listener has run, and the listener may have changed
        // it.
        String named =
                Place.decode(position).retry() ? ResourceNames.RETRY_PREFIX + group : request.textOr("originTopic", "");
        OffsetIds.Location location = ids.locate(request, position, named).orElseThrow(Retries::notStored);
        Pulling.one(request, group, location.topic(), location.place(), found -> {
            Message message = found.filter(read -> isMeant(request, position, location.place(), read))
                    .orElseThrow(Retries::notStored);
            request.next(() -> comeBack(request, group, location, message));
        });
    }

    /** After this error a Java client sends the copy itself, and other clients retry the message locally. */
    private static Result.Refused notStored() {
        return new Result.Refused(Result.ERROR, "the message is no longer stored, or is not in that topic");
    }

    /**
     * Returns whether the message is the one that the client returned. A position without a topic finds another message
     * if the listener has changed the topic.
     */
    private static boolean isMeant(Request request, long position, Place place, Message read) {
        String id = request.textOr("originMsgId", "");
        return read.getSystemProperties().getQueueOffset() == place.offset()
                && (OffsetIds.isComplete(position)
                        || id.isEmpty()
                        || id.equals(read.getSystemProperties().getMessageId())
                        || OffsetIds.Id.parse(id)
                                .filter(offsetId -> offsetId.position() == position)
                                .isPresent());
    }

    /**
     * Moves a copy that a consumer has sent to its retry topic to the dead-letter queue, if its last attempt has failed.
     * Orderly Java consumers always send the copy themselves, and concurrent ones do so if a send-back fails.
     *
     * @return whether the request is handled; if not, the message is stored like any other
     */
    boolean deadLetterIfExhausted(Request request, StoredForm.Sent sent, long retriesMax, Message message) {
        if (!StoredForm.isRetry(sent.topic())) {
            return false;
        }
        long attempts = failedAttempts(sent);
        if (attempts <= retriesMax) {
            return false;
        }
        String group = sent.topic().substring(ResourceNames.RETRY_PREFIX.length());
        bury(request, group, sent.topic(), message, (int) attempts, lastAttemptFailed(attempts));
        return true;
    }

    /**
     * Orderly Java consumers before 5.1.1 do not count the attempt that has just failed. The delay level shows whether
     * a consumer did: all versions compute the level from the count before that attempt.
     */
    private static long failedAttempts(StoredForm.Sent copy) {
        long count = copy.reconsumeTimes();
        boolean lacksLast =
                Long.toString(FIRST_LEVEL + count).equals(copy.properties().get(Properties.DELAY));
        return lacksLast ? count + 1 : count;
    }

    private void comeBack(Request request, String group, OffsetIds.Location location, Message message) {
        ClassicPart own = withOrigin(RemotingParts.of(message), location);
        int level = (int) request.numberOr("delayLevel", 0);
        Optional<GroupRules> rules = Sessions.of(request).rules(group);
        long asked = request.numberOr("maxReconsumeTimes", -1);
        long retries = rules.flatMap(GroupRules::retries).orElse((int) (asked < 0 ? RETRIES : asked));
        ClassicPart.Builder part = own.toBuilder().setReconsumeTimes(own.getReconsumeTimes() + 1);
        addOnce(part, Properties.ORIGIN_ID, message.getSystemProperties().getMessageId());
        if (level < 0 || own.getReconsumeTimes() >= retries) {
            int attempts = part.getReconsumeTimes();
            String reason = level < 0 ? "its consumer did not want it again" : lastAttemptFailed(attempts);
            Message last = RemotingParts.set(message.toBuilder(), part.build()).build();
            bury(request, group, location.topic(), last, attempts, reason);
            return;
        }
        long delayMillis = level > 0
                ? StoredForm.levelMillis(level)
                : rules.flatMap(known -> known.delayMillis(own.getReconsumeTimes()))
                        .orElse(StoredForm.levelMillis(FIRST_LEVEL + own.getReconsumeTimes()));
        SendRequestBuilder send = new SendRequestBuilder();
        send.add(copy(message, ResourceNames.RETRY_PREFIX + group, part, delayMillis));
        ApiCall call = new ApiCall(request, group, PATIENCE);
        call.invoke(BrokerApi::send, send.build(senders.getAsLong()), result -> {
            result.messages().get(0).error().ifPresentOrElse(call.onError(), request::done);
        });
    }

    /**
     * Records where the message was read, unless it is a retry already. A message that an application has forwarded may
     * still name the topic in which it once failed. A dead-letter message keeps that name: applications resend it there.
     */
    private static ClassicPart withOrigin(ClassicPart part, OffsetIds.Location location) {
        if (location.place().retry()) {
            return part;
        }
        ClassicPart.Builder changed = part.toBuilder()
                .setOriginQueueId(location.place().queueId())
                .setOriginOffset(location.place().offset())
                .clearProperties();
        part.getPropertiesList().stream()
                .filter(property -> !property.getName().equals(Properties.RETRY_TOPIC)
                        || ResourceNames.isDeadLetters(location.topic()))
                .forEach(changed::addProperties);
        addOnce(changed, Properties.RETRY_TOPIC, location.topic());
        return changed.build();
    }

    private static void addOnce(ClassicPart.Builder part, String name, String value) {
        if (part.getPropertiesList().stream()
                .noneMatch(property -> property.getName().equals(name))) {
            part.addProperties(ClassicProperty.newBuilder().setName(name).setValue(value));
        }
    }

    private Message copy(Message message, String topic, ClassicPart.Builder part, long delayMillis) {
        Message.Builder copy = Message.newBuilder();
        message.getUserPropertiesMap().forEach((name, value) -> {
            // A message that was read from a dead-letter queue has properties that a send must not have.
            if (AttributeRules.property(name, value).isEmpty()) {
                copy.putUserProperties(name, value);
            } else {
                addOnce(part, name, value);
            }
        });
        SystemProperties from = message.getSystemProperties();
        return RemotingParts.set(copy, part.build())
                .setTopic(Request.resource(topic))
                .setSystemProperties(SystemProperties.newBuilder()
                        .setTag(from.getTag())
                        .addAllKeys(from.getKeysList())
                        .setMessageId(from.getMessageId())
                        .setBodyEncoding(from.getBodyEncoding())
                        .setBornTimestamp(from.getBornTimestamp())
                        .setBornHost(from.getBornHost())
                        .setMessageType(MessageType.DELAY)
                        .setDeliveryTimestamp(StoredForm.timestamp(clock.millis() + delayMillis)))
                .setBody(message.getBody())
                .build();
    }

    /**
     * Stores a copy of the message in the group's dead-letter queue.
     *
     * @param topic the topic that the server read the message from, or that the client sent it to
     */
    private void bury(Request request, String group, String topic, Message message, int attempts, String reason) {
        ClassicPart part = RemotingParts.of(message);
        String origin = RemotingParts.property(message, Properties.RETRY_TOPIC).orElse(topic);
        // A client that sent the copy itself parses the response like the response to a send.
        String offsetId = ids.ofPending(request, 0).text();
        Map<String, String> fields = Map.of("msgId", offsetId, "queueId", "0", "queueOffset", "0");
        QueueName source = new QueueName(topic, part.getOriginQueueId());
        ByteBuffer bytes = ByteBuffer.wrap(message.toByteArray());
        CopyRequest copy = new CopyRequest(
                group, source, part.getOriginOffset(), origin, bytes, attempts, reason, senders.getAsLong());
        Consumer<BrokerError> onError =
                error -> request.answer(ApiCall.responseCode(error), error.text(), fields, ByteString.EMPTY);
        new ApiCall(request, group, PATIENCE, onError)
                .invoke(BrokerApi::copy, copy, done -> request.answer(Result.DONE, "OK", fields, ByteString.EMPTY));
    }

    /**
     * The retry settings that an operator configured for a consumer group.
     *
     * @param retries the maximum number of retries; empty if each client decides
     * @param delays the delays in milliseconds; empty for the delay levels of the protocol
     */
    record GroupRules(Optional<Integer> retries, List<Long> delays) {

        Optional<Long> delayMillis(int attempts) {
            return delays.isEmpty() ? Optional.empty() : Optional.of(delays.get(Math.min(attempts, delays.size() - 1)));
        }
    }

    private static String lastAttemptFailed(long attempt) {
        return "the last attempt (number " + attempt + ") failed";
    }
}
