package io.argosy.server.remoting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class StoredRemotingMessageTest {

    @Test
    void consecutiveRecordsOfBothVersionsAndAddressFamiliesAreDecoded() {
        ByteString first = new StoredRemotingMessageBuilder("orders", 3, 5_000_000_000L)
                .id("A1")
                .flag(7)
                .bornMillis(11)
                .storeMillis(12)
                .reconsumeTimes(2)
                .body("first")
                .encode();
        ByteString second = new StoredRemotingMessageBuilder("t".repeat(200), 0, 1)
                .systemFlag(16 | 32)
                .commitLogOffset(0xAB)
                .encode();
        ByteBuffer in = first.concat(second).asReadOnlyByteBuffer();

        assertThat(StoredRemotingMessage.decode(in)).satisfies(message -> {
            assertThat(message.topic()).isEqualTo("orders");
            assertThat(message.queueId()).isEqualTo(3);
            assertThat(message.queueOffset()).isEqualTo(5_000_000_000L);
            assertThat(message.flag()).isEqualTo(7);
            assertThat(message.bornMillis()).isEqualTo(11);
            assertThat(message.storeMillis()).isEqualTo(12);
            assertThat(message.reconsumeTimes()).isEqualTo(2);
            assertThat(message.bornHost()).hasToString("127.0.0.1:40000");
            assertThat(message.properties()).isEqualTo(Map.of("UNIQ_KEY", "A1"));
            assertThat(message.id()).isEqualTo("A1");
            assertThat(message.body().toStringUtf8()).isEqualTo("first");
            assertThat(message.raw()).isEqualTo(first);
        });
        assertThat(StoredRemotingMessage.decode(in)).satisfies(message -> {
            assertThat(message.topic()).hasSize(200);
            assertThat(message.bornHost()).hasToString("[0:0:0:0:0:0:0:1]:40000");
            assertThat(message.id()).isEqualTo("0".repeat(31) + "1" + "00002A9F" + "00000000000000AB");
            assertThat(message.raw()).isEqualTo(second);
        });
        assertThat(in.hasRemaining()).isFalse();
    }

    @Test
    void changedBodyFailsItsChecksum() {
        byte[] bytes = new StoredRemotingMessageBuilder("t", 0, 0).encode().toByteArray();
        bytes[88] ^= 1;

        assertThatThrownBy(() -> StoredRemotingMessage.decode(ByteBuffer.wrap(bytes)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("checksum");
    }

    @Test
    void corruptRecordIsRejectedWithoutMovingTheBufferOrKeepsItsBody() {
        Random random = new Random(Long.getLong("argosy.firstSeed", 1));
        int rejected = 0;
        for (int round = 0; round < 20_000; round++) {
            byte[] bytes = new StoredRemotingMessageBuilder("t".repeat(1 + random.nextInt(200)), 1, round)
                    .systemFlag(random.nextInt(64))
                    .id("id-" + round)
                    .encode()
                    .toByteArray();
            for (int changes = random.nextInt(4); changes >= 0; changes--) {
                bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            }
            ByteBuffer in =
                    ByteBuffer.wrap(bytes, 0, random.nextInt(8) == 0 ? random.nextInt(bytes.length) : bytes.length);
            try {
                StoredRemotingMessage message = StoredRemotingMessage.decode(in);
                assertThat(message.body().toStringUtf8()).isEqualTo("body");
                assertThat(message.id()).isNotEmpty();
                assertThat(message.bornHost().toString()).contains(":");
            } catch (IllegalArgumentException e) {
                assertThat(in.position()).isZero();
                rejected++;
            }
        }
        assertThat(rejected).isBetween(2_000, 18_000);
    }
}
