package io.argosy.server.remoting;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.zip.CRC32;

/** Writes a record as Apache RocketMQ stores it. */
public final class StoredRemotingMessageBuilder {

    private final String topic;
    private final int queueId;
    private final long queueOffset;
    private final Map<String, String> properties = new LinkedHashMap<>();
    private long commitLogOffset;
    private int flag;
    private int systemFlag;
    private long bornMillis = 1_700_000_000_000L;
    private long storeMillis = 1_700_000_000_001L;
    private int reconsumeTimes;
    private byte[] body = "body".getBytes(UTF_8);

    public StoredRemotingMessageBuilder(String topic, int queueId, long queueOffset) {
        this.topic = topic;
        this.queueId = queueId;
        this.queueOffset = queueOffset;
    }

    public StoredRemotingMessageBuilder id(String id) {
        return property(RemotingProperties.UNIQUE_MESSAGE_ID, id);
    }

    public StoredRemotingMessageBuilder property(String name, String value) {
        properties.put(name, value);
        return this;
    }

    public StoredRemotingMessageBuilder commitLogOffset(long value) {
        commitLogOffset = value;
        return this;
    }

    public StoredRemotingMessageBuilder flag(int value) {
        flag = value;
        return this;
    }

    /** The flags 16 and 32 give the born host and the store host an IPv6 address. */
    public StoredRemotingMessageBuilder systemFlag(int value) {
        systemFlag = value;
        return this;
    }

    public StoredRemotingMessageBuilder bornMillis(long value) {
        bornMillis = value;
        return this;
    }

    public StoredRemotingMessageBuilder storeMillis(long value) {
        storeMillis = value;
        return this;
    }

    public StoredRemotingMessageBuilder reconsumeTimes(int value) {
        reconsumeTimes = value;
        return this;
    }

    public StoredRemotingMessageBuilder body(String text) {
        return body(text.getBytes(UTF_8));
    }

    public StoredRemotingMessageBuilder body(byte[] bytes) {
        body = bytes.clone();
        return this;
    }

    public StoredRemotingMessage build() {
        return StoredRemotingMessage.decode(ByteBuffer.wrap(encode().toByteArray()));
    }

    public ByteString encode() {
        byte[] name = topic.getBytes(UTF_8);
        byte[] text = RemotingProperties.encode(properties).getBytes(UTF_8);
        boolean longTopic = name.length > Byte.MAX_VALUE;
        CRC32 crc = new CRC32();
        crc.update(body);
        ByteBuffer out = ByteBuffer.allocate(128 + body.length + name.length + text.length);
        out.putInt(0).putInt(longTopic ? StoredRemotingMessage.LONG_TOPIC_MAGIC : StoredRemotingMessage.MAGIC);
        out.putInt((int) crc.getValue() & Integer.MAX_VALUE).putInt(queueId).putInt(flag);
        out.putLong(queueOffset).putLong(commitLogOffset).putInt(systemFlag).putLong(bornMillis);
        putLoopback(out, StoredRemotingMessage.BORN_HOST_IPV6_FLAG, 40_000);
        out.putLong(storeMillis);
        putLoopback(out, StoredRemotingMessage.STORE_HOST_IPV6_FLAG, 10_911);
        out.putInt(reconsumeTimes).putLong(0).putInt(body.length).put(body);
        if (longTopic) {
            out.putShort((short) name.length);
        } else {
            out.put((byte) name.length);
        }
        out.put(name).putShort((short) text.length).put(text);
        return ByteString.copyFrom(out.putInt(0, out.position()).flip());
    }

    private void putLoopback(ByteBuffer out, int ipv6Flag, int port) {
        if ((systemFlag & ipv6Flag) != 0) {
            out.putLong(0).putLong(1);
        } else {
            out.putInt(0x7F00_0001);
        }
        out.putInt(port);
    }
}
