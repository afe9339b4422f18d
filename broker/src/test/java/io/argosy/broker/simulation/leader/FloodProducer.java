package io.argosy.broker.simulation.leader;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.Status;
import io.argosy.proto.v2.SystemProperties;
import java.util.SplittableRandom;

/**
 * A producer that sends many bytes to one topic during a history. Nobody consumes the topic, so only the rules of
 * retention apply to its messages.
 */
final class FloodProducer extends ClientProcess {

    /** Receives several times the storage limit. */
    static final String TOPIC = "flood";
    /** Receives a large part of the storage limit, and keeps it for long. */
    static final String ARCHIVE_TOPIC = "archive";

    private static final int BODY_BYTES = 1_000;
    private static final ByteString BODY = ByteString.copyFrom(new byte[BODY_BYTES]);
    private static final long RPC_TIMEOUT_NANOS = 3 * VirtualTime.SECOND;

    private final String topic;
    private final long sendIntervalNanos;
    private final long endMillis;
    private int sentCount;

    /** @param limitFraction the bytes to send, as a fraction of the storage limit */
    FloodProducer(BrokerSimulation simulation, String topic, double limitFraction, SplittableRandom random) {
        super(simulation, "F-" + topic, random);
        this.topic = topic;
        Script script = simulation.script();
        long messageCount = (long) (limitFraction * script.logBytesMax() / BODY_BYTES);
        sendIntervalNanos = script.durationMillis() * VirtualTime.MILLI / messageCount;
        endMillis = simulation.time().millis() + script.durationMillis();
    }

    static boolean sendsTo(String topic) {
        return topic.equals(TOPIC) || topic.equals(ARCHIVE_TOPIC);
    }

    @Override
    String language() {
        return "JAVA";
    }

    @Override
    void register(BrokerProcess replica) {}

    @Override
    void start() {
        super.start();
        sendNext();
    }

    private void sendNext() {
        if (simulation.time().millis() > endMillis) {
            return;
        }
        Message message = Message.newBuilder()
                .setTopic(resource(topic))
                .setSystemProperties(SystemProperties.newBuilder()
                        .setMessageId(topic + ++sentCount)
                        .setMessageType(MessageType.NORMAL))
                .setBody(BODY)
                .build();
        call(
                "SendMessage",
                SendMessageRequest.newBuilder().addMessages(message).build(),
                SendMessageResponse.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> {
                    Status status = responses.get(0).getStatus();
                    if (status.getCode() == Code.TOO_MANY_REQUESTS) {
                        simulation.checker().onThrottled(topic, status.getMessage());
                    }
                    schedule(random.nextLong(2 * sendIntervalNanos), this::sendNext);
                },
                () -> schedule(sendIntervalNanos, this::sendNext));
    }
}
