package io.argosy.broker.leader.leases;

import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.wire.route.HandleBrokerGroupParser;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * The token with which a consumer acknowledges a message. It identifies one delivery, so that any leader can validate
 * it, including one that did not issue it (D20). It is opaque to clients, except for
 * {@link io.argosy.wire.protocol.RangeDelivery#handleAt}. It is encoded as unpadded URL-safe base64 of:
 * <pre>
 * field            offset  sizeBytes  meaning
 * version               0          1  1
 * flags                 1          1  bit 0: auto renew
 * group                 2          8  hash of the consumer group's name
 * topicId              10          4
 * queueId              14          4
 * offset               18          8
 * attempt              26          4
 * nonce                30          8  term of the issuing leader (upper half), sequence number
 * brokerGroup          38   20 bits   hash of the issuing broker group's name; 0 from older brokers
 * visibleAtMillis          44 bits   when the lease expires, unless it is changed
 * crc                  46          4  CRC-32C of bytes 0 to 45
 * </pre>
 *
 * <p>Older brokers read the broker group and the time as one number. They accept the handle, with a later expiry.
 */
public record ReceiptHandle(
        long consumerGroupHash,
        int topicId,
        int queueId,
        long offset,
        int attempt,
        long nonce,
        long visibleAtMillis,
        boolean autoRenew) {

    private static final byte VERSION = 1;
    private static final int SIZE_BYTES = 50;
    private static final int CHECKSUMMED_BYTES = SIZE_BYTES - 4;
    /** The length of every Base64-encoded receipt handle. Text of another length is rejected without decoding it. */
    private static final int TEXT_LENGTH = (SIZE_BYTES * 8 + 5) / 6;

    private static final int TIME_BITS = 44;

    public static ReceiptHandle of(GroupQueueKey queue, long groupHash, long offset, Lease lease) {
        return new ReceiptHandle(
                groupHash,
                queue.topicId(),
                queue.queueId(),
                offset,
                lease.attempt(),
                lease.receiptNonce(),
                lease.visibleAtMillis(),
                lease.autoRenew());
    }

    /** Returns the handle of the message that is {@code distance} offsets further in the same leased range. */
    public ReceiptHandle plus(int distance) {
        return new ReceiptHandle(
                consumerGroupHash, topicId, queueId, offset + distance, attempt, nonce, visibleAtMillis, autoRenew);
    }

    /**
     * Encodes this receipt handle as the opaque text that the consumer receives.
     *
     * @param brokerGroup the hash of the issuing broker group's name, from {@link HandleBrokerGroupParser#groupHash}
     */
    public String encode(int brokerGroup) {
        ByteBuffer bytes = ByteBuffer.allocate(SIZE_BYTES)
                .put(VERSION)
                .put((byte) (autoRenew ? 1 : 0))
                .putLong(consumerGroupHash)
                .putInt(topicId)
                .putInt(queueId)
                .putLong(offset)
                .putInt(attempt)
                .putLong(nonce)
                .putLong((long) brokerGroup << TIME_BITS | visibleAtMillis);
        bytes.putInt(crcOf(bytes.array()));
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
    }

    /**
     * Decodes a receipt handle. Returns empty if it is malformed or was issued by another broker group, where the same
     * topic, queue and offset would identify a different message.
     */
    public static Optional<ReceiptHandle> decode(String text, int brokerGroup) {
        if (text.length() != TEXT_LENGTH) {
            return Optional.empty();
        }
        byte[] raw;
        try {
            raw = Base64.getUrlDecoder().decode(text);
        } catch (IllegalArgumentException notBase64) {
            return Optional.empty();
        }
        ByteBuffer bytes = ByteBuffer.wrap(raw);
        if (raw.length != SIZE_BYTES || raw[0] != VERSION || bytes.getInt(CHECKSUMMED_BYTES) != crcOf(raw)) {
            return Optional.empty();
        }
        int madeBy = (int) (bytes.getLong(38) >>> TIME_BITS);
        if (madeBy != 0 && madeBy != brokerGroup) {
            return Optional.empty();
        }
        boolean autoRenew = (raw[1] & 1) != 0;
        return Optional.of(new ReceiptHandle(
                bytes.getLong(2),
                bytes.getInt(10),
                bytes.getInt(14),
                bytes.getLong(18),
                bytes.getInt(26),
                bytes.getLong(30),
                bytes.getLong(38) & (1L << TIME_BITS) - 1,
                autoRenew));
    }

    private static int crcOf(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, CHECKSUMMED_BYTES);
        return (int) crc.getValue();
    }
}
