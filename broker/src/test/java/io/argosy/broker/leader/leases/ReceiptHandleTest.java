package io.argosy.broker.leader.leases;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.RecallHandle;
import io.argosy.proto.v2.AckMessageEntry;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.RecallMessageRequest;
import io.argosy.server.forwarding.RequestOwnerGroupResolver;
import io.argosy.wire.protocol.ClientRpcMethod;
import io.argosy.wire.route.HandleBrokerGroupParser;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReceiptHandleTest {

    private static final ReceiptHandle HANDLE = new ReceiptHandle(
            HandleBrokerGroupParser.hashOf("group"), 3, 70_000, 1L << 40, 2, 5L << 32 | 9, 1_700_000_000_000L, true);

    /** {@link #HANDLE} as brokers wrote it that did not name their group. */
    private static final String LEGACY_HANDLE = "AQHcV-QpRvbgjAAAAAMAARFwAAABAAAAAAAAAAACAAAABQAAAAkAAAGLz-VoALZF8IY";

    private static final int GROUP = HandleBrokerGroupParser.groupHash("broker-a");

    @Test
    void handleRoundTripsThroughText() {
        assertThat(ReceiptHandle.decode(HANDLE.encode(GROUP), GROUP)).contains(HANDLE);
    }

    /** A handle must not acknowledge the message with the same offset in another broker group. */
    @Test
    void handleIsValidOnlyInItsBrokerGroup() {
        for (String other : List.of("broker-b", "broker", "broker-a2", "")) {
            assertThat(ReceiptHandle.decode(HANDLE.encode(GROUP), HandleBrokerGroupParser.groupHash(other)))
                    .as(other)
                    .isEmpty();
        }
    }

    /** Consumers hold such handles while a group is upgraded. */
    @Test
    void handlesOfOlderBrokersAreValidInEveryGroup() {
        assertThat(ReceiptHandle.decode(LEGACY_HANDLE, GROUP)).contains(HANDLE);
    }

    @Test
    void encodedHandleNeedsNoEscaping() {
        assertThat(HANDLE.encode(GROUP)).matches("[A-Za-z0-9_-]+");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "x",
                "not a handle at all",
                "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
            })
    void malformedHandleIsRejected(String text) {
        assertThat(ReceiptHandle.decode(text, GROUP)).isEmpty();
    }

    @Test
    void handleWithAChangedCharacterIsRejected() {
        String text = HANDLE.encode(GROUP);
        for (int i = 0; i < text.length() - 1; i++) {
            char changed = text.charAt(i) == 'A' ? 'B' : 'A';
            assertThat(ReceiptHandle.decode(text.substring(0, i) + changed + text.substring(i + 1), GROUP))
                    .isEmpty();
        }
    }

    /** Servers that get a handle of another group read its name and no more. */
    @Test
    void issuingBrokerGroupCanBeReadFromAHandle() {
        ByteString acknowledgement = AckMessageRequest.newBuilder()
                .addEntries(AckMessageEntry.newBuilder().setReceiptHandle(HANDLE.encode(GROUP)))
                .build()
                .toByteString();
        ByteString recall = RecallMessageRequest.newBuilder()
                .setRecallHandle(new RecallHandle("broker-a", 3, 1_700_000_000_000L, 9, "id").encode())
                .build()
                .toByteString();

        for (RequestOwnerGroupResolver found : List.of(
                RequestOwnerGroupResolver.of(ClientRpcMethod.ACK_MESSAGE, acknowledgement),
                RequestOwnerGroupResolver.of(ClientRpcMethod.RECALL_MESSAGE, recall))) {
            assertThat(found.ownerGroupMatcher().test("broker-a")).isTrue();
            assertThat(found.ownerGroupMatcher().test("broker-b")).isFalse();
        }
    }
}
