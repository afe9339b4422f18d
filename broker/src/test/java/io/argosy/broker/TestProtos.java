package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Duration;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.Grant;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v2.AckMessageEntry;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.Status;
import io.argosy.proto.v2.SystemProperties;
import java.nio.ByteBuffer;

/** Builds, parses and checks the protobuf messages that many tests use. */
public final class TestProtos {

    private TestProtos() {}

    public static Resource resource(String name) {
        return Resource.newBuilder().setName(name).build();
    }

    public static SystemProperties.Builder propertiesWithId(String messageId) {
        return SystemProperties.newBuilder().setMessageId(messageId);
    }

    public static Message.Builder textMessage(SystemProperties.Builder properties, String body) {
        return Message.newBuilder().setSystemProperties(properties).setBody(ByteString.copyFromUtf8(body));
    }

    public static Message.Builder textMessage(String topic, SystemProperties.Builder properties, String body) {
        return textMessage(properties, body).setTopic(resource(topic));
    }

    public static SendMessageRequest sendRequest(Message.Builder message) {
        return SendMessageRequest.newBuilder().addMessages(message).build();
    }

    public static AckMessageEntry.Builder ackEntry(String messageId, String receiptHandle) {
        return AckMessageEntry.newBuilder().setMessageId(messageId).setReceiptHandle(receiptHandle);
    }

    public static CreateTopicRequest createTopicRequest(String name, int queues) {
        return CreateTopicRequest.newBuilder()
                .setName(name)
                .setQueueCount(queues)
                .build();
    }

    public static Grant grant(String user, GrantedAction action, String resource) {
        return Grant.newBuilder()
                .setUser(user)
                .setAction(action)
                .setResource(resource)
                .build();
    }

    public static void assertOk(Status status) {
        assertThat(status.getCode()).as("%s", status).isEqualTo(Code.OK);
    }

    public static void assertOk(AdminStatus status) {
        assertThat(status.getCode()).as("%s", status).isEqualTo(AdminCode.ADMIN_CODE_OK);
    }

    public static Duration seconds(long seconds) {
        return Duration.newBuilder().setSeconds(seconds).build();
    }

    public static <T> T parse(Parser<T> parser, ByteBuffer bytes) {
        return parse(parser, ByteString.copyFrom(bytes.duplicate()));
    }

    public static <T> T parse(Parser<T> parser, ByteString bytes) {
        try {
            return parser.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }
}
