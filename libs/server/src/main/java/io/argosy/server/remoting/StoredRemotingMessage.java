package io.argosy.server.remoting;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Map;
import java.util.zip.CRC32;

/**
 * A message in the format of Apache RocketMQ's commit log, which is also the format of its pull responses.
 *
 * <p>The layout, in bytes: total size (4), magic (4), CRC of the body (4), queue ID (4), flag (4), queue offset (8),
 * commit log offset (8), system flag (4), born time (8), born host (4 or 16, + 4), store time (8), store host (4 or 16,
 * + 4), reconsume times (4), offset of the half message (8), body (4 + n), topic (1 + n, or 2 + n with the second
 * magic), properties (2 + n).
 *
 * @param body the body as stored, which is compressed if {@code systemFlag} says so
 * @param raw the whole record
 */
public record StoredRemotingMessage(
        String topic,
        int queueId,
        long queueOffset,
        long commitLogOffset,
        int flag,
        int systemFlag,
        long bornMillis,
        Host bornHost,
        long storeMillis,
        Host storeHost,
        int reconsumeTimes,
        ByteString encodedProperties,
        ByteString body,
        ByteString raw) {

    static final int MAGIC = 0xDAA320A7;
    static final int LONG_TOPIC_MAGIC = 0xDAA320AB;
    static final int BORN_HOST_IPV6_FLAG = 1 << 4;
    static final int STORE_HOST_IPV6_FLAG = 1 << 5;

    /** The size of a record with IPv4 hosts, and with an empty body, topic and properties. */
    private static final int BYTES_MIN = 91;

    /** {@link CRC32} would allocate such an array for each read-only buffer. */
    private static final ThreadLocal<byte[]> CHECKSUM_CHUNK = ThreadLocal.withInitial(() -> new byte[4096]);

    /** @param address the 4 or 16 bytes of an IP address */
    public record Host(ByteString address, int port) {

        /** Returns the form {@code 192.0.2.1:80} or {@code [2001:db8:0:0:0:0:0:1]:80}. */
        @Override
        public String toString() {
            try {
                String text = InetAddress.getByAddress(address.toByteArray()).getHostAddress();
                return (text.contains(":") ? '[' + text + ']' : text) + ':' + port;
            } catch (UnknownHostException e) {
                throw new IllegalStateException("an IP address must have 4 or 16 bytes", e);
            }
        }
    }

    /**
     * Decodes the record at the buffer's position, and moves the position past it. The result shares the buffer's
     * bytes.
     *
     * @throws IllegalArgumentException if the record is malformed, or its body does not match its checksum; the
     *     position is then unchanged
     */
    public static StoredRemotingMessage decode(ByteBuffer in) {
        if (in.remaining() < BYTES_MIN) {
            throw new IllegalArgumentException("the record has only " + in.remaining() + " bytes");
        }
        int size = in.getInt(in.position());
        if (size < BYTES_MIN || size > in.remaining()) {
            throw new IllegalArgumentException(
                    "the record declares " + size + " bytes, and " + in.remaining() + " are available");
        }
        try {
            StoredRemotingMessage message = decodeFields(in.slice(in.position(), size));
            in.position(in.position() + size);
            return message;
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("a field of the record exceeds the record's size", e);
        }
    }

    private static StoredRemotingMessage decodeFields(ByteBuffer in) {
        ByteString raw = UnsafeByteOperations.unsafeWrap(in.duplicate());
        int magic = in.position(Integer.BYTES).getInt();
        if (magic != MAGIC && magic != LONG_TOPIC_MAGIC) {
            throw new IllegalArgumentException("the record has the unknown magic number " + Integer.toHexString(magic));
        }
        int checksum = in.getInt();
        int queueId = in.getInt();
        int flag = in.getInt();
        long queueOffset = in.getLong();
        long commitLogOffset = in.getLong();
        int systemFlag = in.getInt();
        long bornMillis = in.getLong();
        Host bornHost = readHost(in, raw, (systemFlag & BORN_HOST_IPV6_FLAG) != 0);
        long storeMillis = in.getLong();
        Host storeHost = readHost(in, raw, (systemFlag & STORE_HOST_IPV6_FLAG) != 0);
        int reconsumeTimes = in.getInt();
        in.getLong();
        ByteString body = read(in, raw, in.getInt());
        if (checksumOf(in, in.position() - body.size(), body.size()) != checksum) {
            throw new IllegalArgumentException("the body does not match its checksum");
        }
        int topicBytes = magic == MAGIC ? Byte.toUnsignedInt(in.get()) : Short.toUnsignedInt(in.getShort());
        String topic = read(in, raw, topicBytes).toString(UTF_8);
        ByteString properties = read(in, raw, Short.toUnsignedInt(in.getShort()));
        if (in.hasRemaining()) {
            throw new IllegalArgumentException("the record has " + in.remaining() + " bytes after its last field");
        }
        return new StoredRemotingMessage(
                topic,
                queueId,
                queueOffset,
                commitLogOffset,
                flag,
                systemFlag,
                bornMillis,
                bornHost,
                storeMillis,
                storeHost,
                reconsumeTimes,
                properties,
                body,
                raw);
    }

    private static int checksumOf(ByteBuffer in, int start, int length) {
        byte[] chunk = CHECKSUM_CHUNK.get();
        CRC32 crc = new CRC32();
        for (int done = 0; done < length; done += chunk.length) {
            int count = Math.min(chunk.length, length - done);
            in.get(start + done, chunk, 0, count);
            crc.update(chunk, 0, count);
        }
        return (int) crc.getValue() & Integer.MAX_VALUE;
    }

    private static Host readHost(ByteBuffer in, ByteString raw, boolean ipv6) {
        return new Host(read(in, raw, ipv6 ? 16 : 4), in.getInt());
    }

    private static ByteString read(ByteBuffer in, ByteString raw, int length) {
        if (length < 0 || length > in.remaining()) {
            throw new BufferUnderflowException();
        }
        int start = in.position();
        in.position(start + length);
        return raw.substring(start, start + length);
    }

    /** Parses the properties into a new, modifiable map. */
    public Map<String, String> properties() {
        return RemotingProperties.parse(encodedProperties.toString(UTF_8));
    }

    /** Returns the ID that a consumer sees: the producer's ID, or the offset ID if the producer sent none. */
    public String id() {
        String id = properties().get(RemotingProperties.UNIQUE_MESSAGE_ID);
        return id == null || id.isEmpty() ? offsetId() : id;
    }

    /** Returns the ID that consists of the store host and the commit log offset. */
    public String offsetId() {
        HexFormat hex = HexFormat.of().withUpperCase();
        return hex.formatHex(storeHost.address().toByteArray())
                + hex.toHexDigits(storeHost.port())
                + hex.toHexDigits(commitLogOffset);
    }
}
