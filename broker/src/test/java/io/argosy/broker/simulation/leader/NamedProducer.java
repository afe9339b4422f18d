package io.argosy.broker.simulation.leader;

import com.google.protobuf.ByteString;
import io.argosy.broker.simulation.checker.ChosenIdChecker.Send;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.protocol.NamedProducerFields;
import java.util.List;
import java.util.SplittableRandom;

/** One process of a named producer, such as an outbox relay. It sends one request with chosen IDs, and exits. */
final class NamedProducer extends ClientProcess {

    static final String TOPIC = "outbox";

    private static final long RPC_TIMEOUT_NANOS = 3 * VirtualTime.SECOND;

    private final String producerName;

    NamedProducer(BrokerSimulation simulation, String producerName, SplittableRandom random) {
        super(simulation, producerName + "." + simulation.time().millis(), random);
        this.producerName = producerName;
    }

    @Override
    String language() {
        return "JAVA";
    }

    @Override
    void register(BrokerProcess replica) {}

    static Send sendOf(Message message) {
        String[] body = message.getBody().toStringUtf8().split(" ", -1);
        return new Send(body[0], ReadingClient.idOf(message), Long.parseLong(body[1]));
    }

    /** Retries until the messages are acknowledged. */
    void send(List<String> ids) {
        SendMessageRequest.Builder request = SendMessageRequest.newBuilder();
        NamedProducerFields.setName(request, producerName);
        ids.forEach(id -> request.addMessages(Message.newBuilder()
                .setTopic(resource(TOPIC))
                .setSystemProperties(
                        SystemProperties.newBuilder().setMessageId(id).setMessageType(MessageType.NORMAL))
                .setBody(ByteString.copyFromUtf8(
                        producerName + " " + simulation.time().millis()))));
        Runnable retry = () -> schedule(VirtualTime.SECOND, () -> send(ids));
        call(
                "SendMessage",
                request.build(),
                SendMessageResponse.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> {
                    SendMessageResponse response = responses.get(0);
                    if (response.getStatus().getCode() != Code.OK) {
                        retry.run();
                        return;
                    }
                    for (int i = 0; i < ids.size(); i++) {
                        simulation
                                .checker()
                                .onChosenIdAcknowledged(
                                        sendOf(request.getMessages(i)),
                                        response.getEntries(i).getOffset());
                    }
                    shutDown();
                },
                retry);
    }
}
