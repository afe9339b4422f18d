package io.argosy.broker.state.message;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;

/**
 * Converts a stored protobuf message into the bytes delivered to a consumer, by adding broker-assigned fields such as
 * the offset. Thread-safe.
 *
 * <p>The new fields are appended to the existing system_properties field, whose length prefix is adjusted; everything
 * else is copied unchanged. Appending a second system_properties field would be simpler but wrong: some clients'
 * parsers keep only the last occurrence of a sub-message, and would lose the tag, keys and id. A second topic field is
 * safe, and is added if the consumer uses another topic name than the producer did.
 *
 * <p>Zero values are written explicitly. The last occurrence of a field wins, so this overwrites any value that a
 * client sent by mistake.
 */
public final class DeliveredMessageEncoder {

    /** The same field number in ReceiveMessageResponse and PullMessageResponse. */
    private static final int RESPONSE_MESSAGE_FIELD = 2;

    private static final int TOPIC_FIELD = 1;
    private static final int RESOURCE_NAME_FIELD = 2;
    private static final int SYSTEM_PROPERTIES_FIELD = 3;
    private static final int BODY_DIGEST_FIELD = 4;
    private static final int BODY_ENCODING_FIELD = 5;
    private static final int MESSAGE_TYPE_FIELD = 6;
    private static final int BORN_TIMESTAMP_FIELD = 7;
    private static final int STORE_TIMESTAMP_FIELD = 9;
    private static final int STORE_HOST_FIELD = 10;
    private static final int RECEIPT_HANDLE_FIELD = 12;
    private static final int QUEUE_ID_FIELD = 13;
    private static final int QUEUE_OFFSET_FIELD = 14;
    private static final int INVISIBLE_DURATION_FIELD = 15;
    private static final int DELIVERY_ATTEMPT_FIELD = 16;

    private static final int ENCODING_IDENTITY = 1;
    private static final int DIGEST_MD5 = 2;
    private static final byte[] EMPTY_BYTES = {};
    private static final byte[] HEX_DIGITS = "0123456789ABCDEF".getBytes(StandardCharsets.US_ASCII);

    /** An upper bound on the fields that the broker adds, excluding the store host and receipt handle strings. */
    private static final int FIXED_FIELDS_BYTES_MAX = 256;

    private static final ThreadLocal<MessageDigest> MD5 = ThreadLocal.withInitial(DeliveredMessageEncoder::newMd5);

    private final String storeHost;
    private final boolean addsDigest;

    /**
     * Creates an encoder.
     *
     * @param storeHost the value of each delivered message's store_host field, which is deliberately the same on all
     *     replicas
     */
    public DeliveredMessageEncoder(String storeHost) {
        this(storeHost, true);
    }

    private DeliveredMessageEncoder(String storeHost, boolean addsDigest) {
        this.storeHost = storeHost;
        this.addsDigest = addsDigest;
    }

    /** Returns an encoder that computes no digest of the body, for a reader that would not verify it. */
    public DeliveredMessageEncoder withoutDigest() {
        return new DeliveredMessageEncoder(storeHost, false);
    }

    /**
     * Encodes a stored message for delivery, as a serialized apache.rocketmq.v2.Message.
     *
     * @param stored one message, from position to limit, that {@link ProtoMessageValidator} validated when it was sent
     */
    public ByteString encodeMessage(ByteBuffer stored, DeliveryMetadata metadata) {
        return encode(stored, metadata, false);
    }

    /** Like {@link #encodeMessage}, wrapped as field 2 of a ReceiveMessageResponse or PullMessageResponse. */
    public ByteString encodeResponse(ByteBuffer stored, DeliveryMetadata metadata) {
        return encode(stored, metadata, true);
    }

    private ByteString encode(ByteBuffer stored, DeliveryMetadata metadata, boolean wrapped) {
        ProtoMessageValidator scan = new ProtoMessageValidator();
        if (!scan.scan(stored)) {
            throw new IllegalStateException("stored message is corrupt: " + scan.problem());
        }
        try {
            return spliceInMetadata(stored, scan, metadata, wrapped);
        } catch (IOException e) {
            throw new UncheckedIOException(e); // unreachable: the arrays are large enough
        }
    }

