package io.argosy.broker.simulation.leader;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.textMessage;

import io.argosy.broker.simulation.checker.HistoryChecker;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;

/** The messages that consumers send atomically with an acknowledgement. Each names its input. */
final class AtomicOutputs {

    static final String TOPIC = "outputs";

    private static final String GROUP = "group";
    private static final String INPUT_ID_PROPERTY = "input";

    private AtomicOutputs() {}

    static Message outputMessage(String id, String group, String inputId) {
        return textMessage(TOPIC, propertiesWithId(id).setMessageType(MessageType.NORMAL), id)
                .putUserProperties(GROUP, group)
                .putUserProperties(INPUT_ID_PROPERTY, inputId)
                .build();
    }

    static void reportStored(Message output, HistoryChecker checker) {
        checker.onAtomicSendOutputStored(
                output.getUserPropertiesOrThrow(GROUP), output.getUserPropertiesOrThrow(INPUT_ID_PROPERTY));
    }
}
