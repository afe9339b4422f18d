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
 * A producer that fills the log about five times during a history. Nobody reads its topic, and the history checker does
 * not follow its messages. It reports only their rejection.
 */
final class FloodProducer extends ClientProcess {

    static final String TOPIC = "flood";

    private static final int TIMES_TO_FILL_LOG = 5;
    private static final int BODY_BYTES = 1_000;
    private static final ByteString BODY = ByteString.copyFrom(new byte[BODY_BYTES]);
    private static final long RPC_TIMEOUT_NANOS = 3 * VirtualTime.SECOND;

    private final long sendIntervalNanos;
    private final long endMillis;
    private int sentCount;

    FloodProducer(BrokerSimulation simulation, SplittableRandom random) {
        super(simulation, "F1", random);
        Script script = simulation.script();
        sendIntervalNanos =
                script.durationMillis() * VirtualTime.MILLI / (TIMES_TO_FILL_LOG * script.logBytesMax() / BODY_BYTES);
        endMillis = simulation.time().millis() + script.durationMillis();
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
                .setTopic(resource(TOPIC))
                .setSystemProperties(SystemProperties.newBuilder()
                        .setMessageId("f" + ++sentCount)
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
                        simulation.checker().onThrottled(TOPIC, status.getMessage());
                    }
                    schedule(random.nextLong(2 * sendIntervalNanos), this::sendNext);
                },
                () -> schedule(sendIntervalNanos, this::sendNext));
    }
}