    private ByteString spliceInMetadata(
            ByteBuffer stored, ProtoMessageValidator scan, DeliveryMetadata metadata, boolean wrapped)
            throws IOException {
        byte[] addition = new byte
                [FIXED_FIELDS_BYTES_MAX
                        + 3 * storeHost.length()
                        + 3 * metadata.receiptHandle().map(String::length).orElse(0)];
        CodedOutputStream added = CodedOutputStream.newInstance(addition);
        write(added, stored, scan, metadata);
        int additionBytes = added.getTotalBytesWritten();

        boolean hasSystem = scan.systemPropertiesPosition() != ProtoMessageValidator.ABSENT;
        int headEnd = hasSystem ? scan.systemFieldPosition() : stored.limit();
        int oldSystemBytes = hasSystem ? scan.systemPropertiesEnd() - scan.systemPropertiesPosition() : 0;
        int systemBytes = oldSystemBytes + additionBytes;
        int headBytes = headEnd - stored.position();
        int tailBytes = hasSystem ? stored.limit() - scan.systemPropertiesEnd() : 0;
        byte[] topic = metadata.topic().isEmpty() || scan.topicEquals(metadata.topic())
                ? EMPTY_BYTES
                : metadata.topic().getBytes(StandardCharsets.UTF_8);
        int resourceBytes = CodedOutputStream.computeByteArraySize(RESOURCE_NAME_FIELD, topic);
        int topicBytes = topic.length == 0 ? 0 : ProtoFieldWriter.encodedFieldSize(TOPIC_FIELD, resourceBytes);
        int messageBytes = headBytes
                + ProtoFieldWriter.encodedFieldSize(SYSTEM_PROPERTIES_FIELD, systemBytes)
                + tailBytes
                + topicBytes;
        byte[] result = new byte
                [wrapped ? ProtoFieldWriter.encodedFieldSize(RESPONSE_MESSAGE_FIELD, messageBytes) : messageBytes];
        CodedOutputStream out = CodedOutputStream.newInstance(result);
        if (wrapped) {
            ProtoFieldWriter.writeHeader(out, RESPONSE_MESSAGE_FIELD, messageBytes);
        }
        ProtoFieldWriter.copy(stored, stored.position(), headBytes, out);
        ProtoFieldWriter.writeHeader(out, SYSTEM_PROPERTIES_FIELD, systemBytes);
        ProtoFieldWriter.copy(
                stored, hasSystem ? scan.systemPropertiesPosition() : stored.limit(), oldSystemBytes, out);
        out.write(addition, 0, additionBytes);
        ProtoFieldWriter.copy(stored, hasSystem ? scan.systemPropertiesEnd() : stored.limit(), tailBytes, out);
        if (topicBytes > 0) {
            ProtoFieldWriter.writeHeader(out, TOPIC_FIELD, resourceBytes);
            out.writeByteArray(RESOURCE_NAME_FIELD, topic);
        }
        out.checkNoSpaceLeft();
        // No other code has the array, so it is safe to wrap it.
        return UnsafeByteOperations.unsafeWrap(result);
    }

    private void write(CodedOutputStream out, ByteBuffer stored, ProtoMessageValidator scan, DeliveryMetadata metadata)
            throws IOException {
        if (addsDigest) {
            ProtoFieldWriter.writeHeader(out, BODY_DIGEST_FIELD, 2 + 2 + 32);
            out.writeEnum(1, DIGEST_MD5);
            out.writeByteArray(2, md5Hex(stored, scan));
        }
        if (scan.bodyEncoding() == 0) {
            out.writeEnum(BODY_ENCODING_FIELD, ENCODING_IDENTITY);
        }
        if (scan.messageType() == ProtoMessageValidator.TYPE_UNSPECIFIED) {
            out.writeEnum(MESSAGE_TYPE_FIELD, scan.derivedMessageType());
        }
        if (!scan.hasBornTimestamp()) {
            ProtoFieldWriter.writeTimeField(out, BORN_TIMESTAMP_FIELD, metadata.storeTimestampMillis());
        }
        ProtoFieldWriter.writeTimeField(out, STORE_TIMESTAMP_FIELD, metadata.storeTimestampMillis());
        out.writeString(STORE_HOST_FIELD, storeHost);
        if (metadata.receiptHandle().isPresent()) {
            out.writeString(RECEIPT_HANDLE_FIELD, metadata.receiptHandle().get());
        }
        out.writeInt32(QUEUE_ID_FIELD, metadata.queueId());
        out.writeInt64(QUEUE_OFFSET_FIELD, metadata.queueOffset());
        if (metadata.invisibleDuration().isPresent()) {
            Duration invisible = metadata.invisibleDuration().get();
            ProtoFieldWriter.writeTimeField(out, INVISIBLE_DURATION_FIELD, invisible.getSeconds(), invisible.getNano());
        }
        out.writeInt32(DELIVERY_ATTEMPT_FIELD, metadata.deliveryAttempt());
    }

    private static byte[] md5Hex(ByteBuffer stored, ProtoMessageValidator scan) {
        MessageDigest digest = MD5.get();
        digest.reset();
        if (scan.bodyLength() > 0) {
            digest.update(stored.slice(scan.bodyPosition(), scan.bodyLength()));
        }
        byte[] sum = digest.digest();
        byte[] hex = new byte[sum.length * 2];
        for (int i = 0; i < sum.length; i++) {
            hex[2 * i] = HEX_DIGITS[(sum[i] >> 4) & 15];
            hex[2 * i + 1] = HEX_DIGITS[sum[i] & 15];
        }
        return hex;
    }

    private static MessageDigest newMd5() {
        try {
            return MessageDigest.getInstance("MD5");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has MD5", e);
        }
    }
}
