package io.argosy.broker.protocol.remoting;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.argosy.broker.protocol.remoting.RemotingMessageCodec.SentMessage;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.server.listener.DecompressionRateLimiter;
import io.argosy.server.remoting.BodyDecompressor;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RemotingResponseCode.RejectedException;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Decompresses the body of a remoting send and splits a batch into messages. Enforces the size limits of a request and
 * the sender's decompression rate limit.
 */
record SendUnpacker(DecompressionRateLimiter decompressionLimiter) {

    /** The CPU cost of unpacking one message, charged as bytes against the sender's decompression rate limit. */
    private static final int RATE_LIMIT_BYTES_PER_MESSAGE = 1 << 10;

    /** Each message in a batch starts with its size and two unused numbers. */
    private static final int SKIPPED_HEADER_BYTES = 3 * Integer.BYTES;

    /**
     * Returns the uncompressed body of a single message.
     *
     * @throws RemotingResponseCode.RejectedException if the body is corrupt or too large, or the sender has exceeded its limit
     */
    ByteString uncompressedBody(RemotingRequest request, int systemFlag) {
        if ((systemFlag & BodyDecompressor.COMPRESSED_FLAG) == 0) {
            return request.frame.body();
        }
        int bytesMax = (int) Math.min(ClientListenerFactory.BODY_BYTES_MAX, allowedDecompressedBytes(request));
        ByteString body;
        try {
            body = BodyDecompressor.decompress(request.frame.body(), systemFlag, bytesMax);
        } catch (IOException e) {
            // Charge the maximum body size to the sender's decompression rate limit, because decompression may have
            // failed only at the last byte.
            chargeDecompression(request, bytesMax);
            throw RemotingResponseCode.invalidRequestError("the body cannot be decompressed: " + e.getMessage());
        }
        chargeDecompression(request, Math.min(body.size(), bytesMax));
        if (body.size() > ClientListenerFactory.BODY_BYTES_MAX) {
            throw RemotingResponseCode.invalidRequestError(
                    "the uncompressed body is larger than " + ClientListenerFactory.BODY_BYTES_MAX + " bytes");
        }
        if (body.size() > bytesMax) {
            throw new RejectedException(RemotingResponseCode.BUSY, DecompressionRateLimiter.LIMIT_EXCEEDED_TEXT);
        }
        return body;
    }

    /**
     * Splits a batch into its messages and passes each to the callback. The layout of a message, in bytes, is: size
     * (4), two unused numbers (4 each), flag (4), body (4 + n), properties (2 + n).
     *
     * @throws RemotingResponseCode.RejectedException if the batch is malformed or has too many messages, or the sender
     *     has exceeded its decompression rate limit
     */
    void splitBatch(RemotingRequest request, SentMessage batch, Consumer<SentMessage> messages) {
        int count = countMessages(batch.body().asReadOnlyByteBuffer());
        long costBytes = (long) count * RATE_LIMIT_BYTES_PER_MESSAGE;
        if (costBytes > allowedDecompressedBytes(request)) {
            throw new RejectedException(RemotingResponseCode.BUSY, DecompressionRateLimiter.LIMIT_EXCEEDED_TEXT);
        }
        chargeDecompression(request, costBytes);
        ByteBuffer in = batch.body().asReadOnlyByteBuffer();
        for (int i = 0; i < count; i++) {
            skip(in, SKIPPED_HEADER_BYTES);
            int flag = in.getInt();
            ByteString body = ByteString.copyFrom(in, in.getInt());
            byte[] properties = new byte[in.getShort()];
            in.get(properties);
            messages.accept(new SentMessage(
                    batch.topic(),
                    batch.queueId(),
                    0,
                    batch.bornMillis(),
                    batch.bornHost(),
                    flag,
                    0,
                    RemotingProperties.parse(new String(properties, UTF_8)),
                    body,
                    batch.id() + '-' + i));
        }
    }

    private static int countMessages(ByteBuffer in) {
        int count = 0;
        try {
            for (; in.hasRemaining() && count < ClientListenerFactory.MESSAGES_MAX; count++) {
                skip(in, SKIPPED_HEADER_BYTES + Integer.BYTES);
                skip(in, in.getInt());
                skip(in, in.getShort());
            }
        } catch (BufferUnderflowException e) {
            throw RemotingResponseCode.invalidRequestError("the batch ends early");
        }
        if (count == 0) {
            throw RemotingResponseCode.invalidRequestError("the batch has no message");
        }
        if (in.hasRemaining()) {
            throw RemotingResponseCode.invalidRequestError("the batch has more than "
                    + ClientListenerFactory.MESSAGES_MAX + " messages; send smaller batches");
        }
        return count;
    }

    private static void skip(ByteBuffer in, int bytes) {
        if (bytes < 0 || bytes > in.remaining()) {
            throw new BufferUnderflowException();
        }
        in.position(in.position() + bytes);
    }

    private long allowedDecompressedBytes(RemotingRequest request) {
        return decompressionLimiter.allowedBytes(
                request.user, request.connection.client(), request.frame.body().size());
    }

    private void chargeDecompression(RemotingRequest request, long expandedBytes) {
        decompressionLimiter.recordDecompressedBytes(
                request.user, request.connection.client(), request.frame.body().size(), expandedBytes);
    }
}
