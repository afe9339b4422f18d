package io.argosy.broker.simulation.leading;

import com.google.protobuf.ByteString;
import io.argosy.broker.simulation.judge.HistoryChecker;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SystemProperties;

/** The messages that consumers send atomically with an acknowledgement. Each names its input. */
final class AtomicOutputs {

    static final String TOPIC = "outputs";

    private static final String GROUP = "group";
    private static final String INPUT = "input";

    private AtomicOutputs() {}

    static Message of(String id, String group, String inputId) {
        return Message.newBuilder()
                .setTopic(ClientProcess.resource(TOPIC))
                .setSystemProperties(
                        SystemProperties.newBuilder().setMessageId(id).setMessageType(MessageType.NORMAL))
                .putUserProperties(GROUP, group)
                .putUserProperties(INPUT, inputId)
                .setBody(ByteString.copyFromUtf8(id))
                .build();
    }

    static void reportStored(Message output, HistoryChecker checker) {
        checker.outputIsStored(output.getUserPropertiesOrThrow(GROUP), output.getUserPropertiesOrThrow(INPUT));
    }
}
