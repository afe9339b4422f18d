package io.argosy.broker.protocol.remoting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.DeliveredMessage;
import io.argosy.broker.log.RemotingMessageProperties;
import io.argosy.broker.state.message.DeliveryMetadata;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.wire.protocol.DelayLevels;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RemotingMessageCodecTest {

    private static final long NOW = 1_700_000_000_123L;

    private static RemotingMessageCodec.SentMessage sentMessage(int systemFlag, ByteString body, String... properties) {
        Map<String, String> map = new LinkedHashMap<>();
        map.put(RemotingProperties.UNIQUE_MESSAGE_ID, "ID1");
        for (int i = 0; i < properties.length; i += 2) {
            map.put(properties[i], properties[i + 1]);
        }
        return new RemotingMessageCodec.SentMessage(
                "t", 3, systemFlag, NOW - 5, "10.1.2.3:4711", 42, 2, map, body, "made");
    }

    private static Message toStoredMessage(String... properties) throws IOException {
        Message message = RemotingMessageCodec.toStoredMessage(
                sentMessage(0, ByteString.copyFromUtf8("hello"), properties), false, DelayLevels.DEFAULT, NOW);
        return Message.parseFrom(message.toByteString());
    }

    @Test
    void remotingPropertiesMapToGrpcFields() throws IOException {
        Message message = toStoredMessage("TAGS", "a", "KEYS", "k1 k2", "WAIT", "true", "colour", "red");

        assertThat(message.getSystemProperties().getMessageId()).isEqualTo("ID1");
        assertThat(message.getSystemProperties().getTag()).isEqualTo("a");
        assertThat(message.getSystemProperties().getKeysList()).containsExactly("k1", "k2");
        assertThat(message.getSystemProperties().getMessageType()).isEqualTo(MessageType.NORMAL);
        assertThat(message.getUserPropertiesMap()).containsExactly(Map.entry("colour", "red"));
    }

    @Test
    void valuesWithoutAProtobufFieldAreReturnedToRemotingClients() throws IOException {
        Message message = toStoredMessage("PGROUP", "p", "odd", "a\tb");

        Map<String, String> read =
                RemotingMessageCodec.properties(message, RemotingMessageProperties.of(message), "argosy");

        assertThat(message.getUserPropertiesMap()).isEmpty();
        assertThat(RemotingMessageProperties.of(message).getFlag()).isEqualTo(42);
        assertThat(RemotingMessageProperties.of(message).getReconsumeTimes()).isEqualTo(2);
        assertThat(read)
                .containsEntry("PGROUP", "p")
                .containsEntry("odd", "a\tb")
                .containsEntry("CLUSTER", "argosy");
    }

    @Test
    void storeTimeReplacesOnlyAMissingBornTime() throws IOException {
        assertThat(bornMillisOnDelivery(toStoredMessage())).isEqualTo(NOW - 5);
        assertThat(bornMillisOnDelivery(Message.getDefaultInstance())).isEqualTo(NOW);
    }

    private static long bornMillisOnDelivery(Message stored) {
        var delivered = new DeliveredMessage(
                stored.toByteString().asReadOnlyByteBuffer(), DeliveryMetadata.forPull("", 0, 0, NOW));
        return RemotingMessageCodec.millis(
                RemotingMessageCodec.parse(delivered).getSystemProperties().getBornTimestamp());
    }

    @Test
    void delayedHalfMessageIsRejected() {
        for (String timer : List.of("DELAY", "TIMER_DELAY_SEC", "TIMER_DELAY_MS", "TIMER_DELIVER_MS")) {
            ByteString body = ByteString.copyFromUtf8("hello");
            RemotingMessageCodec.SentMessage delayed =
                    sentMessage(RemotingMessageCodec.HALF_MESSAGE_FLAG, body, timer, Long.toString(NOW + 1));
            RemotingMessageCodec.SentMessage due =
                    sentMessage(RemotingMessageCodec.HALF_MESSAGE_FLAG, body, timer, "0");

            assertThatThrownBy(() -> RemotingMessageCodec.toStoredMessage(delayed, false, DelayLevels.DEFAULT, NOW))
                    .as(timer)
                    .hasMessageContaining("a transactional message cannot have a timer");
            assertThat(RemotingMessageCodec.toStoredMessage(due, false, DelayLevels.DEFAULT, NOW)
                            .getSystemProperties()
                            .getMessageType())
                    .isEqualTo(MessageType.TRANSACTION);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "10.1.2.3:4711, 0a01020300001267",
        "255.255.255.255:65535, ffffffff0000ffff",
        "'', 0",
        "10.1.2.3, 0",
        "10.1.2.3:, 0",
        "10.1.2:3, 0",
        "10..2.3:1, 0",
        "10.1.2.3.4:1, 0",
        "1000.1.2.3:1, 0",
        "10.1.2.3:100000, 0",
        "a.b.example.com:1, 0",
        "[::1]:1, 0"
    })
    void bornHostIsZeroUnlessItIsAnIpv4AddressWithAPort(String host, String packed) throws IOException {
        Message.Builder message = toStoredMessage().toBuilder();
        message.getSystemPropertiesBuilder().setBornHost(host);

        ByteString encoded =
                RemotingMessageCodec.encode(message.build(), "t", new OffsetMessageIds.Id(HostAddress.NONE, 99));

        assertThat(encoded.asReadOnlyByteBuffer().getLong(48)).isEqualTo(Long.parseUnsignedLong(packed, 16));
    }

    @Test
    void ipv6StoreHostSetsAFlagAndShiftsLaterFields() throws IOException {
        HostAddress host = HostAddress.of(InetAddress.getAllByName("::1")[0], 8081);

        var offsetId = new OffsetMessageIds.Id(host, 99);
        ByteBuffer in = RemotingMessageCodec.encode(
                        toStoredMessage(), "t", Map.of(), 0, RemotingMessageProperties.of(toStoredMessage()), offsetId)
                .asReadOnlyByteBuffer();

        assertThat(in.getInt(0)).as("total size").isEqualTo(in.capacity());
        assertThat(in.getInt(36)).as("system flag").isEqualTo(32);
        assertThat(in.getLong(72)).as("lower half of the address").isEqualTo(1);
        assertThat(in.getInt(80)).as("port").isEqualTo(8081);
        assertThat(in.getInt(84)).as("reconsume times").isEqualTo(2);
    }

    @Test
    void encodedMessageHasTheExpectedByteLayout() throws IOException {
        Message message = toStoredMessage("TAGS", "a");

        var offsetId = new OffsetMessageIds.Id(HostAddress.NONE, 99);
        ByteBuffer in = RemotingMessageCodec.encode(
                        message, "t", Map.of("TAGS", "a"), 0, RemotingMessageProperties.of(message), offsetId)
                .asReadOnlyByteBuffer();

        assertThat(in.getInt()).isEqualTo(in.capacity());
        assertThat(in.getInt()).isEqualTo(0xDAA320A7);
        assertThat(in.getInt()).isEqualTo(0x3610A686); // CRC-32 of hello
        assertThat(in.getInt()).isEqualTo(3);
        assertThat(in.getInt()).isEqualTo(42);
        assertThat(in.getLong()).isZero();
        assertThat(in.getLong()).isEqualTo(99);
        assertThat(in.getInt()).isZero();
        assertThat(in.getLong()).isEqualTo(NOW - 5);
        assertThat(in.getInt()).isEqualTo(0x0A010203);
        assertThat(in.getInt()).isEqualTo(4711);
        in.position(in.position() + 16);
        assertThat(in.getInt()).isEqualTo(2);
        assertThat(in.getLong()).isZero();
        assertThat(readString(in, in.getInt())).isEqualTo("hello");
        assertThat(readString(in, in.get())).isEqualTo("t");
        assertThat(readString(in, in.getShort())).isEqualTo("TAGS\u0001a\u0002");
        assertThat(in.hasRemaining()).isFalse();
    }

    private static String readString(ByteBuffer in, int length) {
        byte[] bytes = new byte[length];
        in.get(bytes);
        return new String(bytes, java.nio.charset.StandardCharsets.UTF_8);
    }

    @Test
    void delayPropertiesAreConvertedToADeliveryTimeAndRemoved() throws IOException {
        assertThat(deliverySeconds(toStoredMessage("DELAY", "3"))).isEqualTo(NOW / 1000 + 10);
        assertThat(deliverySeconds(toStoredMessage("DELAY", "99"))).isEqualTo(NOW / 1000 + 7200);
        assertThat(deliverySeconds(toStoredMessage("TIMER_DELAY_SEC", "7"))).isEqualTo(NOW / 1000 + 7);
        assertThat(deliverySeconds(toStoredMessage("TIMER_DELIVER_MS", "1700000009000")))
                .isEqualTo(1_700_000_009);
        assertThat(RemotingMessageProperties.of(toStoredMessage("DELAY", "3")).getPropertiesList())
                .isEmpty();
    }

    @Test
    void orderedTopicsNeedAKeyInEachMessage() {
        RemotingMessageCodec.SentMessage without = sentMessage(0, ByteString.copyFromUtf8("x"));
        RemotingMessageCodec.SentMessage with =
                sentMessage(0, ByteString.copyFromUtf8("x"), "__SHARDINGKEY", "order-7");

        assertThatThrownBy(() -> RemotingMessageCodec.toStoredMessage(without, true, DelayLevels.DEFAULT, NOW))
                .hasMessageContaining("__SHARDINGKEY");
        assertThat(RemotingMessageCodec.toStoredMessage(with, true, DelayLevels.DEFAULT, NOW)
                        .getSystemProperties()
                        .getMessageGroup())
                .isEqualTo("order-7");
    }

    @Test
    void propertiesOfUnsupportedFeaturesAreRejectedExceptInTheRetryOfAStoredMessage() {
        for (String name : List.of("_SYS_MSG_PRIORITY_", "__LITE_TOPIC")) {
            assertThatThrownBy(() -> toStoredMessage(name, "1", "DELAY", "2"))
                    .hasMessageContaining(name)
                    .hasFieldOrPropertyWithValue("code", RemotingResponseCode.INVALID_REQUEST);

            var retry = new RemotingMessageCodec.SentMessage(
                    "%RETRY%g", 0, 0, NOW, "", 0, 1, Map.of(name, "1"), ByteString.copyFromUtf8("hello"), "id");
            assertThat(RemotingMessageCodec.toStoredMessage(retry, false, DelayLevels.DEFAULT, NOW)
                            .getUserPropertiesMap())
                    .containsKey(name);
        }
    }

    @Test
    void priorityPropertyMapsToTheStoredFieldAndBack() throws IOException {
        Message message = toStoredMessage("_SYS_MSG_PRIORITY_", "7", "ARGOSY_TTL_MS", "5");

        assertThat(message.getSystemProperties().getPriority()).isEqualTo(7);
        assertThat(message.getSystemProperties().getMessageType()).isEqualTo(MessageType.PRIORITY);
        assertThat(message.getUserPropertiesMap()).containsOnlyKeys("ARGOSY_TTL_MS");
        assertThat(RemotingMessageCodec.properties(message, RemotingMessageProperties.of(message), "argosy"))
                .containsEntry("_SYS_MSG_PRIORITY_", "7");
    }

    @Test
    void priorityWithAMessageGroupIsRejected() {
        assertThatThrownBy(() -> toStoredMessage("_SYS_MSG_PRIORITY_", "1", "__SHARDINGKEY", "g"))
                .hasMessageContaining("message group")
                .hasFieldOrPropertyWithValue("code", RemotingResponseCode.INVALID_REQUEST);
    }

    @Test
    void malformedPriorityOrTimeToLiveIsRejected() {
        for (String name : List.of("_SYS_MSG_PRIORITY_", "ARGOSY_TTL_MS")) {
            for (String value : List.of("-1", "high", "", "42949672960")) {
                assertThatThrownBy(() -> toStoredMessage(name, value))
                        .hasMessageContaining(name)
                        .hasFieldOrPropertyWithValue("code", RemotingResponseCode.INVALID_REQUEST);
            }
        }
    }

    private static long deliverySeconds(Message message) {
        return message.getSystemProperties().getDeliveryTimestamp().getSeconds();
    }
}
